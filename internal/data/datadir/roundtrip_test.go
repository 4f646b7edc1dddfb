// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"path/filepath"
	"testing"

	"paddock/internal/data/lineage"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/testutil"
)

func TestLineageRoundTrip(t *testing.T) {
	testutil.RoundTrip(t, func(want *lineage.Lineage) lineage.Lineage {
		m := vfs.NewMem()
		must(t, m.MkdirAll("/d", 0o755))
		identity := lineage.Lineage{Content: want.Content} // WriteLineage takes this part from the old file
		must(t, vfs.WriteFileAtomic(m, filepath.Join("/d", LineageFile), identity.Encode()))
		must(t, NewNotes(m, "/d", neverFull{}).WriteLineage(*want))
		got, err := readLineageFile(m, "/d")
		must(t, err)
		return *got
	})
}

func TestMembersNoteRoundTrip(t *testing.T) {
	testutil.RoundTrip(t, func(want *MembersNote) MembersNote {
		m := vfs.NewMem()
		must(t, m.MkdirAll(Files("/d"), 0o755))
		must(t, WriteMembers(m, "/d", *want, ""))
		return InspectMembers(m, "/d").Note
	})
}

func TestStartedRoundTrip(t *testing.T) {
	testutil.RoundTrip(t, func(want *Started) Started {
		m := vfs.NewMem()
		must(t, m.MkdirAll("/d", 0o755))
		must(t, want.Write(m, "/d"))
		got, _ := ReadStarted(m, "/d")
		return got
	})
}

func TestServerNoteRoundTrip(t *testing.T) {
	dir := t.TempDir()
	testutil.RoundTrip(t, func(want *ServerNote) ServerNote {
		want.DataDir, want.LogDir = dir, filepath.Join(dir, want.LogDir)
		withdraw := want.Post()
		defer withdraw()
		got, _ := inspectServerNote(vfs.OS, dir)
		return got
	})
}

func TestRequestRoundTrip(t *testing.T) {
	box := MailboxOf(t.TempDir())
	testutil.RoundTrip(t, func(want *Request) Request {
		must(t, box.Post(*want, nil))
		return box.Read().Request
	})
}
