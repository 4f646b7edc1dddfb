// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"paddock/internal/request/pipeline"
	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testdns"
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

// While an ensemble grows, a new server serves before it is a member. It may have a stale address of the next leader.
func TestJoinerSendsItsClientsAwayWithoutALeader(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		const member, joiner = 1, 4
		c := newCluster(t, "ppp", "members.managed=true\n")
		c.Start()
		c.Leader()
		c.Members = append(c.Members, c.Add('p'))
		c.Start(joiner)
		c.Leader()
		c.create(c.connect(member), "/member")
		c.create(c.connect(joiner), "/joiner")
		hasClient := func(sid int) (found bool) {
			c.Server(sid).Local().EachClient(func(cl *pipeline.Client) { found = found || cl.Session() != nil })
			return found
		}

		c.Kill(2)
		c.Kill(3)
		time.Sleep(500 * time.Millisecond)
		if !hasClient(member) || hasClient(joiner) {
			t.Errorf("the member has its client: %v; the new server has its client: %v", hasClient(member), hasClient(joiner))
		}
		began := time.Now()
		if c.admits(joiner) || time.Since(began) > 0 {
			t.Errorf("the new server has held a handshake for %v", time.Since(began))
		}

		c.Start(2, 3)
		c.Leader()
		c.create(c.connect(joiner), "/after")
	})
}

// nameMembers gives the server lines the hosts zk1.example and so on, and returns their zone.
func (c *cluster) nameMembers() *testdns.Zone {
	zone := new(testdns.Zone)
	for i, s := range c.Servers {
		name := fmt.Sprintf("zk%d.example", i+1)
		zone.Set(name, "127.0.0.1")
		c.Members[i] = strings.Replace(c.Members[i], "127.0.0.1", name, 1)
		s.Hooks.Resolver = zone
	}
	return zone
}

func TestFailoverNeedsNoNameServer(t *testing.T) {
	ca := certtest.NewCA(t)
	withNames := ca.Issue("peer", certtest.Hosts("zk1.example", "zk2.example", "zk3.example"))
	for name, settings := range map[string]string{
		"plain":                                 "",
		"TLS with a reverse lookup of the peer": tlsRequired + peerStores(ca, withNames),
	} {
		runToday(t, name, func(t *testing.T) {
			c := newCluster(t, "ppp", settings)
			zone := c.nameMembers()
			c.Start()
			leader := c.Leader()
			zone.SetDelay(testdns.Timeout)
			time.Sleep(time.Minute)
			began := time.Now()
			c.Kill(leader)
			c.create(c.connect(c.Leader()), "/after")
			if took := time.Since(began); took > time.Second {
				t.Errorf("the failover took %v", took)
			}
		})
	}
}
