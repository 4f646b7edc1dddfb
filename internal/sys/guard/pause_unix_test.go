// SPDX-License-Identifier: Apache-2.0

//go:build unix

package guard

import (
	"os"
	"syscall"
)

func pause(p *os.Process) error { return p.Signal(syscall.SIGSTOP) }
