// SPDX-License-Identifier: Apache-2.0

package supervise

import (
	"os"
	"time"

	"golang.org/x/sys/windows"
)

func pause(p *os.Process) error {
	return callOn(p, windows.NewLazySystemDLL("ntdll.dll").NewProc("NtSuspendProcess"))
}

// ends reports whether the process ends within a minute. The connection cannot tell, since Wine sometimes
// keeps the socket of a killed process open.
func (p testProcess) ends() bool {
	waited := make(chan error, 1)
	go func() {
		_, err := p.handle.Wait()
		waited <- err
	}()
	select {
	case err := <-waited:
		return err == nil
	case <-time.After(time.Minute):
		return false
	}
}
