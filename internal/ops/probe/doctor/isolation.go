// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"paddock/internal/config"
	"paddock/internal/data/tree"
	"paddock/internal/security/acl"
	"paddock/proto"
)

// permsToChange are the permissions with which a client can change a znode or its children.
const permsToChange = proto.PermAll &^ proto.PermRead

// An isolation is a tree and the value of acl.subtrees that applies to it.
type isolation struct {
	tree.View
	patterns []string
	listed   *acl.Subtrees
	cfg      *config.Config
}

const adviceLockedOut = "Add the application to the ACL. If the children belong to different applications, " +
	"close every child's ACL instead, and then also list PATH/*."

// listedFaults are the ways in which a listed znode can fail to protect its application.
var listedFaults = []struct {
	level   string
	has     func(isolation, tree.Ref) bool
	problem string
	advice  string
}{
	{warning, isolation.anyoneChanges, "that anyone can change",
		"Restrict their ACLs to their applications. For programs that open them again, see docs/security/isolation.md."},
	{warning, isolation.locksOut, "that are read-only, so only a superuser can write below them",
		adviceLockedOut},
	{warning, isolation.locksOutOwners, "whose ACL locks out the identities that may write a child",
		adviceLockedOut},
	{warning, isolation.hasOpenParent, "in whose parent anyone can create znodes",
		"Make the parent read-only. Otherwise any client can create a missing listed znode with its own ACL."},
	{warning, isolation.mayVanish, "that are container or TTL znodes, and vanish with their ACL once they are empty",
		"Give each a persistent child, or stop the application and recreate the znode as a persistent one."},
	{note, isolation.isKeptByAChild, "that are container or TTL znodes, and keep their ACL only while they have a child",
		"Make sure that each has a persistent child that its application never deletes."},
	{note, isolation.anyoneReads, "that anyone can read, and whose open descendants anyone can read too",
		"Remove world:anyone from their ACLs, unless the data is public."},
}

// checkIsolation reports what lets one application reach another's znodes.
func (e *exam) checkIsolation(s *server, v tree.View) {
	s.isolationChecked = true
	if s.cfg.SkipACL { // checkSubtrees reports it
		return
	}
	patterns := s.wantedSubtrees()
	in := isolation{v, patterns, acl.NewSubtrees(patterns), s.cfg}
	e.checkOpenZnodes(s, in)
	if len(patterns) > 0 {
		e.checkListed(s, in)
	}
}

// checkOpenZnodes reports what a closed root, or a closed top-level znode that the list lacks, does not protect.
func (e *exam) checkOpenZnodes(s *server, in isolation) {
	root := in.Find("/")
	var paths, unlisted []string
	for top := range in.EachChild(root) {
		path := in.Path(top)
		looksIsolated := in.listed != nil && !in.anyoneChanges(top)
		looksClosed := looksIsolated || !in.anyoneChanges(root)
		switch {
		case path == proto.ZookeeperPath, !looksClosed, !in.hasUnlistedOpenZnode(top):
		case looksIsolated:
			unlisted = append(unlisted, path)
		default:
			paths = append(paths, path)
		}
	}
	if len(unlisted) > 0 {
		e.find(warning, "config", s, "acl.subtrees does not list these closed znodes, "+
			"so any client can change the open znodes below them: %s", somePaths(unlisted)).
			advise("Add them to the list on every member, and keep its other entries.")
	}
	if len(paths) > 0 {
		e.find(note, "config", s, "/ is closed, but any client can change the open znodes in %s", somePaths(paths)).
			advise("An ACL protects only its own znode, unless acl.subtrees lists it. See docs/security/isolation.md.")
	}
}

// checkListed reports the listed znodes that are missing or have one of listedFaults.
func (e *exam) checkListed(s *server, in isolation) {
	found, missing := in.listedZnodes()
	if len(missing) > 0 {
		e.find(warning, "config", s, "acl.subtrees lists znodes that do not exist: %s", somePaths(missing)).
			advise("Create them with their applications' ACLs, or correct the paths, which must include any chroot. " +
				"Keep a removed application listed until its history is purged.")
	}
	for _, fault := range listedFaults {
		var paths []string
		for _, r := range found {
			if fault.has(in, r) {
				paths = append(paths, in.Path(r))
			}
		}
		if len(paths) > 0 {
			e.find(fault.level, "config", s, "acl.subtrees lists znodes %s: %s", fault.problem, somePaths(paths)).
				advise(fault.advice)
		}
	}
}

