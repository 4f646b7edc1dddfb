// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"paddock/internal/data/tree"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/sys/display"
	"paddock/proto"
)

// This file has the commands that a plan advises. They name sessions and zxids, because a user or an age can select
// other changes by the time that they run. One that may change more than the user chose has -i, so it asks first.

// A selection is what a command reverts.
type selection struct {
	root         string
	kinds        Kinds
	sessions     []proto.SessionID
	since, until proto.Zxid
}

// sessionsPerFlag keeps an argument below Linux's limit of 128 kB.
const sessionsPerFlag = 5000

func (s selection) args() []string {
	args := []string{"undo", s.root}
	if s.kinds.Values {
		args = append(args, "--values")
	}
	if s.kinds.ACLs {
		args = append(args, "--acls")
	}
	if s.kinds.Creates {
		args = append(args, "--creates")
	}
	var ids []string
	for _, id := range slices.Compact(slices.Sorted(slices.Values(s.sessions))) {
		ids = append(ids, id.String())
	}
	for some := range slices.Chunk(ids, sessionsPerFlag) {
		args = append(args, "--session", strings.Join(some, ","))
	}
	return append(args, "--since", s.since.String(), "--until", s.until.String())
}

// command returns a command line. flags are quoted already.
func command(args []string, flags string) string {
	line := "paddock"
	for _, arg := range args {
		line += " " + display.ShellQuote(arg)
	}
	return strings.TrimSpace(line + " " + flags)
}

func (t *Target) selection(sessions []Session) selection {
	s := selection{root: t.root, kinds: t.kinds, since: t.since, until: t.until}
	for _, session := range sessions {
		s.sessions = append(s.sessions, session.ID)
	}
	return s
}

// Only returns the command that reverts only the given sessions of the plan, with any more flags.
func (p *Plan) Only(sessions []Session, flags ...string) string {
	return command(append(p.target.selection(sessions).args(), flags...), p.opt.Flags)
}

// remedy says how to revert a path that the plan leaves, or is "" if it takes a decision by the user.
func (p *Plan) remedy(j *job) string {
	restore := func(before proto.Zxid, more ...string) string {
		args := []string{"restore", "--path", j.path, "--at", past.AtZxid(before).Before().String(), "-i"}
		return command(append(args, more...), p.opt.Flags)
	}
	if p.opt.NoFlags && j.left != Exposed && j.left != Ephemeral {
		return ""
	}
	switch j.left {
	case ExistsAgain:
		return "to overwrite it and the descendants that it last had: " + restore(j.deleted.ended, "--keep-new")
	case Replaced:
		return "undo again with --values --acls"
	case Exposed:
		return fmt.Sprintf("close the ACL of %s, and undo again", j.toClose.Path)
	case Expiring: // undo takes the deleteall for a later change, and so leaves it again
		const steps = "stop its clients, delete it with deleteall, which loses their new znodes, and "
		if first := p.firstDeletionBelow(j); first > j.lastByOther {
			return steps + "run: " + restore(first)
		}
		// Others wrote between the deletions, so no single point has all that undo restores.
		return steps + "use paddock restore --path with a point from paddock history"
	case Ephemeral:
		return "stop its owner, and undo again"
	case Denied:
		return "undo again with a login that may"
	case Moved:
		if m, ok := p.target.moves.by[j.creator]; ok {
			s := p.target.selection([]Session{{ID: proto.SessionID(j.creator)}})
			s.root, s.until = m.root, max(s.until, m.until)
			return "to revert the move: " + command(append(s.args(), "-i"), p.opt.Flags)
		}
	}
	return ""
}

// firstDeletionBelow returns the first selected deletion of j's znode or a descendant of it.
func (p *Plan) firstDeletionBelow(j *job) proto.Zxid {
	first := j.deleted.ended
	for _, below := range p.jobs[p.indexOf(subtree.Join(j.path, "")):] {
		if !tree.Contains(j.path, below.path) {
			break
		}
		if z := below.deleted; z != nil && z.ended > j.deleted.czxid {
			first = min(first, z.ended)
		}
	}
	return first
}

// Again returns the command for the remedies that say "undo again", or "" if there are none.
func (p *Plan) Again() string {
	leaves := func(reasons ...Reason) bool {
		return slices.ContainsFunc(p.jobs, func(j *job) bool { return slices.Contains(reasons, j.left) })
	}
	switch {
	case p.target.rollback:
		return ""
	case leaves(Replaced):
		return p.opt.Again + " --values --acls"
	case leaves(Exposed, Ephemeral, Denied):
		return p.opt.Again
	}
	return ""
}

// Later returns the sessions that made the later changes of the paths that the plan leaves.
func (p *Plan) Later() []Session { return p.laterOfLeft().sessions(p.target.chroot) }

func (p *Plan) laterOfLeft() tallies {
	changes := tallies{}
	for key, n := range p.target.later.changes {
		if p.target.recordAt(key.path) != nil && p.jobOf(key.path).left != "" {
			changes[key] = n
		}
	}
	return changes
}

// WithLater returns the command that also reverts the sessions whose later changes of a left path cancel out, as after
// an undo that was taken back. It adds none that has owned an ephemeral znode, and is "" if it would add nothing.
func (p *Plan) WithLater() string {
	t, changes := p.target, p.laterOfLeft()
	byApplication := map[string]bool{}
	for key := range changes {
		if _, isOwner := t.owners[key.session]; isOwner {
			byApplication[key.path] = true
		}
	}
	s := t.selection(t.sessions)
	for key, n := range changes {
		if !byApplication[key.path] && t.later.cancelOut(key.path, p.jobOf(key.path).known) {
			s.sessions, s.until = append(s.sessions, proto.SessionID(key.session)), max(s.until, n.last.zxid)
		}
	}
	if len(s.sessions) == len(t.sessions) {
		return ""
	}
	return command(append(s.args(), "-i"), p.opt.Flags)
}

// TakeBack returns the command that reverts what Apply has written, or "" if it has at most raised versions.
// flags are like Options.Flags, but name files that have those writes.
func (p *Plan) TakeBack(flags string) string {
	if n := p.Summary(); p.applied.until == 0 || n.Total() == n.Raised {
		return ""
	}
	s := p.applied
	s.root, s.kinds = p.target.root, Kinds{Values: true, ACLs: true, Creates: true}
	for _, w := range p.Writes { // it may have created the parents of its root
		for w.Create && !tree.Contains(s.root, w.Path) {
			s.root = path.Dir(s.root)
		}
	}
	return command(s.args(), flags)
}
