// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"context"
	"net"
	"slices"
	"time"

	"paddock/internal/consensus/peernet"
	"paddock/internal/consensus/quorum"
	"paddock/internal/consensus/zab"
	"paddock/proto"
)

// openPorts opens the election port, and has both ports put what happens to them
// in the loop's queue. The quorum port's own goroutines parse its packets.
func (n *node) openPorts(ctx context.Context) error {
	own, err := n.own()
	if err != nil {
		return err
	}
	token := newToken()
	if sharesQuorumPort(own, n.view.membership()) {
		token++ // an odd token offers no trial of that port
	}
	l := n.opt.Links
	l.Self = peernet.Identity{Sid: n.opt.Sid, Token: token}
	l.Call = func(sid int64) peernet.Call { return n.ballots.Call(sid) }
	l.Logger, l.Up, l.Received, l.Loaded, l.Down = n.log, n.linkUp, n.received, n.loaded, n.linkDown
	l.Hosts, l.Partial = n.hosts, func(link zab.LinkID) { n.events.put(zab.Received{Link: link}) }
	n.links = peernet.NewLinks(l)

	b := n.opt.Ballots
	b.Logger, b.Sid, b.Own, b.Lookup = n.log, n.opt.Sid, own.Addrs, n.entries
	b.Gone = n.isGone
	b.Received, b.Down, b.Failed, b.Hosts = n.notified, n.lost, n.fail, n.hosts
	b.Token = token
	b.Trial = n.links.Trial
	b.Sign = sign
	b.CallerOf = callerOf
	b.Up = func(sid int64) { n.events.put(zab.Reachable{Sid: sid, Up: true}) }
	n.ballots, err = peernet.OpenBallots(ctx, b)
	return err
}

// hosts returns the hosts of the committed and the proposed membership, and of the one at the
// start. Apache's server uses only that one, so a removed server can go on following. It adds the hosts
// that must still hear of a recovery.
func (n *node) hosts() (hosts []string) {
	committed, last := n.view.memberships()
	for _, c := range []*quorum.Config{committed, last, n.opt.State.Committed, n.gone()} {
		for _, m := range c.Members {
			for _, a := range m.Addrs {
				hosts = append(hosts, a.Host)
			}
		}
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

func (n *node) linkUp(up zab.LinkUp, peer net.Addr) {
	if !up.Dialed {
		n.view.joined(up.Link, peer)
	}
	n.events.put(up)
}

func (n *node) linkDown(link zab.LinkID, err error) {
	n.view.left(link)
	n.events.put(zab.LinkDown{Link: link, Err: err})
}

func (n *node) received(link zab.LinkID, packets []zab.Packet) {
	for i := range packets {
		packets[i].Config = membershipOf(&packets[i].Packet)
		if packets[i].Type == proto.PacketUpToDate {
			n.opt.Pipeline.DigestChecker().Expect(packets[i].Data)
		}
	}
	n.view.introduced(link, packets)
	n.view.heardFrom(link, packets, n.now())
	n.budget.wait()
	n.budget.add(packetBytes(packets))
	n.events.put(zab.Received{Link: link, Packets: packets})
}

// lostAfter is how long an election connection must be gone before its server counts
// as unreachable. Servers replace these connections, and an election must wait for
// one that is about to come back. The quorum port reports a lost leader at once.
const lostAfter = 100 * time.Millisecond

func (n *node) lost(sid int64) {
	time.AfterFunc(lostAfter, func() { n.events.put(zab.Reachable{Sid: sid}) })
}

func (n *node) notified(from int64, body []byte) {
	n.events.put(ballot{Notified: zab.Notified{From: from}, body: body})
}
