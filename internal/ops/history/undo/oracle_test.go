// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"maps"
	"path"
	"slices"
	"strings"

	"paddock/proto"
)

// The oracle applies the table of docs/recovery/history.md to what a model has done. It reads no files, and shares no
// code with the package: it looks at the whole list of a path's events, where the package sums them up one by one.

type lifetime int

const (
	persistentZnode lifetime = iota
	containerZnode
	ephemeralZnode
)

// A state is a znode between two events.
type state struct {
	id      int // of the create
	life    lifetime
	parts   [2]string // by aspect; an ACL has its name in modelACLs
	written int       // the event that wrote the value
	parent  int       // its id
}

const (
	valueAspect = iota
	aclAspect
)

func (s *state) public() bool { return strings.HasPrefix(s.parts[aclAspect], "public") }

// An event is a change of one path.
type event struct {
	n             int
	path          string
	before, after *state          // nil for a create and a delete
	aspect        int             // of an edit
	by            string          // "chosen", "other" or "server"
	session       proto.SessionID // of a client
	unseen        int             // the number of the stretch of history that the files lack, or 0
	closedAbove   []string
}

func (e event) creates() bool { return e.before == nil }
func (e event) deletes() bool { return e.after == nil }
func (e event) edits() bool   { return !e.creates() && !e.deletes() }

func (e event) id() int {
	if e.creates() {
		return e.after.id
	}
	return e.before.id
}

type oracle struct {
	kinds  Kinds
	listed func(string) bool
	events []event
	now    map[string]*state

	firstRead  int // the number of the first event in the range, or after its gap
	afterRange int // the number of the first event after the range

	tree    map[string]*state   // afterwards
	left    map[string]bool     // the report
	guards  map[string][]string // for each written value, the znodes that kept it from the public
	stories map[string]*story
}

// A story is the events of one path that count.
type story struct {
	events []event
	fresh  map[int]bool // the znodes that selected creates have made
}

// seen replaces each stretch that the files lack by what its two ends show.
func seen(events []event) (list []event) {
	for len(events) > 0 {
		first, n := events[0], 1
		for first.unseen != 0 && n < len(events) && events[n].unseen == first.unseen {
			n++
		}
		stretch, from, to := events[:n], first.before, events[n-1].after
		events = events[n:]
		switch {
		case first.unseen == 0 && first.edits() && from.parts == to.parts: // the same bytes
		case first.unseen == 0, from != nil && to != nil && from.id == to.id:
			list = append(list, stretch...)
		default:
			if from != nil {
				list = append(list, event{n: first.n, before: from, by: "other", unseen: first.unseen})
			}
			if to != nil {
				list = append(list, event{n: first.n, after: to, by: "other", unseen: first.unseen})
			}
		}
	}
	return list
}

func (o *oracle) storyOf(at string) *story {
	s := &story{fresh: map[int]bool{}}
	visitor := -1 // the index of the create of a znode that may go away by itself
	for _, e := range seen(slices.DeleteFunc(slices.Clone(o.events), func(e event) bool { return e.path != at })) {
		if e.creates() && e.after.life == ephemeralZnode {
			e.by = "other"
		}
		if e.deletes() && e.before.life == ephemeralZnode && e.by != "server" {
			e.by = "other"
			if visitor < 0 || e.unseen != 0 {
				e.by = "server"
			}
		}
		switch recreates := s.endsDeleted(len(s.events)); {
		case e.creates() && recreates && e.after.life != persistentZnode:
			visitor = len(s.events)
		case e.creates() && !recreates:
			s.fresh[e.id()] = o.kinds.Creates && e.by == "chosen"
		case e.deletes() && e.by == "server" && visitor >= 0:
			s.events, visitor = s.events[:visitor], -1
			continue
		case e.deletes():
			visitor = -1
		}
		s.events = append(s.events, e)
	}
	return s
}

func (s *story) isDeletion(e event) bool { return e.deletes() && e.by == "chosen" && !s.fresh[e.id()] }

// endsDeleted reports whether the first n events end with a selected deletion.
func (s *story) endsDeleted(n int) bool { return n > 0 && s.isDeletion(s.events[n-1]) }

func (o *oracle) requested(aspect int) bool { return []bool{o.kinds.Values, o.kinds.ACLs}[aspect] }

