// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"paddock/internal/data/change"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/znodes/value"
	"paddock/zk"
)

// ErrChangedAgain means that a plan has nothing to write, because all its values were changed once more.
var ErrChangedAgain = errors.New("a later change has replaced the value")

// An edit is the last run of selected changes of one path's value. Any other change of the value
// ends the run: to go back beyond it would also take back what the query has left out.
// A deletion and a new znode at the same path belong to the run, since some tools save in that way.
type edit struct {
	before, after []byte
	acls          [][]zk.ACL // that have guarded the value before
	ended         bool
	newACL        bool // after was written under another ACL than before, so a merge with it could reveal a secret
}

// edits has the edit of each path.
type edits map[string]*edit

// note takes a change of z, and reports whether the change is part of an edit.
func (all edits) note(c past.Change, z *znode, selected bool) bool {
	e := all[c.Path]
	running := e != nil && !e.ended
	switch {
	case c.Op == change.SetACL:
		return false
	case !selected && c.Op == change.Delete:
		delete(all, c.Path)
		return false
	case !selected:
		if running {
			e.ended = true
		}
		return false
	case running:
	case z == nil || z.czxid == c.Zxid: // no client has seen an earlier value
		return false
	default:
		e = &edit{before: z.data, after: z.data, acls: [][]zk.ACL{z.acl}}
		all[c.Path] = e
	}
	if c.Op != change.Delete {
		e.after = bytes.Clone(c.Data)
		e.newACL = z == nil || !slices.Equal(z.acl, e.acls[0])
	} else if z != nil {
		e.acls = append(e.acls, z.acl)
	}
	return true
}

func (all edits) interrupt() {
	for _, e := range all {
		e.ended = true
	}
}

// withEdits returns the target of a finished search: the deleted znodes, and the edited ones that still exist.
func (s *search) withEdits() (*Target, error) {
	znodes := maps.Clone(s.found)
	for at := range s.edits {
		if alive := s.znodes[at]; alive != nil && znodes[at] == nil {
			znodes[at] = alive
		}
	}
	t, err := s.newTarget(znodes)
	if err != nil {
		return nil, err
	}
	for at, e := range s.edits {
		if w := t.znodes[at]; w != nil && !w.parentOnly {
			w.data, w.edit, w.valueOnly = e.before, e, s.found[at] == nil
		}
	}
	s.addACLEdits(t)
	return t, t.memory.Err()
}

// takesBack reports whether the plan replaces the value of an existing znode. It leaves a value
// that the edit has not written, or it would silently take back somebody's later change.
func (j *job) takesBack() bool {
	return j.edit != nil && value.Same(j.have.Data, j.edit.after) && !value.Same(j.have.Data, j.data)
}

// compareValue decides on a job that is wanted only for its edit.
func (p *Plan) compareValue(j *job) {
	switch {
	case j.takesBack():
		j.Replace(true, false)
	case value.Same(j.have.Data, j.data):
	case p.opt.Merge && !j.edit.newACL:
		p.mergeValue(j)
	default:
		p.warn(warnChangedAgain, j.path)
	}
}

// mergeValue takes the edit out of a value that was changed again.
func (p *Plan) mergeValue(j *job) {
	merged, ok := value.TakeBack(j.path, j.edit.before, j.edit.after, j.have.Data)
	switch {
	case !ok:
		p.warn(warnChangedAgain, j.path)
	case !value.Same(merged, j.have.Data):
		j.Data = merged
		j.Replace(true, false)
		p.warn(warnMerged, j.path)
	}
}

// checkEdits fails a plan that would succeed without taking back any of its edits.
func (p *Plan) checkEdits() error {
	paths, err := p.warnings[warnChangedAgain], ErrChangedAgain
	if len(paths) == 0 {
		paths, err = p.warnings[warnACLChanged], errors.New("a later change has replaced the ACL")
	}
	if len(paths) == 0 || p.Summary().Total() > 0 {
		return nil
	}
	return fmt.Errorf("%s: %w, so nothing was written%s", paths[0], err,
		p.advise(" (paddock history lists the changes; to revert the later change too, omit --until and --session, "+
			"or use paddock restore --path)", ""))
}

// Replaced returns the present and the planned value of a znode whose value the plan replaces.
func (p *Plan) Replaced(path string) (present, planned []byte) {
	j := p.jobAt(path)
	if j == nil {
		return nil, nil
	}
	return j.have.Data, j.Data
}

func (p *Plan) jobAt(path string) *job {
	i, found := slices.BinarySearchFunc(p.jobs, path, func(j *job, path string) int { return cmp.Compare(j.path, path) })
	if !found {
		return nil
	}
	return p.jobs[i]
}
