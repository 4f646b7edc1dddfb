// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"paddock/internal/security/acl"
	"paddock/zk"
)

// Which ACL entries are valid depends on the server's release and providers, so the check asks about unusual ones.

// maxUnusualBytes bounds the entries in one trial.
const maxUnusualBytes = 16 << 10

// unusual has distinct ACL entries that the server has not judged yet.
type unusual struct {
	entries []zk.ACL
	writes  []string // the first znode that gets each of them
}

// needValid notes that a write gives path the ACL list.
func (p *permits) needValid(ctx context.Context, path string, list []zk.ACL) {
	u := &p.unusual
	for _, e := range list {
		testsDigest := e.Scheme == acl.Digest && !p.hasDigest
		isValid := acl.IsOrdinary(e) && !testsDigest || e.Scheme == acl.Auth && p.rights.LoggedIn()
		if isValid || slices.Contains(u.entries, e) {
			continue
		}
		p.hasDigest = p.hasDigest || testsDigest
		if aclSize(u.entries) > maxUnusualBytes && p.confirm(ctx) != nil {
			return // the caller's confirm returns the error again
		}
		u.entries, u.writes = append(u.entries, e), append(u.writes, path)
	}
}

// try returns a *ForbiddenError if the server finds an entry invalid. If all are valid, it takes one request.
func (u *unusual) try(ctx context.Context, c *zk.Client) error {
	if len(u.entries) == 0 {
		return nil
	}
	if err := tryACL(ctx, c, u.writes[0], u.entries); !errors.Is(err, zk.ErrInvalidACL) {
		return err
	}
	errs := make([]error, len(u.entries))
	Each(len(errs), func(i int) error {
		errs[i] = tryACL(ctx, c, u.writes[i], u.entries[i:i+1])
		return nil
	})
	for i, err := range errs {
		if errors.Is(err, zk.ErrInvalidACL) {
			entry := acl.EntryText(acl.Redact(u.entries)[i])
			reason := fmt.Sprintf("the server does not accept the entry %s in the ACL for %s", entry, u.writes[i])
			return &ForbiddenError{Reasons: []string{reason}, trial: err}
		}
	}
	return errors.Join(errs...)
}

// tryACL returns an error if list is invalid, or the server does not tell. A server validates the ACL of a setACL
// before it looks for the znode.
func tryACL(ctx context.Context, c *zk.Client, path string, list []zk.ACL) error {
	_, err := c.SetACL(ctx, path, list, impossibleVersion)
	if errors.Is(err, zk.ErrInvalidACL) || InDoubt(err) {
		return err
	}
	return ctx.Err()
}
