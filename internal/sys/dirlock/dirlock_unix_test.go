// SPDX-License-Identifier: Apache-2.0

//go:build unix

package dirlock

import (
	"errors"
	"os"
	"syscall"
	"testing"
)

func TestWhichErrorsMeanNoLocks(t *testing.T) {
	f, err := os.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for err, want := range map[error]bool{syscall.ENOLCK: true, syscall.ENOSYS: true, syscall.EOPNOTSUPP: true, syscall.EIO: false, syscall.EWOULDBLOCK: false} {
		if got := lockError(f, err); got == nil || errors.Is(got, ErrNoLocks) != want {
			t.Errorf("%v: %v", err, got)
		}
	}
}
