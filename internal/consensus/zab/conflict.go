// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"fmt"
	"slices"
	"strings"

	"paddock/internal/consensus/descent"
	"paddock/internal/data/lineage"
	"paddock/proto"
)

// reportConflict logs a new conflict with another history. It records in s why this server stays out of its
// ensemble, if it does, and what ends that.
func (d *descentCheck) reportConflict(s *LineageStatus) {
	if d.check.IsFenced() {
		d.report(s, d.check.Replacement(d.p.opt.ContainerConfig != ""), staysOutText, true)
		return
	}
	if conflict, waits := d.check.FailbackWait(); waits && d.p.role == proto.Looking {
		d.report(s, conflict, staysOutText, true)
		return
	}
	sid, staysOut, found := d.opponent()
	if !found {
		sid, found = d.unverifiedVoter()
	}
	if !found {
		return
	}
	if d.check.IsUnverified(sid) {
		d.reportUnverified(s, sid, staysOut)
		return
	}
	text := fmt.Sprintf("server %d has a different lineage (cluster ID), so this server does not vote for it", sid)
	switch {
	case staysOut:
		text = staysOutText
	case d.check.IsFencedPeer(sid):
		text = fmt.Sprintf("this server does not vote for server %d", sid)
	}
	d.report(s, d.check.Conflict(sid, staysOut), text, staysOut)
}

// unverifiedVoter returns a voter for which descent.Check.IsUnverified holds, while this server looks for a leader.
func (d *descentCheck) unverifiedVoter() (sid int64, found bool) {
	if d.p.role != proto.Looking {
		return 0, false
	}
	for _, id := range d.p.election.voters {
		if d.check.IsUnverified(id) {
			return id, true
		}
	}
	return 0, false
}

func (d *descentCheck) reportUnverified(s *LineageStatus, sid int64, staysOut bool) {
	conflict := d.check.UnverifiedConflict(sid, staysOut)
	s.Unverified = conflict.Text + ". " + d.p.advice(strings.Join(conflict.Steps, " "))
	text := fmt.Sprintf("this server does not vote for server %d", sid)
	if staysOut {
		text = "this server stays out of its ensemble"
	}
	d.report(s, conflict, text, staysOut)
}

const staysOutText = "this server stays out of its ensemble, which has a different lineage (cluster ID mismatch)"

func (d *descentCheck) report(s *LineageStatus, c descent.Conflict, text string, staysOut bool) {
	if c.Key != d.logged {
		d.logged = c.Key
		d.p.logLine(true, text+": "+c.Text+". Nothing was changed")
	}
	if !staysOut {
		return
	}
	remedy := d.p.advice(strings.Join(c.Steps, " "))
	if remedy != d.p.lineageStatus.Remedy { // the servers that stay out give the remedy, and only once
		for _, step := range c.Steps {
			d.p.logLine(true, d.p.advice(step))
		}
	}
	s.Outside = c.Text
	s.Remedy = remedy
}

// advice returns text with commands that work where this server runs.
func (p *Peer) advice(text string) string {
	if p.opt.ContainerConfig != "" {
		return lineage.ForContainer(text, p.opt.ContainerConfig)
	}
	return text
}

// opponent returns a voter with another history, while this server looks for a leader. staysOut says
// that such a voter leads, or that there is no quorum without such voters. Beside a leader with other voters,
// the rest of this server's list gets syncLimit to elect a leader of its own.
func (d *descentCheck) opponent() (sid int64, staysOut, found bool) {
	p := d.p
	if p.role != proto.Looking {
		return 0, false, false
	}
	opponents := slices.DeleteFunc(slices.Clone(p.election.voters), func(id int64) bool { return !d.check.Opposes(id) })
	if len(opponents) == 0 {
		return 0, false, false
	}
	quorumWithout := p.committedConfig.Quorum(func(id int64) bool { return !slices.Contains(opponents, id) })
	for _, id := range opponents {
		if p.election.foreignLeaders[id] {
			// The remedy would have the operator empty a voter of a majority that is just returning.
			mayElectOwn := quorumWithout && p.list.hasOtherVoters(id) && p.list.listened() < p.opt.sync()
			return id, !mayElectOwn, true
		}
	}
	return opponents[0], !quorumWithout, true
}
