// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"path"
	"slices"

	"paddock/zk"
)

// grant lets the session's credentials create the children of a new znode, and then set its
// final ACL. An address never gets it, because other programs share the address.
var grant = zk.ACL{Perms: zk.PermCreate | zk.PermAdmin, Scheme: "auth"}

// Errors of [Plan.Apply].
var (
	ErrAnonymous    = errors.New("the ACL would not let a session without credentials create the children")
	ErrStillGranted = errors.New("some new znodes may still have your credentials in their ACL")
)

// widenParents adds grant to the ACL of each new znode that might refuse its own children. It
// returns the final ACLs by path.
func widenParents(ctx context.Context, c *zk.Client, writes []Change) (final map[string][]zk.ACL, err error) {
	var ids []zk.ClientInfo
	parents, final := map[string]bool{}, map[string][]zk.ACL{}
	for i, ch := range slices.Backward(writes) {
		if ch.Action != Create {
			continue
		}
		parents[path.Dir(ch.Path)] = true
		if !parents[ch.Path] || mayCreate(ch.acl, nil) {
			continue
		}
		if ids == nil {
			if ids, err = c.WhoAmI(ctx); err != nil {
				return nil, err
			}
		}
		switch {
		case mayCreate(ch.acl, ids):
		case len(ids) == 1 && ids[0].Scheme == "ip":
			return nil, fmt.Errorf("%s: %w", ch.Path, ErrAnonymous)
		default:
			final[ch.Path], writes[i].acl = ch.acl, append(slices.Clip(ch.acl), grant)
		}
	}
	return final, nil
}

// mayCreate reports whether acl lets everybody, or an address among ids, create children.
func mayCreate(acl []zk.ACL, ids []zk.ClientInfo) bool {
	return slices.ContainsFunc(acl, func(a zk.ACL) bool {
		covered := func(id zk.ClientInfo) bool {
			network, _ := netip.ParsePrefix(a.ID)
			addr, _ := netip.ParseAddr(id.User)
			return id.Scheme == "ip" && (a.ID == id.User || network.Contains(addr))
		}
		return a.Perms&zk.PermCreate != 0 && (a.Scheme == "world" || a.Scheme == "ip" && slices.ContainsFunc(ids, covered))
	})
}

// narrowTries bounds the attempts on a connection that keeps breaking.
const narrowTries = 3

// narrowParents undoes widenParents for the writes that may have been applied. One failure
// does not stop it.
func narrowParents(ctx context.Context, c *zk.Client, sent []Change, final map[string][]zk.ACL) error {
	failures := make([]error, len(sent))
	Each(len(sent), func(i int) error {
		if ch := sent[i]; ch.Action == Create && final[ch.Path] != nil {
			for range narrowTries {
				if failures[i] = narrow(ctx, c, ch.Path, final[ch.Path]); !errors.Is(failures[i], zk.ErrConnectionLoss) {
					break
				}
			}
		}
		return nil
	})
	return cmp.Or(failures...)
}

// narrow reads first, because a lost reply hides the outcome of the create or of an earlier attempt.
func narrow(ctx context.Context, c *zk.Client, path string, final []zk.ACL) error {
	if err := c.Sync(ctx, path); err != nil {
		return err
	}
	acl, stat, err := c.GetACL(ctx, path)
	switch {
	case errors.Is(err, zk.ErrNoNode), errors.Is(err, zk.ErrNoAuth): // grant would allow the read
		return nil
	case stat.Aversion > 0 && len(acl) == len(final):
	case slices.ContainsFunc(acl, func(a zk.ACL) bool { return a.Perms == grant.Perms }):
		_, err = c.SetACL(ctx, path, final, 0)
	}
	return err
}
