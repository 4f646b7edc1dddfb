// SPDX-License-Identifier: Apache-2.0

//go:build unix

package shell

import (
	"os"
	"path/filepath"
	"testing"

	"paddock/zktest"
)

func TestEdit(t *testing.T) {
	const save = `echo new >"$1"`
	for _, tc := range []struct {
		name, flags, old, editor string
		meanwhile                []string
		status                   int
		output, data, kept       string
	}{
		{"no newline is added", "--json", "old", save, nil, 0, `{"changed":true,"path":"/a"`, "new", ""},
		{"a newline stays", "", "old\n", `echo new >>"$1"`, nil, 0, "", "old\nnew\n", ""},
		{"unchanged", "--json", "new", save, nil, 0, `"dataVersion":0`, "new", ""},
		{"editor fails", "", "old", save + "; false", nil, 1, "The editor failed", "old", "new\n"},
		{"binary", "", "\xff", save, nil, 1, "binary data", "\xff", ""},
		{"binary with -b", "-b", "\xff", save, nil, 0, "", "new\n", ""},
		{"set meanwhile", "", "old", save, []string{"set /a theirs"}, 1, "Another client", "theirs", "new\n"},
		{"replaced meanwhile", "", "old", save, []string{"delete /a", "create /a theirs"}, 1, "Your text is in", "theirs", "new\n"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			addr, dir := zktest.Start(t).Addr(), t.TempDir()
			t.Setenv("TMPDIR", dir)
			t.Setenv("VISUAL", "")
			t.Setenv("EDITOR", "e() { echo editing; read key; "+tc.editor+"; }; e")
			succeed(t, addr, "create", "/a", tc.old)
			stdin, keyboard, err := os.Pipe()
			if err != nil {
				t.Fatal(err)
			}
			defer stdin.Close()
			edit := inBackground(t, stdin, addr, "edit /a "+tc.flags)
			for _, command := range tc.meanwhile {
				edit.await("editing")
				succeed(t, addr, split(command)...)
			}
			keyboard.Close()
			edit.ends(tc.status, tc.output)
			var kept []byte
			if files, _ := filepath.Glob(dir + "/*"); len(files) > 0 {
				kept, _ = os.ReadFile(files[0])
			}
			if data := succeed(t, addr, "get", "/a"); data != tc.data+"\n" || string(kept) != tc.kept {
				t.Errorf("the znode has %q, the file %q", data, kept)
			}
		})
	}
}
