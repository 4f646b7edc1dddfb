// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"fmt"
	"strings"
	"testing"

	"paddock/jute"
	"paddock/proto"
)

// addressChanges edit the host, quorum port and election port of a server line.
var addressChanges = map[string]func(t *testing.T, fields []string){
	"host":          func(_ *testing.T, fields []string) { fields[0] = "127.0.0.9" },
	"quorum port":   func(t *testing.T, fields []string) { fields[1] = fmt.Sprint(freePort(t)) },
	"election port": func(t *testing.T, fields []string) { fields[2] = fmt.Sprint(freePort(t)) },
}

func TestMovedSingleVoterCanGrow(t *testing.T) {
	for name, change := range addressChanges {
		runInBubble(t, name, func(t *testing.T) {
			c := newCluster(t, "p", "reconfigEnabled=true\nstandaloneEnabled=false\nskipACL=yes")
			c.Start()
			c.create(c.connect(c.Leader()), "/before")
			c.moveMember(t, 1, change)
			for sid := 2; sid <= 3; sid++ {
				c.Members = append(c.Members, c.Add('p'))
				c.Start(sid)
				c.commitLine(sid)
				c.has(sid, "/before")
			}
		})
	}
}

func TestMovedMemberServes(t *testing.T) {
	for _, role := range []string{"leader", "follower", "observer"} {
		for name, change := range addressChanges {
			runInBubble(t, role+"/"+name, func(t *testing.T) {
				c := newCluster(t, "pppo", "reconfigEnabled=true\nskipACL=yes")
				c.Start()
				leader := c.Leader()
				moved := map[string]int{"leader": leader, "follower": others(leader)[0], "observer": 4}[role]
				c.moveMember(t, moved, change)
				c.create(c.connect(moved), "/after")
				for _, s := range c.Servers {
					if s.ID != moved { // existing connections prove nothing about the new address
						c.Kill(s.ID)
						c.Start(s.ID)
						c.Leader()
					}
					c.has(s.ID, "/after")
				}
			})
		}
	}
}

// moveMember changes the address of a running member, and checks that it listens only at the new one.
func (c *cluster) moveMember(t *testing.T, sid int, change func(*testing.T, []string)) {
	t.Helper()
	key, address, _ := strings.Cut(c.Members[sid-1], "=")
	before, after := strings.Split(address, ":"), strings.Split(address, ":")
	change(t, after)
	c.Members[sid-1] = key + "=" + strings.Join(after, ":")
	c.commitLine(sid)

	open := map[string]bool{before[0] + ":" + before[1]: false, before[0] + ":" + before[2]: false}
	open[after[0]+":"+after[1]] = c.Leader() == sid
	open[after[0]+":"+after[2]] = true
	for addr, want := range open {
		c.await(fmt.Sprintf("%s to be open: %t", addr, want), func() bool { return c.listens(addr) == want })
	}
}

// commitLine adds or replaces a member with its line in c.Members, and waits until the ensemble has settled.
func (c *cluster) commitLine(sid int) {
	c.t.Helper()
	line := c.Members[sid-1] + ";" + c.Addr(sid)
	request := proto.Reconfig{Joining: line, Leaving: jute.Null(), NewMembers: jute.Null(), CurConfigID: -1}
	membership, code := c.reconfig(c.Leader(), request)
	if code != proto.OK {
		c.t.Fatalf("reconfig to %s: %v", line, code)
	}
	c.with(line, func(text string) bool { return text == membership })
	c.create(c.connect(sid), fmt.Sprint("/", sid)) // a moved leader resigns later, and holds writes until then
	c.Leader()
}
