// SPDX-License-Identifier: Apache-2.0

//go:build unix && !linux

package supervise

import (
	"os"
	"syscall"
)

func executable() (string, error) { return os.Executable() }

// attributes gives the command a process group of its own, which helps to find its processes. The price is
// that they cannot read the terminal.
func attributes(int) *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

func sharesInterrupts() bool { return false }

func returnTerminal(int) {}
