// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package sock

import (
	"net"
	"time"
)

// Silence returns 0: this system does not say when an acknowledgement has arrived.
func Silence(*net.TCPConn) time.Duration { return 0 }
