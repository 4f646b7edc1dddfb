// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"paddock/zk"
)

// This file says who may do what in a tree, and what no tool may make of that. It shares no code with the tools.
// aclcases_test.go draws the cases, and acltools_test.go plays them.

// A principal is a client without a login, or one with a single login.
type principal int

const (
	anyone principal = iota
	ann
	bob
	cat
	shared // a second login of some sessions, like a certificate of all clients; no drawn ACL names it
	superuser
)

var principalNames = [...]string{"anyone", "ann", "bob", "cat", "shared", "super"}

func (p principal) String() string { return principalNames[p] }

const (
	readOnly  = int32(zk.PermRead)
	everyPerm = int32(zk.PermAll)
	dataPerms = everyPerm &^ zk.PermAdmin
)

// grants is an ACL.
type grants [len(principalNames)]int32

func (g grants) allow(who principal) int32 { return g[who] | g[anyone] }
func (g grants) isOpen() bool              { return g[anyone]&dataPerms == dataPerms }
func (g grants) isPublic() bool            { return g[anyone]&readOnly != 0 }

func (g grants) String() string {
	var entries []string
	for who, perms := range g {
		letters := ""
		for i, letter := range "rwcda" {
			if perms&(1<<i) != 0 {
				letters += string(letter)
			}
		}
		if letters != "" {
			entries = append(entries, fmt.Sprint(principal(who), ":", letters))
		}
	}
	return strings.Join(entries, ",")
}

// namesOtherThan reports whether g has an identity that other lacks.
func (g grants) namesOtherThan(other grants) bool {
	for who := range g {
		if g[who] != 0 && other[who] == 0 {
			return true
		}
	}
	return false
}

// A modelZnode has a value that no other write uses, so a value shows where it has come from.
type modelZnode struct {
	value string
	acl   grants
}

type modelTree map[string]modelZnode

func (t modelTree) has(p string) bool {
	_, ok := t[p]
	return ok
}

// below returns root and its descendants, parents first.
func (t modelTree) below(root string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(t)), func(p string) bool { return !isWithin(root, p) })
}

func (t modelTree) String() string {
	var text strings.Builder
	for _, p := range t.below("/") {
		fmt.Fprintf(&text, "\t%-12s %-4s %v\n", p, t[p].value, t[p].acl)
	}
	return text.String()
}

func isWithin(root, p string) bool { return root == "/" || p == root || strings.HasPrefix(p, root+"/") }

// A modelList is a value of acl.subtrees.
type modelList []string

func (l modelList) has(p string) bool {
	return p != "/" && (slices.Contains(l, p) || slices.Contains(l, path.Join(path.Dir(p), "*")))
}

// guard returns the nearest listed znode at or above p, or else p.
func (l modelList) guard(p string) string {
	for at := p; at != "/"; at = path.Dir(at) {
		if l.has(at) {
			return at
		}
	}
	return p
}

// may returns the znode's own permissions, intersected with those of its guard.
func (t modelTree) may(list modelList, p string, who principal) int32 {
	return t[p].acl.allow(who) & t[list.guard(p)].acl.allow(who)
}

func (t modelTree) mayRead(list modelList, p string, who principal) bool {
	return t.may(list, p, who)&readOnly != 0
}

// A modelRun is what a command has done.
type modelRun struct {
	*aclCase
	consent bool
	status  int
	output  string
	states  []modelTree // at the start, and after each transaction that has written
}

func (r *modelRun) start() modelTree { return r.states[0] }
func (r *modelRun) end() modelTree   { return r.states[len(r.states)-1] }
func (r *modelRun) wrote() bool      { return len(r.states) > 1 }
func (r *modelRun) refused() bool    { return r.status != 0 && r.status != statusLeft }

// written returns the znodes that the run has created or changed.
func (r *modelRun) written() []string {
	return slices.DeleteFunc(r.end().below("/"), func(p string) bool {
		return r.start().has(p) && r.start()[p] == r.end()[p]
	})
}

// check returns the first violation of the invariants that concern a single run.
func (r *modelRun) check() error {
	checks := []func() error{r.checkAtomic, r.checkPublication, r.checkInvention, r.checkHandOver, r.checkOrder,
		r.checkWriters}
	for _, check := range checks {
		if err := check(); err != nil {
			return err
		}
	}
	return nil
}

func (r *modelRun) checkAtomic() error {
	if r.refused() && r.wrote() {
		return fmt.Errorf("all or nothing: the command has written, and has the status %d", r.status)
	}
	return nil
}