// listedZnodes returns the listed znodes, and the paths in the patterns that do not exist.
func (in isolation) listedZnodes() (found []tree.Ref, missing []string) {
	for _, pattern := range in.patterns {
		path, listsChildren := strings.CutSuffix(pattern, "/*")
		r := in.Find(path)
		switch {
		case r == 0:
			missing = append(missing, path)
		case listsChildren:
			found = slices.AppendSeq(found, in.EachChild(r))
		default:
			found = append(found, r)
		}
	}
	return slices.DeleteFunc(found, func(r tree.Ref) bool { return !in.isListed(r) }), missing // /* skips /zookeeper
}

func (in isolation) isListed(r tree.Ref) bool { return in.listed.IsListed(in.Path(r)) }

func (in isolation) anyoneChanges(r tree.Ref) bool {
	return acl.PermsOfEveryone(in.ACL(r))&permsToChange != 0
}

// anyoneReads leaves out a znode whose children are all listed, because its ACL applies to none of them.
func (in isolation) anyoneReads(r tree.Ref) bool {
	return acl.PermsOfEveryone(in.ACL(r)) == proto.PermRead && !slices.Contains(in.patterns, in.Path(r)+"/*")
}

func allowsChanges(entry proto.ACL) bool { return entry.Perms&permsToChange != 0 }

// locksOut reports whether r is read-only, although the ACL of a child that is not listed allows changes.
// Entries for superusers do not count, but a znode with no other entry is meant for them alone.
func (in isolation) locksOut(r tree.Ref) bool {
	letsOthersChange := func(entry proto.ACL) bool { return allowsChanges(entry) && !in.isSuperuser(entry) }
	isForOthers := func(entry proto.ACL) bool { return !in.isSuperuser(entry) }
	if slices.ContainsFunc(in.ACL(r), letsOthersChange) || !slices.ContainsFunc(in.ACL(r), isForOthers) {
		return false
	}
	for child := range in.EachChild(r) {
		if slices.ContainsFunc(in.ACL(child), letsOthersChange) && !in.isListed(child) {
			return true
		}
	}
	return false
}

// hasOpenParent also considers the listed znode above the parent.
func (in isolation) hasOpenParent(r tree.Ref) bool {
	parent, _ := tree.Split(in.Path(r))
	above := cmp.Or(in.listed.ListedAncestor(parent), parent)
	return acl.PermsOfEveryone(in.ACLAt(parent))&acl.PermsOfEveryone(in.ACLAt(above))&proto.PermCreate != 0
}

func (in isolation) mayVanish(r tree.Ref) bool {
	return in.isContainerOrTTL(r) && !in.hasPersistentChild(r)
}

func (in isolation) isKeptByAChild(r tree.Ref) bool {
	return in.isContainerOrTTL(r) && in.hasPersistentChild(r)
}

func (in isolation) isContainerOrTTL(r tree.Ref) bool {
	owner := in.Persisted(r).EphemeralOwner
	return owner != 0 && !proto.IsEphemeral(owner)
}

func (in isolation) hasPersistentChild(r tree.Ref) bool {
	for child := range in.EachChild(r) {
		if in.Persisted(child).EphemeralOwner == 0 {
			return true
		}
	}
	return false
}

// hasUnlistedOpenZnode reports whether anyone can change top or a descendant, outside the listed subtrees.
func (in isolation) hasUnlistedOpenZnode(top tree.Ref) bool {
	for todo := []tree.Ref{top}; len(todo) > 0; todo = todo[1:] {
		r := todo[0]
		if in.listed != nil && in.isListed(r) { // without the setting, no path needs to be built
			continue
		}
		if in.anyoneChanges(r) {
			return true
		}
		todo = slices.AppendSeq(todo, in.EachChild(r))
	}
	return false
}

// somePaths lists the first few paths.
func somePaths(paths []string) string {
	const most = 10
	paths = slices.Compact(slices.Sorted(slices.Values(paths)))
	if len(paths) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(paths[:most], ", "), len(paths)-most)
	}
	return strings.Join(paths, ", ")
}
