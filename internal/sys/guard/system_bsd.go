// SPDX-License-Identifier: Apache-2.0

//go:build unix && !linux

package guard

import (
	"os"
	"syscall"
)

func executable() (string, error) { return os.Executable() }

// adopt returns the attributes of the command. Its own process group is the only portable way to find
// its processes. The price is that they cannot read the terminal.
func adopt(int) (*syscall.SysProcAttr, error) { return &syscall.SysProcAttr{Setpgid: true}, nil }

func sharesInterrupts() bool { return false }

func returnTerminal(int) {}

// signal sends sig to the command's process group, and reports whether that has members.
func (f family) signal(sig syscall.Signal) bool {
	return f.first != 0 && syscall.Kill(-f.first, sig) == nil
}