func (o *oracle) isEdit(e event) bool { return e.edits() && e.by == "chosen" && o.requested(e.aspect) }

// lastIndex returns -1 if no event matches.
func (s *story) lastIndex(match func(int, event) bool) int {
	for i, e := range slices.Backward(s.events) {
		if match(i, e) {
			return i
		}
	}
	return -1
}

// A run is the last series of selected changes of one aspect.
type run struct {
	first, start *event // the first selected change of all, and that of the run; nil without any
	later        *event // the first change after the run
	edited       bool
}

func (o *oracle) lastRun(s *story, aspect int) (r run) {
	selected := func(_ int, e event) bool {
		return s.isDeletion(e) || o.isEdit(e) && e.aspect == aspect && !s.fresh[e.id()]
	}
	differs := func(i int) bool { return s.events[i].after.parts[aspect] != s.events[i-1].before.parts[aspect] }
	foreign := func(i int, e event) bool {
		switch {
		case e.edits():
			return e.aspect == aspect && e.by != "chosen"
		case e.deletes():
			return e.by == "other"
		}
		return !s.endsDeleted(i) || e.unseen != 0 || e.by != "chosen" && differs(i)
	}
	last := s.lastIndex(selected)
	boundary := s.lastIndex(func(i int, e event) bool { return i < last && foreign(i, e) })
	for i := range s.events {
		e := &s.events[i]
		if selected(i, *e) && r.first == nil {
			r.first = e
		}
		if selected(i, *e) && r.start == nil && i > boundary {
			r.start = e
		}
		if last >= 0 && i > last && r.later == nil && foreign(i, *e) {
			r.later = e
		}
		replaces := e.creates() && e.by == "chosen" && s.endsDeleted(i) && differs(i)
		r.edited = r.edited || replaces || selected(i, *e) && e.edits()
	}
	return r
}

// decide fills tree, left and guards.
func (o *oracle) decide(paths []string) {
	o.tree, o.left, o.guards = maps.Clone(o.now), map[string]bool{}, map[string][]string{}
	o.stories = map[string]*story{}
	for _, at := range paths {
		o.stories[at] = o.storyOf(at)
	}
	spare := map[string]bool{} // in tree only in case a child needs them
	var doomed, waiting []string
	for _, at := range paths { // parents first
		s := o.stories[at]
		last := s.lastIndex(func(_ int, e event) bool {
			return s.isDeletion(e) || o.isEdit(e) || e.creates() && s.fresh[e.id()]
		})
		switch {
		case last >= 0 && s.fresh[s.events[last].id()]:
			if o.created(at, s.events[last].id()) {
				doomed = append(doomed, at)
			}
			if o.now[at] == nil {
				spare[at] = true
				o.recreate(at, o.asParent(at), false)
			}
		case o.now[at] == nil:
			spare[at] = !o.missing(at)
			if !spare[at] && o.tree[at] == nil {
				waiting = append(waiting, at)
			}
		default:
			o.existing(at)
		}
	}
	stayDeleted := slices.DeleteFunc(slices.Clone(paths), func(at string) bool {
		if !o.left[at] || o.lastDeletion(at) == nil {
			return true
		}
		needs := func(below string) bool {
			return strings.HasPrefix(below, at+"/") && o.now[below] == nil && o.tree[below] != nil && !spare[below]
		}
		exists := o.tree[at] != nil && !slices.Contains(doomed, at) && (!spare[at] || slices.ContainsFunc(paths, needs))
		return exists && o.tree[at].parts[valueAspect] == o.lastDeletion(at).before.parts[valueAspect]
	})
	doomed = slices.DeleteFunc(doomed, func(at string) bool { // the only copy of a moved value stays
		data := o.now[at].parts[valueAspect]
		had := func(old string) bool { return o.lastDeletion(old).before.parts[valueAspect] == data }
		moved := data != "" && slices.ContainsFunc(stayDeleted, had) || o.isCutOff(o.now[at].id)
		o.left[at] = o.left[at] || moved
		return moved
	})
	for _, at := range slices.Backward(paths) {
		isChild := func(other string) bool { return path.Dir(other) == at && o.tree[other] != nil }
		hasChild := slices.ContainsFunc(paths, isChild)
		awaits := slices.ContainsFunc(waiting, func(below string) bool { return strings.HasPrefix(below, at+"/") })
		switch {
		case !hasChild && (spare[at] || slices.Contains(doomed, at) && !awaits):
			delete(o.tree, at)
			delete(o.guards, at)
		case slices.Contains(doomed, at):
			o.left[at] = true
		}
	}
}

