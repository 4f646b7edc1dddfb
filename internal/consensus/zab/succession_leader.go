// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"encoding/binary"
	"slices"
	"time"

	"paddock/internal/consensus/fixedlist"
	"paddock/internal/consensus/quorum"
	"paddock/internal/data/lineage"
	"paddock/proto"
)

// This file has a leader's part in starting a successor. Comments name the rows of the table on the type succession.

// delaysEpoch reports whether this elected leader must still wait for the votes of listed servers, one of which may
// have a successor's card (row "listen at startup").
func (s *succession) delaysEpoch() bool {
	p, check := s.p, s.p.descent.check
	isAwaited := func(m quorum.Member) bool { return m.ID != p.sid && !p.remote(m.ID).voted && check.MaySurvive(m.ID) }
	s.listens = check != nil && p.now < s.listeningEnds() && slices.ContainsFunc(p.committedConfig.Members, isAwaited)
	return s.listens
}

func (s *succession) listeningEnds() time.Duration {
	return s.p.started + min(startupWait, s.p.opt.sync()/2)
}

// beginHistory makes this leader's epoch the first of a new lineage, if an operator has requested a recovery (row
// "start the successor"), or if an edited list continues without a majority of the last served voters.
func (l *leader) beginHistory() {
	p, check := l.p, l.p.descent.check
	if check == nil {
		return
	}
	own := check.Card()
	switch {
	case own.Recovering():
		p.logLine(true, "recovering: starting a new lineage (cluster ID) from the survivors' newest data", "zxid", p.last)
		l.naming.Begin(own.Successor(lineage.Recovered, own.Recovery(), l.newEpoch))
	case (own.Settled || own.Origin.Unserved) && l.edit.support != fixedlist.Majority:
		l.naming.Begin(l.minority(own))
	}
}

// minority returns the lineage of voters that continue without a majority of the last ones. Even if they have all that
// was committed, the other half may edit its lists too. Under one ID, one half would later truncate the other's writes.
func (l *leader) minority(own lineage.Card) lineage.Lineage {
	p := l.p
	voters := p.committedConfig.Voters()
	members := &lineage.Succession{Members: voters, Replaces: own.Replaced()}
	next := own.Successor(lineage.Minority, members, l.newEpoch)
	if l.edit.support == fixedlist.Overlap {
		next.Origin.Covers = p.currentEpoch
		p.logLine(false, "the configured voters are not a majority of the previous voters, "+
			"but have all committed writes. Continuing under a new lineage (cluster ID)", "voters", voters)
		return next
	}
	if p.list.view().LacksRecord() {
		p.logLine(true, "this server has no lineage file, so it cannot tell whether its server list was edited, "+
			"and continues under a new lineage (cluster ID). To move a server, copy its whole directory, "+
			"including hidden files", "voters", voters)
		return next
	}
	p.logLine(true, "split brain risk: the configured voters are starting a new lineage (cluster ID) without a majority "+
		"of the previous voters, which may return as a second ensemble. If the missing voters are permanently lost, "+
		`stop the running servers and see "paddock server recover --help"`, "voters", voters)
	return next
}

// endsSessions reports whether all sessions in this server's tree are from before a recovery (row "close old
// sessions").
//
// The successor's first leader ends those sessions before any other write. If that leader fails meanwhile,
// the next one finds nothing but ends of sessions since the recovery, and continues with them.
func (s *succession) endsSessions() bool {
	p, check := s.p, s.p.descent.check
	if check == nil || check.Lineage().Origin.Kind != lineage.Recovered {
		return false
	}
	began := check.Lineage().Origin.Zxid
	for _, e := range slices.Backward(p.window.entries) {
		if e.Zxid <= began {
			return true
		}
		if !endsSession(e) {
			return false
		}
		if e.Zxid == began+1 {
			return true
		}
	}
	return p.last <= began
}

func endsSession(e Entry) bool {
	const typeAt = lineage.HeaderBytes - 4
	if len(e.Data) < lineage.HeaderBytes {
		return false
	}
	return proto.OpCode(binary.BigEndian.Uint32(e.Data[typeAt:])) == proto.OpCloseSession
}
