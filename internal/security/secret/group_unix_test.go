// SPDX-License-Identifier: Apache-2.0

//go:build unix

package secret

import (
	"io/fs"
	"os"
	"syscall"
	"testing"
)

type owned struct {
	fs.FileInfo
	uid, gid int
}

func (o owned) Sys() any { return &syscall.Stat_t{Uid: uint32(o.uid), Gid: uint32(o.gid)} }

func TestFilesThatAGroupGives(t *testing.T) {
	uid, gid := os.Geteuid(), os.Getegid()
	for file, want := range map[owned]bool{{uid: uid + 1, gid: gid}: true, {uid: uid, gid: gid}: false, {uid: uid + 1, gid: 54321}: false} {
		if throughGroup(file) != want {
			t.Errorf("%+v: want %v", file, want)
		}
	}
}