// isCutOff reports whether the session that created a znode deleted one after the range that was not only its own,
// and whose value is not back at the end of the files.
func (o *oracle) isCutOff(id int) bool {
	creator := o.events[id-1].session
	last := map[string]*state{}
	for _, e := range o.events {
		if e.unseen != afterTheFiles {
			last[e.path] = e.after
		}
	}
	return slices.ContainsFunc(o.events[o.afterRange:], func(e event) bool {
		if !e.deletes() || e.session != creator || e.unseen != 0 || e.before.life == ephemeralZnode {
			return false
		}
		if z := last[e.path]; z != nil && z.parts[valueAspect] == e.before.parts[valueAspect] {
			return false
		}
		return slices.ContainsFunc(o.events[:e.n], func(earlier event) bool {
			return earlier.id() == e.id() && (earlier.session != creator || earlier.n < o.firstRead)
		})
	})
}

// created reports whether a znode that the selected changes have created is free to go, but for its children.
func (o *oracle) created(at string, id int) bool {
	s := o.stories[at]
	birth := s.lastIndex(func(_ int, e event) bool { return e.creates() && e.id() == id })
	changed := s.lastIndex(func(_ int, e event) bool { return !o.isEdit(e) }) > birth
	// Its deletion in a gap may have been the first half of a save.
	changed = changed || slices.ContainsFunc(s.events[:birth], func(e event) bool {
		return e.deletes() && e.unseen != 0 && !slices.ContainsFunc(s.events, func(again event) bool {
			return again.creates() && again.unseen == e.unseen
		})
	})
	earlier := o.lastRun(s, valueAspect).first != nil || o.lastRun(s, aclAspect).first != nil
	o.left[at] = earlier || o.now[at] != nil && changed
	return o.now[at] != nil && !changed
}

func (o *oracle) lastDeletion(at string) *event {
	s := o.stories[at]
	if i := s.lastIndex(func(_ int, e event) bool { return s.isDeletion(e) }); i >= 0 {
		return &s.events[i]
	}
	return nil
}

func (o *oracle) onlyACLs() bool { return o.kinds == Kinds{ACLs: true} }

// asParent returns the end of the newest znode at a path that was the ancestor of a deleted one, as the files show it.
func (o *oracle) asParent(at string) (end *event) {
	id := 0
	for other := range o.stories {
		deletion := o.lastDeletion(other)
		if deletion == nil || !strings.HasPrefix(other, at+"/") {
			continue
		}
		above := deletion.before
		for ; other != at; other = path.Dir(other) {
			i := slices.IndexFunc(o.events, func(e event) bool { return e.id() == above.parent })
			above = o.events[i].after
		}
		id = max(id, above.id)
	}
	death := slices.IndexFunc(o.events, func(e event) bool { return e.deletes() && e.id() == id })
	if death < 0 {
		return nil
	}
	end = &o.events[death]
	if end.unseen == 0 {
		return end
	}
	first := slices.IndexFunc(o.events, func(e event) bool { return e.path == at && e.unseen == end.unseen })
	return &o.events[first]
}

// missing reports whether the table recreates a path for its own sake.
func (o *oracle) missing(at string) bool {
	s, deletion := o.stories[at], o.lastDeletion(at)
	runs := []run{o.lastRun(s, valueAspect), o.lastRun(s, aclAspect)}
	selected := deletion != nil && !o.onlyACLs() || o.kinds.Values && runs[0].edited || o.kinds.ACLs && runs[1].edited
	wanted := selected && !o.onlyACLs() && s.endsDeleted(len(s.events))
	if deletion == nil {
		deletion = o.asParent(at)
	}
	complete := !o.onlyACLs() && o.recreate(at, deletion, true)
	switch {
	case wanted:
		o.left[at] = !complete
		for aspect, r := range runs {
			o.left[at] = o.left[at] || r.first != r.start && r.first.before.parts[aspect] != o.tree[at].parts[aspect]
		}
	case selected:
		o.left[at] = s.events[len(s.events)-1].by != "server"
	}
	return wanted
}

