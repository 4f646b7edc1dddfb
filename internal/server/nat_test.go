// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
)

func hasVersion(membership string) bool { return !strings.HasSuffix(membership, "version=0") }

// publish forwards a new port to a port on loopback, as docker run -p does, and returns the new port.
func publish(t *testing.T, port string) string {
	published := fmt.Sprint(freePort(t))
	ln, err := testnet.Listen(t, "127.0.0.1:"+published)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ln.Close() })
	dial := testnet.Dialer(t)
	go func() {
		for {
			outside, err := ln.Accept()
			if err != nil {
				return
			}
			inside, err := dial(t.Context(), "127.0.0.1:"+port)
			if err != nil {
				outside.Close()
				continue
			}
			go relay(inside, outside)
			go relay(outside, inside)
		}
	}()
	return published
}

func relay(to io.WriteCloser, from io.Reader) {
	io.Copy(to, from)
	to.Close()
}

// linesBehindNAT returns each server's line in its own list, and in the lists of the others.
func linesBehindNAT(t *testing.T, members []string) (own, published []string) {
	for _, line := range members {
		fields := strings.Split(line, ":")
		own = append(own, strings.Replace(line, "127.0.0.1", "0.0.0.0", 1))
		published = append(published, fields[0]+":"+publish(t, fields[1])+":"+publish(t, fields[2]))
	}
	return own, published
}

// Each server lists itself with a wildcard and its own ports, and the others with their published ports.
func TestManagedServersFailOverBehindNAT(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "members.managed=true\n")
		own, published := linesBehindNAT(t, c.Members)
		for i := range own {
			c.Members = slices.Clone(published)
			c.Members[i] = own[i]
			c.Start(i + 1)
		}
		for round := range 3 {
			leader := c.Leader()
			c.with("a version", hasVersion)
			c.Kill(leader)
			path := fmt.Sprint("/round-", round)
			c.create(c.connect(c.Leader()), path)
			c.Start(leader)
			c.has(leader, path)
		}
	})
}

// addServerOne starts an ensemble of the servers 2 and 3, and then adds server 1, which they list as listed.
func (c *cluster) addServerOne(own, listed string) {
	members := c.Members[1:]
	c.Members = members
	c.Start(2, 3)
	c.create(c.connect(c.Leader()), "/before")
	c.kill(2, 3)
	c.Members = append([]string{listed}, members...)
	c.list(2, 1, 2, 3)
	c.list(3, 1, 2, 3)
	c.Start(2, 3)
	c.Members[0] = own
	c.Start(1)
}

func TestServerWithALowerIDJoinsBehindNAT(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newClusterWithFiles(t, "ppp", "members.managed=true\n")
		own, published := linesBehindNAT(t, c.Members)
		c.addServerOne(own[0], published[0])
		c.Leader()
		c.with("server 1", func(membership string) bool { return strings.Contains(membership, "server.1=") })
		c.has(1, "/before")
	})
}

// unusedLine returns a server line with ports at which nothing listens.
func unusedLine(t *testing.T, sid int) string {
	return fmt.Sprintf("server.%d=127.0.0.1:%d:%d", sid, freePort(t), freePort(t))
}

func TestJoinerWithAClosedPortIsLogged(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newClusterWithFiles(t, "ppp", "members.managed=true\n")
		own, _ := linesBehindNAT(t, c.Members)
		closed := unusedLine(t, 1)
		c.addServerOne(own[0], closed)
		electionPort := strings.Split(closed, ":")[2]
		c.said(3, `"no election connection" sid=1 why="dial tcp 127.0.0.1:`+electionPort)
	})
}

// The lost site keeps serving and cannot dial the survivor, so only the survivor's connection can fence it.
func TestPlannedReplacementDoesNotStopTheFencing(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := twoSites(t, "ppp", "members.managed=true\nstandaloneEnabled=false")
		c.kill(1, 2, 3)
		c.Members[2] = unusedLine(t, 3)
		c.list(3, 3)
		c.recoverSays(3, "1,2", "The recovery is recorded")
		c.Start(3)
		c.create(c.connect(3), "/outage")
		c.Kill(3)
		c.Start(1, 2)
		c.Leader()

		c.Members[0], c.Members[1] = unusedLine(t, 1), unusedLine(t, 2)
		c.list(3, 1, 2, 3)
		c.Start(3)
		c.staysOut(1, wasReplaced)
		c.staysOut(2, wasReplaced)
		c.has(3, "/before", "/outage")
	})
}
