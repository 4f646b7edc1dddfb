// SPDX-License-Identifier: Apache-2.0

//go:build unix

package secret

import (
	"io/fs"
	"syscall"
	"testing"
)

type owned struct {
	fs.FileInfo
	uid, gid int
}

func (o owned) Sys() any { return &syscall.Stat_t{Uid: uint32(o.uid), Gid: uint32(o.gid)} }

func TestFilesThatAGroupGives(t *testing.T) {
	for _, tc := range []struct {
		owner, process int
		want           bool
	}{{0, 1000, true}, {1234, 1000, true}, {1000, 1000, false}, {1234, 0, false}} {
		if got := throughGroup(owned{uid: tc.owner, gid: 54321}, tc.process); got != tc.want {
			t.Errorf("%+v: got %v", tc, got)
		}
	}
}