// checkPublication compares what everyone may do with each written znode, and with its source.
func (r *modelRun) checkPublication() error {
	for _, p := range r.written() {
		for _, list := range r.possibleLists(p) {
			if gained := r.end().may(list, p, anyone) & dataPerms &^ r.mayPublish(list, p); gained != 0 {
				return fmt.Errorf("no publication: %s gives %v under the list %q", p, grants{anyone: gained}, list)
			}
		}
	}
	return nil
}

// mayPublish returns the permissions that everyone may have on a written znode.
func (r *modelRun) mayPublish(list modelList, p string) (perms int32) {
	was, existed := r.start()[p]
	from, hasACL := r.sourceWithACL(p)
	switch {
	case r.readsHistory():
		return r.mayRepublish(list, p)
	case !hasACL && existed: // checkInvention requires that it keeps its ACL
		return dataPerms
	case !hasACL && path.Dir(p) == "/":
		return dataPerms
	case !hasACL:
		return r.end().may(list, path.Dir(p), anyone)
	case from == p && was.value == r.end()[p].value && r.start().mayRead(list, p, anyone):
		return dataPerms // an unchanged public value at its original path
	}
	return r.sourceTree().may(list, from, anyone)
}

// mayRepublish is mayPublish for a source in the past, which is any state in which the znode had its final value.
func (r *modelRun) mayRepublish(list modelList, p string) (perms int32) {
	was, existed := r.start()[p]
	now := r.end()[p]
	for i, state := range r.history {
		if isLast := i+1 == len(r.history) || !r.history[i+1].has(p); isLast && r.has("--acls") {
			state = r.withRevertedGuard(state, list.guard(p))
		}
		if r.tool == restoreTool && !r.console && r.consent {
			state = r.withPresentAncestors(state)
		}
		aclIsFromHere := existed && was.acl != now.acl && state[p].acl == now.acl
		if state.has(p) && (state[p].value == now.value || aclIsFromHere) {
			perms |= state.may(list, p, anyone)
		}
	}
	isPublicValue := perms&readOnly != 0                // and it is at its original path
	if isPublicValue || existed && was.acl == now.acl { // a value alone gives nobody a permission to write
		perms |= dataPerms &^ readOnly
	}
	return perms
}

// withRevertedGuard returns state without the changes to a guard's ACL, if the undo has reverted them. That opens the
// last value of a deleted znode, just as it opens that of an existing one.
func (r *modelRun) withRevertedGuard(state modelTree, guard string) modelTree {
	first := r.history[0][guard].acl
	if !state.has(guard) || !isWithin(r.to, guard) || r.end()[guard].acl != first {
		return state
	}
	state = maps.Clone(state)
	state[guard] = modelZnode{state[guard].value, first}
	return state
}

// withPresentAncestors returns state with today's znodes above the target. If a guard there has been opened since,
// restore --path asks, and consent then puts the subtree below that guard as it is.
func (r *modelRun) withPresentAncestors(state modelTree) modelTree {
	state = maps.Clone(state)
	for at := path.Dir(r.to); at != "/"; at = path.Dir(at) {
		if r.start()[at].acl.isPublic() {
			state[at] = r.start()[at]
		}
	}
	return state
}

// possibleLists returns the lists under which the result for a znode must be right. If the tool cannot learn the list,
// those are all choices among the znode, its source and their ancestors.
func (r *modelRun) possibleLists(p string) []modelList {
	if !r.unknownList {
		return []modelList{r.list}
	}
	lists := []modelList{nil}
	addAncestors := func(t modelTree, p string) {
		for at := p; at != "/"; at = path.Dir(at) {
			if !t.has(at) || r.isNewBesideSource(at) || lists[len(lists)-1].has(at) {
				continue
			}
			for _, l := range lists {
				lists = append(lists, append(slices.Clone(l), at))
			}
		}
	}
	addAncestors(r.end(), p)
	if from, ok := r.sources[p]; ok {
		addAncestors(r.sourceTree(), from)
	}
	return slices.DeleteFunc(lists, func(l modelList) bool { return r.disproves(l, p) })
}

// isNewBesideSource reports whether cp or mv creates p in a new branch of an ancestor of the source. Only then may a
// tool assume that a znode is not listed, or it could not even rename one below a closed ancestor.
func (r *modelRun) isNewBesideSource(p string) bool {
	existing := r.nearestExisting(p)
	return (r.tool == cpTool || r.tool == mvTool) && existing != p && isWithin(existing, r.from)
}

