// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"strings"
	"testing"
	"time"

	"paddock/internal/test/servertest"
)

func TestWaitForConnection(t *testing.T) {
	for name, tc := range map[string]struct {
		args, stdin string // LATE serves after a minute, and READY serves at once
		listening   bool   // LATE is running from the start, without a quorum
		status      int
	}{
		"single command":     {args: "-waitforconnection -server LATE ls /"},
		"no quorum":          {args: "-waitforconnection -server LATE ls /", listening: true},
		"standard input":     {args: "-waitforconnection -server LATE", stdin: "ls /\n"},
		"connect":            {args: "-waitforconnection -server READY", stdin: "connect LATE\nls /\n"},
		"without the option": {args: "-server LATE ls /", status: exitFailed},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Bubble(t, func(t *testing.T) {
				ready := servertest.Start(t, servertest.Options{})
				late := servertest.NewEnsemble(t, "pp", servertest.Options{})
				if tc.listening {
					late.Start(1)
				}
				expand := strings.NewReplacer("LATE", late.Addr(1), "READY", ready.Addr()).Replace
				done := make(chan struct{})
				go func() {
					defer close(done)
					stdout, stderr, status := lines(t, expand(tc.stdin), split("-timeout 90000 "+expand(tc.args))...)
					if status != tc.status || strings.Contains(stdout, "[zookeeper]") != (status == exitOK) {
						t.Errorf("status %d, stdout %q, stderr %q", status, stdout, stderr)
					}
				}()
				time.Sleep(time.Minute)
				if !tc.listening {
					late.Start(1)
				}
				late.Start(2)
				<-done
			})
		})
	}
}

// No line runs without a connection, even one that needs no server.
func TestWaitForConnectionTimesOut(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		addr := servertest.New(t, servertest.Options{}).Addr()
		start := time.Now()
		stdout, stderr, status := lines(t, "version\n", "-waitforconnection", "-timeout", "90000", "-server", addr)
		if status != exitFailed || stdout != "" || strings.Count(stderr, "connection refused") != 1 {
			t.Errorf("status %d, stdout %q, stderr %q", status, stdout, stderr)
		}
		if waited := time.Since(start); waited != 90*time.Second {
			t.Errorf("gave up after %v", waited)
		}
	})
}

func TestFailedConnectEndsAWaitingScript(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		ready, down := servertest.Start(t, servertest.Options{}), servertest.New(t, servertest.Options{})
		script := "connect " + down.Addr() + "\nls /\nversion\n"
		stdout, stderr, status := lines(t, script, "-waitforconnection", "-server", ready.Addr())
		if status != exitFailed || stdout != "" || strings.Count(stderr, "connection refused") != 1 {
			t.Errorf("status %d, stdout %q, stderr %q", status, stdout, stderr)
		}
	})
}