// recreate puts a path into the tree as it was before an event, and reports whether it got all that was requested.
func (o *oracle) recreate(at string, end *event, withEdits bool) bool {
	parent := o.tree[path.Dir(at)]
	if end == nil || at != modelRoot && (parent == nil || parent.life == ephemeralZnode) {
		return false
	}
	from := []*event{end, end}
	for aspect := range from {
		if r := o.lastRun(o.stories[at], aspect); withEdits && o.requested(aspect) && r.start != nil {
			from[aspect] = r.start
		}
	}
	if o.publishes(end.before, from[aclAspect]) {
		return false
	}
	z := &state{life: end.before.life, parts: [2]string{"", from[aclAspect].before.parts[aclAspect]}}
	if from[valueAspect].before.life == persistentZnode {
		z.life = persistentZnode
	}
	o.tree[at] = z
	if o.write(at, from[valueAspect]) {
		return true
	}
	if !o.write(at, end) {
		delete(o.tree, at)
	}
	return false
}

func (o *oracle) existing(at string) {
	s, now, deletion := o.stories[at], o.now[at], o.lastDeletion(at)
	if deletion != nil && !o.onlyACLs() {
		wasPersistent := deletion.before.life == persistentZnode ||
			o.kinds.Values && o.lastRun(s, valueAspect).start.before.life == persistentZnode
		knownContainer := now.life == containerZnode && o.events[now.id-1].unseen != afterTheFiles
		if now.life == ephemeralZnode || knownContainer && wasPersistent {
			o.left[at] = true
			return
		}
	}
	if o.onlyACLs() && !o.lastRun(s, aclAspect).edited {
		return
	}
	next := s.lastIndex(func(_ int, e event) bool { return s.isDeletion(e) }) + 1
	replaced := deletion != nil && s.events[next].by == "chosen"
	o.tree[at] = new(*now)
	for _, aspect := range []int{aclAspect, valueAspect} {
		r := o.lastRun(s, aspect)
		if r.start == nil || aspect == valueAspect && o.onlyACLs() {
			continue
		}
		want, original := r.start.before.parts[aspect], r.first.before.parts[aspect]
		switch {
		case !o.requested(aspect) && !replaced:
			want = deletion.before.parts[aspect]
		case !o.requested(aspect), r.later != nil, now.parts[aspect] == want:
		case aspect == aclAspect && o.publishes(now, r.start):
			o.left[at] = true
		case aspect == aclAspect:
			o.tree[at].parts[aspect] = want
		case !o.write(at, r.start):
			o.left[at] = true
		}
		got := o.tree[at].parts[aspect]
		o.left[at] = o.left[at] || got != original && (got != want || r.first != r.start)
	}
}

// revertedClosing returns the first of the reverted changes that alone had closed guard at the time of e, or nil.
func (o *oracle) revertedClosing(guard string, e *event) *event {
	r := o.lastRun(o.stories[guard], aclAspect)
	if !o.kinds.ACLs || !r.edited || r.start.before.parts[aclAspect] != o.tree[guard].parts[aclAspect] {
		return nil
	}
	if r.start.n > e.n || r.later != nil && e.n >= r.later.n {
		return nil
	}
	return r.start
}

// publishes reports whether the ACL from before e would open the closed last, since it relied on a listed ancestor
// that is open now.
func (o *oracle) publishes(last *state, e *event) bool {
	return !last.public() && e.before.public() && slices.ContainsFunc(e.closedAbove, func(above string) bool {
		return o.listed(above) && o.tree[above].public() && o.revertedClosing(above, e) == nil
	})
}

// write gives a path the value that it had before e, unless that would make it public.
func (o *oracle) write(at string, e *event) bool {
	guards := slices.DeleteFunc(slices.Clone(e.closedAbove), func(above string) bool { return !o.listed(above) })
	if !e.before.public() {
		guards = append(guards, at)
	}
	if len(guards) > 0 && !o.tree[at].public() {
		guards = []string{at}
	}
	for _, guard := range guards {
		if !o.tree[guard].public() {
			continue
		}
		closing := o.revertedClosing(guard, e)
		if closing == nil || e != o.lastDeletion(at) && e.before.written > closing.n {
			return false
		}
	}
	o.tree[at].parts[valueAspect], o.guards[at] = e.before.parts[valueAspect], guards
	return true
}
