// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"context"
	"slices"

	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/security/acl"
	"paddock/zk"
)

// An aclCheck looks at the ACLs that a command is about to write. A server takes an ACL that no
// client can match, and then only a restart with a super user opens the znode again.
type aclCheck struct {
	s *shell
	// needs has the permissions of which the session must keep one. 0 asks no question, as in a dry run.
	needs int32

	rights    subtree.Rights
	asked     bool // the server, for the session's identities
	passwords subtree.Some
	closed    subtree.Some
}

// Whoever keeps the admin permission can take an ACL back. A new znode may also be meant to be read-only.
const (
	needsToChange = zk.PermAdmin
	needsToCreate = zk.PermAdmin | zk.PermRead
)

func unlessDryRun(a *arguments, needs int32) int32 {
	if a.has('n') {
		return 0
	}
	return needs
}

// checkImport checks the ACLs of a file. The warnings name the paths that the file has.
func (s *shell) checkImport(ctx context.Context, a *arguments, d *subtree.Dump) error {
	if a.has('A') {
		return nil
	}
	needs := int32(needsToCreate)
	if a.has('f') {
		needs = needsToChange
	}
	check := s.newACLCheck(unlessDryRun(a, needs))
	if err := d.EachACL(func(path string, list []zk.ACL) { check.add(ctx, path, list) }); err != nil {
		return err
	}
	return check.confirm(ctx)
}

// checkACL is the check of a single ACL.
func (s *shell) checkACL(ctx context.Context, path string, list []zk.ACL, needs int32) error {
	check := s.newACLCheck(needs)
	check.add(ctx, path, list)
	return check.confirm(ctx)
}

// attended reports whether the shell may ask.
// A script must not stop at a question, even if it was started on a terminal.
func (s *shell) attended() bool { return (s.interactive || s.typed) && s.err.terminal }

func (s *shell) newACLCheck(needs int32) *aclCheck {
	if !s.attended() {
		needs = 0
	}
	return &aclCheck{s: s, needs: needs, rights: subtree.KnownRights(s.login.As(s.added...).Digests())}
}

func (c *aclCheck) add(ctx context.Context, path string, list []zk.ACL) {
	if slices.ContainsFunc(list, acl.LacksHash) {
		c.passwords.Add(path)
	}
	if c.needs == 0 || c.admits(list) {
		return
	}
	c.identify(ctx) // only now, because a server before 3.7 closes the connection at that request
	if !c.admits(list) {
		c.closed.Add(path)
	}
}

// admits reports whether list is sure to leave the session one of the permissions that it needs.
func (c *aclCheck) admits(list []zk.ACL) bool {
	return slices.ContainsFunc(list, func(entry zk.ACL) bool {
		if entry.Scheme == acl.Auth { // the server puts the session's logins there, or refuses the ACL
			return entry.Perms&c.needs != 0
		}
		entry.Perms &= c.needs
		granted := entry.Perms != 0 && c.rights.Allow([]zk.ACL{entry}, entry.Perms)
		return granted || c.rights.Allow(nil, c.needs) // the super user needs no entry
	})
}

// identify adds the identities that only the server knows. Without an answer the rights stay as they are.
func (c *aclCheck) identify(ctx context.Context) {
	if c.asked {
		return
	}
	c.asked = true
	if err := c.s.connect(ctx); err != nil { // multi checks its ACLs before it connects
		return
	}
	if site := c.s.site(); site.Identify(ctx) == nil {
		c.rights = site.Rights
	}
}

// confirm prints what the check has found. It returns an error if the person does not want to go on.
func (c *aclCheck) confirm(ctx context.Context) error {
	if c.passwords.Count > 0 {
		c.s.warn("warning: no login can match a digest entry in the ACL of %s, because the entry has no hash after the user. "+
			"To use a password, run `addauth digest USER:PASSWORD` and give the ACL auth::cdrwa.", c.passwords)
	}
	if c.closed.Count == 0 {
		return nil
	}
	c.s.warn("warning: this ACL locks you out of %s: with your present logins you cannot change the ACL again.", c.closed)
	if !c.s.ask(ctx, "Write the ACL anyway? [y/N] ") {
		const advice = "To keep access, log in with `addauth` or -auth, and add the entry auth::cdrwa."
		return badf("%s", c.s.wrap(c.s.err, "Nothing was written. "+advice))
	}
	return nil
}
