// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"slices"

	"paddock/internal/consensus/fixedlist"
)

// delaysEpoch reports whether this elected leader, which has a quorum of its own list, must wait.
func (f *fixedList) delaysEpoch() bool {
	if !f.applies() {
		return false
	}
	p := f.p
	view := f.view()
	why := view.Objection(p.position()) // tick then ends the role
	if why == "" {
		why = view.Delay(f.waited(), p.lead.reached(hasInfo))
	}
	if why != f.waits {
		f.reportAt = p.now
	}
	f.waitFor(why)
	return why != ""
}

// waited returns how long this elected leader has waited.
func (f *fixedList) waited() fixedlist.Waited {
	return fixedlist.Waited{Listened: f.listened(), Elected: f.p.now - f.p.lead.began}
}

// An edit is what a leader knows of the former voters when it fixes its epoch. The zero value asks for nothing.
type edit struct {
	former  fixedlist.Former
	support fixedlist.Support // of the servers that had joined then
}

// beginEdit is called when this leader fixes its epoch.
func (l *leader) beginEdit() {
	if !l.p.list.applies() {
		l.edit.support = fixedlist.Majority
		return
	}
	view, joined := l.p.list.view(), l.reached(hasInfo)
	l.edit.former = view.Former()
	l.edit.support = l.edit.former.Support(joined)
	if view.IsOnlyWitness(joined) {
		// Under the ensemble's ID, this epoch would win a later election, and truncate the writes that it lacks.
		l.edit.support = fixedlist.Forced
	}
}

// keepsSupport reports whether the former voters that have reached a stage still give the support with which this
// leader began. A voter that has only joined has promised nothing, and may continue with the old list.
func (l *leader) keepsSupport(stage learnerStage) bool {
	return l.edit.former.Support(l.reached(stage)) >= l.edit.support
}

// reached returns a test for this leader, and for the learners that have reached a stage and are not ahead of it.
func (l *leader) reached(stage learnerStage) func(sid int64) bool {
	return func(sid int64) bool {
		follows := func(link *learnerLink) bool { return link.sid == sid && link.stage >= stage && !link.ahead }
		return sid == l.p.sid || slices.ContainsFunc(l.learners, follows)
	}
}

// whileElected makes a leader that has not fixed its epoch resign, or check again whether it may begin.
func (f *fixedList) whileElected() {
	p := f.p
	view := f.view()
	why := view.Objection(p.position())
	switch {
	case why != "":
		p.look(why)
	case f.waits == "": // delaysEpoch has not held this leader back
	case view.MustResign(f.waited(), p.lead.reached(hasInfo)):
		p.look("stepping down so that another server can be elected: " +
			"a previous voter does not have this server in its server list")
	default:
		p.lead.checkInfos()
	}
}

// whileSynchronizing makes a leader resign that has lost the support with which it fixed its epoch.
func (f *fixedList) whileSynchronizing() {
	if !f.p.lead.keepsSupport(hasInfo) {
		f.p.look("cannot finish changing the server list: " +
			"a voter from the old list has disconnected, or has newer data")
	}
}

// maxTransfers is more than one, because another voter that the edited list lacks can win the election before the vote
// of the preferred leader reaches it. The limit keeps a transfer that always fails from causing repeated outages.
const maxTransfers = 3

// transferLeadership passes the lead to a server that all lists name: see fixedlist.View.PreferredLeaders.
func (f *fixedList) transferLeadership() {
	l := f.p.lead
	canTransfer := l != nil && l.serving() && !l.transferring
	if !canTransfer || f.transfers >= maxTransfers {
		return
	}
	began := l.handOverTo(f.view().PreferredLeaders())
	if began {
		f.transfers++
	}
}

// resetTransfers allows new transfers once this server follows a leader that all lists name.
func (f *fixedList) resetTransfers() {
	if f.transfers == 0 || f.p.learn == nil {
		return
	}
	preferred := f.view().PreferredLeaders()
	if preferred == nil || slices.Contains(preferred, f.p.learn.leader) {
		f.transfers = 0
	}
}