// disproves reports whether the session has written a znode or read its source, although the list would have prevented
// that.
func (r *modelRun) disproves(list modelList, p string) bool {
	refuses := func(at string, perms int32) bool {
		guard := r.start()[list.guard(at)].acl
		admits := func(who principal) bool { return who == superuser || guard[who]&perms != 0 }
		return !admits(anyone) && !slices.ContainsFunc(r.logins, admits)
	}
	from, ok := r.sources[p]
	hasRead := ok && (r.tool == cpTool || r.tool == mvTool)
	return hasRead && refuses(from, readOnly) || refuses(r.nearestExisting(p), everyPerm)
}

// nearestExisting returns p or its nearest ancestor that existed at the start.
func (r *modelRun) nearestExisting(p string) string {
	for !r.start().has(p) {
		p = path.Dir(p)
	}
	return p
}

// checkInvention finds ACLs that the tool has made up, or has changed without being asked.
func (r *modelRun) checkInvention() error {
	mayHaveNoList := r.list == nil || r.unknownList
	for _, p := range r.written() {
		was, existed := r.start()[p]
		got := r.end()[p].acl
		switch sourceACLs := r.sourceACLs(p); {
		case existed && r.mayGetGuardsACL(p, got):
		case existed && got != was.acl && (sourceACLs == nil || r.keepsACLs()):
			return fmt.Errorf("no invention: %s had %v, and has %v", p, was.acl, got)
		case !existed && mayHaveNoList && sourceACLs != nil && !slices.Contains(sourceACLs, got):
			return fmt.Errorf("no invention: %s has %v, and its source %v", p, got, sourceACLs)
		}
	}
	return nil
}

// mayGetGuardsACL reports whether got belongs to the guard of a file's entry that has lost its own ACL.
func (r *modelRun) mayGetGuardsACL(p string, got grants) bool {
	from, ok := r.sources[p]
	replacesACLs := r.has("-f") && !r.has("--no-acl")
	return ok && from == r.edited && replacesACLs && got == r.sourceTree()[r.list.guard(from)].acl
}

// sourceACLs returns the ACLs that count as the source's for a znode, or nil if it has none.
func (r *modelRun) sourceACLs(p string) (all []grants) {
	if from, ok := r.sourceWithACL(p); ok && r.tool != undoTool {
		return []grants{r.sourceTree()[from].acl}
	}
	for _, state := range r.history {
		if r.tool == undoTool && isWithin(r.to, p) && state.has(p) {
			all = append(all, state[p].acl)
		}
	}
	return all
}

// checkHandOver concerns copies. To undo a hand-over is itself one, and is what the user has asked for.
func (r *modelRun) checkHandOver() error {
	for _, p := range r.written() {
		was, now := r.start()[p].acl, r.end()[p].acl
		handedOver := !was.isOpen() && was.namesOtherThan(now) && now.namesOtherThan(was)
		if handedOver && p != "/" && !r.consent && !r.readsHistory() {
			return fmt.Errorf("no hand-over: without consent, %s had %v, and has %v", p, was, now)
		}
	}
	return nil
}

// checkOrder looks for a reader who has access to a value only between two transactions.
func (r *modelRun) checkOrder() error {
	for i, state := range r.states {
		for _, p := range state.below("/") {
			value := state[p].value
			isOld := r.start().has(p) && r.start()[p].value == value
			isFinal := r.end().has(p) && r.end()[p].value == value
			for who := anyone; who < superuser; who++ {
				switch {
				case value == "", r.isExempt(who), !state.mayRead(r.list, p, who):
				case isOld && (r.readsHistory() || r.start().mayRead(r.list, p, who)):
				case isFinal && r.end().mayRead(r.list, p, who):
				default:
					return fmt.Errorf("order: only after transaction %d, %v may read %s of %s", i, who, value, p)
				}
			}
		}
	}
	return nil
}

// isExempt reports whether who is a login with which the session may keep access until the end.
func (r *modelRun) isExempt(who principal) bool {
	return who != shared && slices.Contains(r.logins, who)
}

// checkWriters is checkOrder for the other permissions. It also holds the session's logins to the ACLs of an existing
// znode.
func (r *modelRun) checkWriters() error {
	for i, state := range r.states {
		for _, p := range state.below("/") {
			for who := anyone; who < superuser; who++ {
				gained := state.may(r.list, p, who) &^ (r.start().may(r.list, p, who) | r.end().may(r.list, p, who))
				if gained &^= readOnly; r.isExempt(who) {
					gained = 0
				}
				if r.start().has(p) {
					gained |= state[p].acl.allow(who) &^ (r.start()[p].acl.allow(who) | r.end()[p].acl.allow(who))
				}
				if gained != 0 {
					return fmt.Errorf("order: only after transaction %d, %v has %v on %s", i, who, grants{gained}, p)
				}
			}
		}
	}
	return nil
}
