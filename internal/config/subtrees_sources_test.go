// SPDX-License-Identifier: Apache-2.0

package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSubtreesFromSeveralPlaces(t *testing.T) {
	const option, dropped = " -Dzookeeper.acl.subtrees=", "would leave /a unprotected"
	for name, row := range map[string]struct{ flags, lines, want string }{
		"a line drops an option's entry": {option + "/a", "acl.subtrees=/b", dropped},
		"two options":                    {option + "/a" + option + "/b", "", dropped},
		"a line keeps it":                {option + "/a", "acl.subtrees=/a,/b", "<nil>"},
		"a line keeps all options":       {option + "/a" + option + "/b", "acl.subtrees=/*", "<nil>"},
		"a list on two lines":            {"", "acl.subtrees=/a,\n/b", "write the list on one line"},
	} {
		dir := t.TempDir()
		file := filepath.Join(dir, "zoo.cfg")
		text := "clientPort=2181\ndataDir=" + filepath.ToSlash(dir) + "\n" + row.lines
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		env := func(variable string) string { return map[string]string{"SERVER_JVMFLAGS": row.flags}[variable] }
		if _, err := Load(Source{File: file, Env: env}); !strings.Contains(fmt.Sprint(err), row.want) {
			t.Errorf("%s: got %v, want %s", name, err, row.want)
		}
	}
}
