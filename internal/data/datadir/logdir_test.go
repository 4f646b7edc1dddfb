// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestFindLogs(t *testing.T) {
	const inData, inNamed, inNoted = " /d/version-2/log.1", " /l/version-2/log.1", " /wal/version-2/log.1"
	const ofOriginal = ` /d/.paddock.server={"dataDir":"/original","dataLogDir":"/wal"}`
	const besideOriginal = ` /d/.paddock.server={"dataDir":"/original","dataLogDir":"/original"}`
	for name, tc := range map[string]struct{ files, named, want string }{
		"nothing is known":               {"", "", "/d"},
		"no logs yet":                    {"", "/l /m", "/l"},
		"the named directory":            {inNamed + noted + inNoted, "/l", "/l"},
		"a later one that is named":      {inNamed, "/m /l", "/l"},
		"both have logs":                 {inNamed + inData + beside, "/l", "/l"},
		"beside the snapshots":           {inData, "/l", "/d"},
		"hidden files are no logs":       {inData + " /l/version-2/.paddock.x", "/l", "/d"},
		"beside them, before a write":    {beside, "/l", "/d"},
		"the same in a copy":             {besideOriginal, "/l", "/d"},
		"the noted directory":            {noted + inNoted, "", "/wal"},
		"the noted one, before a write":  {noted, "", "/wal"},
		"Apache has run since the note":  {noted + inNoted + inData, "", "/d"},
		"a name overrules the note":      {noted + inNoted, "/l", "/l"},
		"a copy lacks the original logs": {ofOriginal + inNoted, "", "/d"},
	} {
		found := FindLogs(diskWith(t, tc.files), "/d", strings.Fields(tc.named)...)
		if filepath.ToSlash(found.Dir) != tc.want {
			t.Errorf("%s: got %s, want %s", name, found.Dir, tc.want)
		}
	}
}
