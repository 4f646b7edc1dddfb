// SPDX-License-Identifier: Apache-2.0

//go:build unix

package terminal

import (
	"os"
	"os/signal"
	"syscall"
	"time"
)

// stopWait bounds the wait for the stop. Without job control the system discards the signal.
const stopWait = 500 * time.Millisecond

// suspend stops the job, as Ctrl-Z does in the usual mode. It redraws the line afterwards.
func (e *Editor) suspend() error {
	if err := e.setReading(false); err != nil {
		return err
	}
	continued := make(chan os.Signal, 1)
	signal.Notify(continued, syscall.SIGCONT)
	defer signal.Stop(continued)
	syscall.Kill(0, syscall.SIGTSTP) // it can return before this thread stops
	select {
	case <-continued:
	case <-time.After(stopWait):
	}
	if err := e.setReading(true); err != nil {
		return err
	}
	_, err := e.Write(nil)
	return err
}
