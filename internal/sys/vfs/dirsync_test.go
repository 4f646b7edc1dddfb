// SPDX-License-Identifier: Apache-2.0

package vfs

import (
	"errors"
	"slices"
	"syscall"
	"testing"
)

// A file system that cannot sync directories is named once, by one of them; a disk that
// fails is an error every time.
func TestWithoutDirSync(t *testing.T) {
	m := NewMem()
	if err := errors.Join(m.MkdirAll("/a/b", 0o755), m.MkdirAll("/b", 0o755)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		err   error
		fails bool
	}{
		{nil, false}, {syscall.EINVAL, false}, {syscall.ENOTSUP, false}, {syscall.ENOSYS, false}, {syscall.EBADF, false},
		{syscall.EIO, true}, {syscall.ENOSPC, true}, {syscall.EACCES, true},
	} {
		broken := NewFaulty(m)
		broken.FailSyncs("", c.err)
		var warned []string
		f := WithoutDirSync(broken, func(dir string, err error) {
			if !errors.Is(err, c.err) {
				t.Errorf("%v is returned as %v", c.err, err)
			}
			warned = append(warned, dir)
		})
		for _, dir := range []string{"/a", "/", "/b", "/a/b", "/a"} {
			if err := f.SyncDir(dir); (err != nil) != c.fails || c.fails && !errors.Is(err, c.err) {
				t.Errorf("%v becomes %v", c.err, err)
			}
		}
		if want := []string{"/a", "/b"}; c.err != nil && !c.fails && !slices.Equal(warned, want) || (c.err == nil || c.fails) && warned != nil {
			t.Errorf("%v: warned about %q", c.err, warned)
		}
	}
}
