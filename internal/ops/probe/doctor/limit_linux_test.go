// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"strings"
	"testing"

	"paddock/internal/ops/probe/words"
	"paddock/internal/test/servertest"
)

// These tests need real sockets, for the second loopback address, and real file locks.

func TestOwnHostAtConnectionLimit(t *testing.T) {
	for whitelist, want := range map[string]string{
		"*":    `127.0.0.1 may leak connections: it has 2, .*refused .*\(4 times in total, last .* from 127.0.0.1`,
		"srvr": "this host has reached its connection limit",
	} {
		s := servertest.Start(t, options("maxClientCnxns=2", "4lw.commands.whitelist="+whitelist))
		connect(t, s.Addr())
		connect(t, s.Addr())
		c := newClinic(t, "clock", "disk")
		c.DialAlternate = words.DialAlternate
		c.finds(s.Addr(), "warning connections .*"+want)
		status, _ := c.StatusOf(t.Context(), s.Addr())
		if status.State != words.Down || status.Reason != words.AtLimit {
			t.Errorf("got the status %+v", status)
		}

		c.DialAlternate = nil // as on another host
		has(t, c.finds(s.Addr(), "error server .* the port is open.*maxClientCnxns"), "ss -tnp .*dport = :[0-9]+")
	}
}

func TestRunningServerThatCannotBeQueried(t *testing.T) {
	opt := options("maxCnxns=1")
	opt.Hooks.FS = nil
	s := servertest.Start(t, opt)
	connect(t, s.Addr())
	c := newClinic(t, "disk")
	c.DialAlternate = words.DialAlternate
	file := writeConfig(t, s.DataDir, "maxCnxns=1")
	offline(t).finds(file, "error ports .* dataDir is in use by a server that listens on "+s.Addr())
	_, port, _ := strings.Cut(s.Addr(), ":")
	write(t, file, strings.Replace(read(t, file), "clientPort=2181", "clientPort="+port, 1))
	c.finds(file, "error server .* the port is open, .*maxCnxns=1")
}
