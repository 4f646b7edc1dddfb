// SPDX-License-Identifier: Apache-2.0

//go:build !unix

package zkserver

import (
	"errors"
	"os"
	"os/exec"
)

// startDetached fails, because no signal could stop the server in order.
func startDetached(*exec.Cmd) error {
	return errors.New("on this system a server runs only in the foreground: use paddock server zoo.cfg")
}

func openLocked(name string) (*os.File, error) { return create(name, 0) }

// isServer reports false, because no server on this system has a pid file.
func isServer(int) bool { return false }
