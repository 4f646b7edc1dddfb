// SPDX-License-Identifier: Apache-2.0

package guard

import (
	"os"

	"golang.org/x/sys/windows"
)

func pause(p *os.Process) error {
	return callOn(p, windows.NewLazySystemDLL("ntdll.dll").NewProc("NtSuspendProcess"))
}
