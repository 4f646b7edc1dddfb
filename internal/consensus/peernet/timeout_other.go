// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package peernet

import (
	"net"
	"time"
)

// giveUpAfter does nothing here: the system's own limit applies.
func giveUpAfter(net.Conn, time.Duration) {}
