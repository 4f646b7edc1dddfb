// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"errors"
	"math/rand"
	"slices"
	"testing"
	"time"

	"paddock/proto"
)

// duo is two peers that have only each other. Their logs cannot be truncated.
type duo struct {
	t      *testing.T
	now    time.Duration
	peers  map[int64]*Peer
	ops    map[int64]uint64
	wake   map[int64]time.Duration
	status map[int64]Status
	events []duoEvent
	links  LinkID // the newest connection
	dials  int64  // the server that waits for the other to lead
}

type duoEvent struct {
	to int64
	ev Event
}

func newDuo(t *testing.T, states ...State) *duo {
	c := &duo{t: t, peers: map[int64]*Peer{}, ops: map[int64]uint64{}, wake: map[int64]time.Duration{}, status: map[int64]Status{}}
	for _, st := range states {
		opt := Options{Tick: time.Second, InitLimit: 10, SyncLimit: 5, Window: 500, DiskSync: true, Rand: rand.New(rand.NewSource(st.Sid))}
		c.peers[st.Sid] = New(opt, st)
		c.put(st.Sid, Tick{})
	}
	return c
}

func (c *duo) put(to int64, ev Event) { c.events = append(c.events, duoEvent{to, ev}) }

func (c *duo) other(id int64) int64 {
	for sid := range c.peers {
		if sid != id {
			return sid
		}
	}
	return 0
}

// run goes on until both serve, or for so long.
func (c *duo) run(limit time.Duration) (served bool) {
	for end := c.now + limit; c.now < end; {
		if len(c.events) == 0 {
			next := never
			for _, at := range c.wake {
				next = min(next, at)
			}
			c.now = max(c.now, next)
			for sid := range c.peers {
				c.put(sid, Tick{})
			}
		}
		e := c.events[0]
		c.events = c.events[1:]
		c.step(e.to, e.ev)
		served = true
		for sid := range c.peers {
			served = served && c.status[sid].Stage == Broadcast
		}
		if served {
			return true
		}
	}
	return false
}

func (c *duo) step(sid int64, ev Event) {
	out := c.peers[sid].Step(c.now, ev)
	if out.Stop != nil {
		c.t.Fatalf("%d stops: %v", sid, out.Stop)
	}
	for _, l := range out.Log {
		c.t.Log(c.now, sid, l.Text, l.Args)
	}
	c.wake[sid] = out.Wake
	if out.Became != nil {
		c.status[sid] = *out.Became
	}
	for _, x := range out.Close {
		c.put(c.other(sid), LinkDown{Link: x.Link, Err: errors.New("closed")})
	}
	if r := out.Restore; r != nil {
		answer := Restored{Zxid: r.Zxid}
		if r.Link == 0 {
			answer.Err, answer.Kept = errors.New("not so far back"), true
		}
		c.put(sid, answer)
	}
	if c.ops[sid] += uint64(len(out.Disk)); len(out.Disk) > 0 {
		c.put(sid, Saved{c.ops[sid]})
	}
	for _, v := range out.Votes {
		if c.peers[v.To] != nil {
			c.put(v.To, Notified{From: sid, Note: v.Note})
		}
	}
	if out.Dial != nil {
		c.dials = sid
	}
	if leader := c.other(c.dials); c.dials != 0 && c.status[leader].Role == proto.Leading {
		c.links++
		c.put(leader, LinkUp{Link: c.links})
		c.put(c.dials, LinkUp{Link: c.links, Dialed: true})
		c.dials = 0
	}
	for _, s := range out.Send {
		packets := slices.Clone(s.Packets)
		if packets[0].Type == proto.PacketSnap {
			packets[0].Zxid = c.peers[sid].lastCommitted
		}
		c.put(c.other(sid), Received{Link: s.Link, Packets: packets})
	}
}

// TestUncutLogIsNeeded: a server has a transaction that was never decided, which
// cannot be truncated, and without it there is no quorum. It has to get the tree of a
// leader that does not serve yet.
func TestUncutLogIsNeeded(t *testing.T) {
	c := newDuo(t,
		State{Sid: 1, AcceptedEpoch: 6, CurrentEpoch: 6, LastZxid: proto.NewZxid(5, 12), Committed: threeVoters()},
		State{Sid: 2, AcceptedEpoch: 7, CurrentEpoch: 7, LastZxid: proto.NewZxid(5, 11), Committed: threeVoters()})
	if !c.run(5 * time.Minute) {
		t.Errorf("after %s no server serves", c.now)
	}
	if z := c.peers[1].last; z != proto.NewZxid(5, 11) {
		t.Errorf("the one that was ahead is at %s", short(z))
	}
}
