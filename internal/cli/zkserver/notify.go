// SPDX-License-Identifier: Apache-2.0

package zkserver

import (
	"io"
	"log/slog"
	"net"
	"os"
	"strconv"
	"time"
)

// readyVariable holds the descriptor of the pipe on which Start waits.
const readyVariable = "PADDOCK_READY_FD"

// NotifyReady reports to systemd or to Start that this process has loaded its data and
// opened its ports. The caller must not wait for a leader first, or the members of an
// ensemble could not be started one after the other.
func NotifyReady(log *slog.Logger) {
	if fd, err := strconv.ParseUint(os.Getenv(readyVariable), 10, 31); err == nil {
		pipe := os.NewFile(uintptr(fd), readyVariable)
		pipe.WriteString("\n") // fails if Start no longer waits
		pipe.Close()
	}
	notify(log, "READY=1")
}

// NotifyStopping reports to systemd that this process has begun to shut down.
func NotifyStopping(log *slog.Logger) { notify(log, "STOPPING=1") }

// notify sends a state as sd_notify(3) does.
func notify(log *slog.Logger, state string) {
	socket := os.Getenv("NOTIFY_SOCKET")
	if socket == "" {
		return
	}
	c, err := net.Dial("unixgram", socket)
	if err == nil {
		defer c.Close()
		c.SetDeadline(time.Now().Add(5 * time.Second))
		_, err = io.WriteString(c, state)
	}
	if err != nil {
		log.Warn("systemd cannot be notified", "state", state, "err", err)
	}
}
