// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"

	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/ops/znodes/znode"
	"paddock/internal/sys/userdir"
	"paddock/zk"
)

// extension lets the editor choose its syntax. A znode's name may hold much that a file's may not.
var extension = regexp.MustCompile(`\.\w{1,16}$`)

func runEdit(ctx context.Context, s *shell, a *arguments) error {
	path := a.word(0)
	old, stat, err := s.c.Get(ctx, path)
	if err != nil {
		return err
	}
	if !a.has('b') && !subtree.IsText(old) {
		return badf("%s has binary data. Use -b if your editor keeps it intact.", path)
	}
	f, err := os.CreateTemp("", "paddock-*"+extension.FindString(path))
	if err != nil {
		return err
	}
	_, err = f.Write(old)
	if err = cmp.Or(err, f.Close()); err != nil {
		userdir.Remove(f.Name())
		return err
	}
	failed := s.runEditor(f.Name())
	data, err := os.ReadFile(f.Name())
	if err != nil {
		return cmp.Or(failed, err)
	}
	if newline := []byte("\n"); !a.has('b') && !bytes.HasSuffix(old, newline) {
		data = bytes.TrimSuffix(data, newline) // most editors add one
	}
	changed := !bytes.Equal(data, old)
	if changed && failed == nil {
		stat, failed = s.setUnlessChanged(ctx, path, data, stat)
	}
	if changed && failed != nil {
		s.warn("Your text is in %s", f.Name())
	} else {
		userdir.Remove(f.Name())
	}
	if failed != nil {
		return failed
	}
	return s.answer(object{"path": path, "changed": changed, "stat": znode.StatOf(stat)})
}

// runEditor waits for the editor even after an interrupt, which is the editor's to handle.
func (s *shell) runEditor(file string) error {
	editor := strings.TrimSpace(cmp.Or(os.Getenv("VISUAL"), os.Getenv("EDITOR")))
	words := []string{"sh", "-c", cmp.Or(editor, "vi") + ` "$1"`, "sh"}
	if runtime.GOOS == "windows" {
		words = nil
		for _, w := range word.FindAllString(cmp.Or(editor, "notepad"), -1) {
			words = append(words, strings.Trim(w, `"`))
		}
		if words == nil {
			return badf("%s is not an editor", editor)
		}
	}
	cmd := exec.Command(words[0], append(words[1:], file)...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = s.programInput(), s.out.w, s.err.w
	if !s.out.terminal { // a script reads stdout
		cmd.Stdout = s.err.w
	}
	s.lendTerminal()
	err := cmd.Run()
	if errors.Is(err, exec.ErrNotFound) && words[0] == "sh" {
		return badf("The editor failed: %v. In a container, use the image whose tag ends in -shell.", err)
	}
	if err != nil {
		return badf("The editor failed: %v", err)
	}
	return nil
}

// setUnlessChanged also notices a znode that was deleted and created again, whose version can be the same.
func (s *shell) setUnlessChanged(ctx context.Context, path string, data []byte, read zk.Stat) (zk.Stat, error) {
	if err := s.c.Sync(ctx, path); err != nil {
		return read, err
	}
	stat, exists, err := s.c.Exists(ctx, path)
	switch {
	case err != nil:
	case exists && stat.Czxid != read.Czxid:
		err = &zk.Error{Op: "setData", Path: path, Code: zk.ErrBadVersion}
	default:
		stat, err = s.c.Set(ctx, path, data, read.Version)
	}
	if errors.Is(err, zk.ErrBadVersion) {
		s.warn("Another client changed %s meanwhile", path)
	}
	return stat, err
}
