// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"strings"
	"testing"
)

// All servers listen at 127.0.0.1, where their calls come from too. One line has an earlier address.
func TestServerWithAStaleAddressIsReached(t *testing.T) {
	for _, tt := range []struct {
		name  string
		stale int
	}{
		{"the leader", 3},
		{"a follower that asks for a connection", 1},
	} {
		runInBubble(t, tt.name, func(t *testing.T) {
			c := newCluster(t, "ppp", "quorumListenOnAllIPs=true\n")
			c.Members[tt.stale-1] = strings.Replace(c.Members[tt.stale-1], "127.0.0.1", "127.0.0.9", 1)
			c.Start(1, 3)
			c.Leader()
			c.create(c.connect(1), "/reached")
			c.has(3, "/reached")
		})
	}
}
