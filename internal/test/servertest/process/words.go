// SPDX-License-Identifier: Apache-2.0

package process

import (
	"fmt"
	"io"
	"net"
	"strings"
	"time"
)

// Word returns the answer of the server at addr to a four-letter word, or "" if
// there is none.
func Word(addr, word string) string { return ask(addr, word, 20*time.Second) }

func ask(addr, word string, timeout time.Duration) string {
	c, err := net.DialTimeout("tcp", addr, 5*time.Second)
	if err != nil {
		return ""
	}
	defer c.Close()
	c.SetDeadline(time.Now().Add(timeout))
	if _, err := io.WriteString(c, word); err != nil {
		return ""
	}
	answer, _ := io.ReadAll(c)
	return string(answer)
}

// Mode returns "standalone", "leader", "follower", "observer" or "read-only" for the
// server at addr, or "" if it does not serve.
func Mode(addr string) string {
	_, rest, _ := strings.Cut(Word(addr, "srvr"), "Mode: ")
	mode, _, _ := strings.Cut(rest, "\n")
	return mode
}

// AwaitServing waits until the process serves clients at addr. An open port is not
// enough: servers listen before they have loaded their data, and Apache's may never
// answer a connection that it accepts then.
func (p *Process) AwaitServing(addr string) error {
	deadline := time.Now().Add(time.Minute)
	for !strings.Contains(ask(addr, "srvr", 5*time.Second), "Mode: ") {
		if p.Exited() {
			return fmt.Errorf("%v ended before it served: %v", p.cmd, p.cmd.ProcessState)
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("%v does not serve at %s", p.cmd, addr)
		}
		time.Sleep(5 * time.Millisecond)
	}
	return nil
}
