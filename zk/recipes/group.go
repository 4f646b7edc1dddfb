// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"paddock/zk"
)

// A Group is a local view of the live processes that have joined a path, like
// Curator's GroupMember or kazoo's Party. It is safe for concurrent use.
type Group struct {
	layout Layout
	cache  *Cache
}

// A Member is a process in a [Group]. Callers must not modify its data.
type Member struct {
	ID   string
	Data []byte // must be empty in the [Kazoo] layout
}

const partySuffix = "__party__"

var partyName = regexp.MustCompile(`^[0-9a-f]{32}` + partySuffix + `$`)

// JoinGroup makes m a member of the group at path until the returned node is closed. It
// blocks as [KeepEphemeral] does, and the member rejoins automatically after its session
// expires. [EphemeralNode.Set] changes the member's data or, in the [Kazoo] layout, its
// id.
func JoinGroup(ctx context.Context, conn *Connector, path string, m Member, opts ...Option) (*EphemeralNode, error) {
	b := newBase(nil, path, opts)
	name, data := m.ID, m.Data
	if b.layout == Kazoo {
		if len(data) > 0 {
			return nil, fmt.Errorf("recipes: Member.Data must be empty in the Kazoo layout, "+
				"which stores only the ID: %w",
				errors.ErrUnsupported)
		}
		name, data = b.layout.uuid()+partySuffix, []byte(m.ID)
	}
	if err := checkNames(name); err != nil {
		return nil, err
	}
	return keepEphemeral(ctx, conn, b.at(b.child(name)), data)
}

// WatchGroup watches the group at path without joining it. It blocks until the current
// members are loaded.
//
// If onChange is not nil, it is called with present set to true for each initial member
// and whenever a member joins or changes, and with present set to false when one leaves.
// See [WatchNode] for the scope of ctx and the restrictions on onChange. The first calls
// come before WatchGroup returns, so onChange must not use the returned Group.
func WatchGroup(ctx context.Context, conn *Connector, path string, onChange func(m Member, present bool),
	opts ...Option,
) (*Group, error) {
	layout := newBase(nil, path, opts).layout
	cache, err := WatchChildren(ctx, conn, path, func(ch Change) {
		if onChange == nil {
			return
		}
		m, present := layout.member(ch.New)
		if old, was := layout.member(ch.Old); was && (!present || old.ID != m.ID) {
			onChange(old, false)
		}
		if present {
			onChange(m, true)
		}
	})
	if err != nil {
		return nil, err
	}
	return &Group{layout, cache}, nil
}

// Members returns the members, sorted by id.
func (g *Group) Members() []Member {
	var members []Member
	for _, n := range g.cache.Nodes() {
		if m, ok := g.layout.member(&n); ok {
			members = append(members, m)
		}
	}
	slices.SortFunc(members, func(a, b Member) int { return strings.Compare(a.ID, b.ID) })
	return members
}

// Err is like [Cache.Err]. It also returns [ErrMalformed] while the path contains only
// members that use the other [Layout].
func (g *Group) Err() error {
	if err := g.cache.Err(); err != nil || len(g.Members()) > 0 {
		return err
	}
	own, other := "Curator", "Kazoo"
	if g.layout == Kazoo {
		own, other = other, own
	}
	for _, n := range g.cache.Nodes() {
		if _, member := g.layout.member(&n); !member && n.Stat.EphemeralOwner != 0 {
			return fmt.Errorf("%w: %s is not a group member in the %s layout: use the %s layout for this group",
				ErrMalformed, n.Path, own, other)
		}
	}
	return nil
}

// Done returns a channel that is closed when the Group has stopped.
func (g *Group) Done() <-chan struct{} { return g.cache.Done() }

// Close stops watching the group.
func (g *Group) Close() { g.cache.Close() }

// member returns the member that n stands for, if any.
func (l Layout) member(n *Node) (Member, bool) {
	if n == nil {
		return Member{}, false
	}
	_, name := split(n.Path)
	if l == Kazoo {
		return Member{ID: string(n.Data)}, strings.HasSuffix(name, partySuffix)
	}
	return Member{name, n.Data}, !partyName.MatchString(name)
}

// checkNames refuses names that would lead to another level of the tree.
func checkNames(names ...string) error {
	for _, name := range names {
		if name == "" || strings.Contains(name, "/") {
			return fmt.Errorf("recipes: the name %q is empty or has a slash: %w", name, zk.ErrBadArguments)
		}
	}
	return nil
}
