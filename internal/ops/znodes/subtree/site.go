// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"paddock/internal/data/tree"
	"paddock/internal/ops/znodes/dial"
	"paddock/internal/security/acl"
	"paddock/proto"
	"paddock/zk"
)

// A Prober sends four-letter words. See words.Client.
type Prober interface {
	Release(ctx context.Context, addr string) (minor int, foreign bool)
	Subtrees(ctx context.Context, addr string) (patterns []string, err error)
}

// A Site is a session for one command. It finds out what the client protocol does not tell about the server, but only
// when a closed ACL makes that matter. It is not safe for concurrent use.
type Site struct {
	c     *zk.Client
	login *dial.Login
	words Prober

	release *release // nil until it is needed
	listing *Listing // likewise
}

// A release is what the word srvr says about a server.
type release struct {
	old     bool // as in Rights
	foreign bool // it is known not to be paddock
}

// NewSite returns the site of c, which login has opened.
func NewSite(c *zk.Client, login *dial.Login, words Prober) *Site {
	return &Site{c: c, login: login, words: words}
}

// A Listing is what is known of a server's acl.subtrees.
type Listing struct {
	Subtrees *acl.Subtrees
	Hidden   bool // the server may have a list, but does not reveal it
}

// has reports whether the znode at a full path is listed. With a hidden list, any that refuses anonymous readers is.
func (l Listing) has(full string, list []zk.ACL) bool {
	if l.Hidden {
		return full != "/" && !tree.Contains(proto.ZookeeperPath, full) && !isPublic(list)
	}
	return l.Subtrees.IsListed(full)
}

// isPublic reports whether list lets anyone read.
func isPublic(list []zk.ACL) bool { return acl.PermsOfWorld(list)&zk.PermRead != 0 }

func (s *Site) server(ctx context.Context) release {
	if s.release == nil {
		minor, foreign := s.words.Release(ctx, s.c.Server())
		s.release = &release{old: minor < 7, foreign: foreign}
	}
	return *s.release
}

// listed returns the server's acl.subtrees.
func (s *Site) listed(ctx context.Context) Listing {
	if s.listing == nil {
		s.listing = &Listing{}
		if !s.server(ctx).foreign {
			patterns, err := s.words.Subtrees(ctx, s.c.Server())
			s.listing = &Listing{Subtrees: acl.NewSubtrees(patterns), Hidden: err != nil}
		}
	}
	return *s.listing
}

// full returns a path with the session's chroot.
func (s *Site) full(at string) string {
	if s.c.Chroot() == "" {
		return at
	}
	return path.Join(s.c.Chroot(), at)
}

// ancestorsOf returns the paths above at, outermost first.
func ancestorsOf(at string) (paths []string) {
	for at != "/" {
		at = parentOf(at)
		paths = append(paths, at)
	}
	slices.Reverse(paths)
	return paths
}

// readACLs returns the ACLs of those paths that exist. One that the session may not read is nil.
func readACLs(ctx context.Context, c *zk.Client, paths []string) (map[string][]zk.ACL, error) {
	lists, errs := make([][]zk.ACL, len(paths)), make([]error, len(paths))
	Each(len(paths), func(i int) error {
		lists[i], _, errs[i] = c.GetACL(ctx, paths[i])
		return nil
	})
	byPath := map[string][]zk.ACL{}
	for i, err := range errs {
		switch {
		case err == nil, errors.Is(err, zk.ErrNoAuth):
			byPath[paths[i]] = lists[i]
		case !errors.Is(err, zk.ErrNoNode):
			return nil, err
		}
	}
	return byPath, nil
}

// protectorAbove returns the protector of the znode at a valid path, or nil. It disregards whether that znode is
// listed itself.
func (s *Site) protectorAbove(ctx context.Context, at string) (*protector, error) {
	inside, err := readACLs(ctx, s.c, ancestorsOf(at))
	if err != nil {
		return nil, err
	}
	lists, anyClosed := map[string][]zk.ACL{}, false
	for above, list := range inside {
		lists[s.full(above)] = list
		anyClosed = anyClosed || s.full(above) != "/" && !isPublic(list)
	}
	hasOutside := strings.Count(s.c.Chroot(), "/") > 1
	if !anyClosed && !hasOutside {
		return nil, nil
	}
	listing := s.listed(ctx)
	if p, found := listing.nearest(s.full(at), lists); found || !hasOutside {
		return p, nil
	}
	if !listing.Hidden && !slices.ContainsFunc(ancestorsOf(s.c.Chroot()), listing.Subtrees.IsListed) {
		return nil, nil
	}
	lists, err = s.aclsAboveChroot(ctx)
	p, _ := listing.nearest(s.c.Chroot(), lists)
	return p, err
}

// aclsAboveChroot needs a second session.
func (s *Site) aclsAboveChroot(ctx context.Context) (map[string][]zk.ACL, error) {
	whole := s.login.As()
	whole.Servers = s.c.Server()
	c, err := whole.Dial(ctx)
	if err != nil {
		return nil, fmt.Errorf("cannot read the ACLs above the chroot: %w", err)
	}
	defer c.Close()
	return readACLs(ctx, c, ancestorsOf(s.c.Chroot()))
}
