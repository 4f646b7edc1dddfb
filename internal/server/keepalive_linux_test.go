// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"paddock/internal/test/servertest"
)

// A firewall forgets an idle connection, and the next election would then wait for its timeout.
// Only a real socket has keep-alive.
func TestElectionConnectionsAreKeptAlive(t *testing.T) {
	t.Parallel()
	e := servertest.NewEnsemble(t, "pp", servertest.Options{})
	e.Start()
	e.Leader()
	member, _ := e.Server(1).Local().Config().Ensemble.Members.Member(1)
	port := fmt.Sprintf(":%04X", member.Addrs[0].ElectionPort)
	const established, keepAliveTimer = "01", "02:"
	servertest.Await(t, "a keep-alive timer on the election connection", func() bool {
		table, err := os.ReadFile("/proc/net/tcp")
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(table)) {
			fields := strings.Fields(line)
			remote, state, timer := fields[2], fields[3], fields[5]
			if strings.HasSuffix(remote, port) && state == established {
				return strings.HasPrefix(timer, keepAliveTimer)
			}
		}
		return false
	})
}
