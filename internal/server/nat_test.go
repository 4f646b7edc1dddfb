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

// Each server lists itself with a wildcard and its own ports, and the others with their published ports.
func TestManagedServersFailOverBehindNAT(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "members.managed=true\n")
		var own, published []string
		for _, line := range c.Members {
			fields := strings.Split(line, ":")
			own = append(own, strings.Replace(line, "127.0.0.1", "0.0.0.0", 1))
			published = append(published, fields[0]+":"+publish(t, fields[1])+":"+publish(t, fields[2]))
		}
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
