// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"fmt"
	"maps"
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
// other changes by the time that they run. One that selects more than the user did has -i, so it asks first.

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

// Only returns the command that reverts only the given sessions of the plan.
func (p *Plan) Only(sessions []Session) string {
	return command(p.target.selection(sessions).args(), p.opt.Flags)
}

// remedy says how to revert a path that the plan leaves, or is "" if it takes a decision by the user.
func (p *Plan) remedy(j *job) string {
	restore := func(before proto.Zxid, more ...string) string {
		args := []string{"restore", "--path", j.path, "--at", past.AtZxid(before).Before().String()}
		return command(append(args, more...), p.opt.Flags)
	}
	if p.opt.NoFlags && j.left != Exposed && j.left != Ephemeral {
		return ""
	}
	switch j.left {
	case ExistsAgain:
		return "to overwrite it: " + restore(j.deleted.ended, "--keep-new")
	case Replaced:
		return "undo again with --values --acls"
	case Exposed:
		return fmt.Sprintf("close the ACL of %s, and undo again", j.toClose.Path)
	case Expiring: // undo takes the deleteall for a later change, and so leaves it again
		return "stop its clients, delete it with deleteall, and run: " + restore(p.firstDeletionBelow(j))
	case Ephemeral:
		return "stop its owner, and undo again"
	case Denied:
		return "undo again with a login that may"
	case Moved:
		if root := p.target.moves.scope[j.creator]; root != "" {
			s := p.target.selection([]Session{{ID: proto.SessionID(j.creator)}})
			s.root = root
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

// NeedsAgain reports whether the remedy for a left path ends with Options.Again.
func (p *Plan) NeedsAgain() bool {
	return slices.ContainsFunc(p.jobs, func(j *job) bool {
		return j.left == Replaced || j.left == Exposed || j.left == Ephemeral || j.left == Denied
	})
}

// Later returns the sessions that made the later changes of the paths that the plan leaves. Where those cancel out,
// as after an undo that was taken back, it also returns the command that includes their sessions. That command never
// adds a session that has owned an ephemeral znode.
func (p *Plan) Later() (sessions []Session, including string) {
	t := p.target
	ofLeft, blocked := tallies{}, map[string]bool{}
	for key, n := range t.later.changes {
		if t.recordAt(key.path) == nil || p.jobOf(key.path).left == "" {
			continue
		}
		ofLeft[key] = n
		_, isOwner := t.owners[key.session]
		blocked[key.path] = blocked[key.path] || isOwner || !t.later.cancelOut(key.path, p.jobOf(key.path).known)
	}
	sessions = ofLeft.sessions(t.chroot)
	maps.DeleteFunc(ofLeft, func(key sessionPath, _ *tally) bool { return blocked[key.path] })
	if len(ofLeft) == 0 {
		return sessions, ""
	}
	s := t.selection(t.sessions)
	for key, n := range ofLeft {
		s.sessions, s.until = append(s.sessions, proto.SessionID(key.session)), max(s.until, n.last.zxid)
	}
	return sessions, command(append(s.args(), "-i"), p.opt.Flags)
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
