// SPDX-License-Identifier: Apache-2.0

//go:build unix

package supervise

import (
	"io"
	"os"
	"syscall"
)

func pause(p *os.Process) error { return p.Signal(syscall.SIGSTOP) }

// ends reports whether the process ends before the deadline of its connection. Only its parent could wait for it.
func (p testProcess) ends() bool {
	_, err := io.ReadAll(p)
	return !os.IsTimeout(err)
}
