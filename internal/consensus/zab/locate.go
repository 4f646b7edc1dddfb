// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"slices"

	"paddock/internal/consensus/quorum"
)

// keeps reports whether this server can stay the leader under c: it is a voter, and its
// address still leads to where it listens.
func (l *leader) keeps(c *quorum.Config) bool {
	was, now := l.addrs(c)
	return c.IsVoter(l.p.sid) &&
		(l.sameAddressVersion != 0 && l.sameAddressVersion == c.Version || sameQuorumPorts(was, now, quorum.SameHost))
}

// addrs returns this server's addresses in the committed membership and in c.
func (l *leader) addrs(c *quorum.Config) (was, now []quorum.Addr) {
	a, _ := l.p.committedConfig.Member(l.p.sid)
	b, _ := c.Member(l.p.sid)
	return a.Addrs, b.Addrs
}

// locate asks the driver about a reconfig that changes this server's host. If that is only
// another name for the same host, the leader can stay.
func (l *leader) locate(e Entry) {
	was, now := l.addrs(e.Config)
	anywhere := func(string, string) bool { return true }
	l.checkingAddress = e.Config.IsVoter(l.p.sid) && !l.keeps(e.Config) && sameQuorumPorts(was, now, anywhere)
	if l.checkingAddress {
		l.p.out.Locate = &Locate{Zxid: e.Zxid, Was: was, Now: now}
	}
}

// found handles the driver's answer.
func (l *leader) found(ev Located) {
	if !l.checkingAddress || ev.Zxid != l.reconfig {
		return
	}
	l.checkingAddress = false
	if ev.Same {
		l.sameAddressVersion = int64(ev.Zxid)
	}
	l.advanceCommit()
}

// sameQuorumPorts reports whether each address in now is in was. The lists are sorted by name,
// so their order may differ.
func sameQuorumPorts(was, now []quorum.Addr, sameHost func(a, b string) bool) bool {
	return len(was) == len(now) && !slices.ContainsFunc(now, func(n quorum.Addr) bool {
		return !slices.ContainsFunc(was, func(w quorum.Addr) bool { return w.QuorumPort == n.QuorumPort && sameHost(w.Host, n.Host) })
	})
}
