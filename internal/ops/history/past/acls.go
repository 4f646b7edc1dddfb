// SPDX-License-Identifier: Apache-2.0

package past

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"slices"

	"paddock/internal/data/change"
	"paddock/internal/data/storage"
	"paddock/internal/security/acl"
	"paddock/proto"
)

// sharedLists is how many different ACLs are remembered, so that the next znode with one of them needs no copy.
const sharedLists = 64

// ACLs holds the ACLs of the znodes that not everybody may read. Such a znode takes up to 40 bytes, and
// any other znode takes none, unless it is ephemeral.
type ACLs struct {
	seed       maphash.Seed
	restricted map[uint64]*[]proto.ACL // by the hash of the path
	ephemeral  map[uint64]bool         // likewise
	shared     []*[]proto.ACL          // the newest last
}

func newACLs() *ACLs {
	return &ACLs{seed: maphash.MakeSeed(), restricted: map[uint64]*[]proto.ACL{}, ephemeral: map[uint64]bool{}}
}

// ACLs returns the ACLs after transaction z. It reads a snapshot and its logs once, and builds no tree.
// The error is ErrNotCovered if the files lack that state.
func (f *Files) ACLs(ctx context.Context, z proto.Zxid) (*ACLs, error) {
	l, err := f.list(ctx)
	if err != nil {
		return nil, err
	}
	newest, covered := l.snapshotAt(Point{Zxid: z})
	if !covered {
		return nil, fmt.Errorf("%w %s: no snapshot has the ACLs of that time", ErrNotCovered, z)
	}
	sink, err := l.readACLs(z, "")
	if err != nil {
		return nil, err
	}
	// A snapshot that does not record where it ended can show later ACLs. The one before it had ended when it began.
	if sink.endUnknown {
		if older, err := l.readACLs(z, newest.Name); err == nil {
			sink = older
		}
	}
	return sink.acls, ctx.Err()
}

// readACLs reads the files up to z, without the snapshot named hidden.
func (l *listing) readACLs(z proto.Zxid, hidden string) (*aclSink, error) {
	src, err := l.source(hidden)
	if err != nil {
		return nil, err
	}
	sink := new(aclSink)
	sink.Reset()
	_, err = src.Load(sink, z)
	if _, gap := errors.AsType[*storage.GapError](err); gap || errors.Is(err, storage.ErrNoSnapshot) {
		err = fmt.Errorf("%w %s: %w", ErrNotCovered, z, err)
	}
	return sink, cmp.Or(l.ctx.Err(), err)
}

// Restricted returns the ACL of a znode that not everybody may read. The caller must not change it.
func (a *ACLs) Restricted(path string) (list []proto.ACL, restricted bool) {
	if found := a.restricted[maphash.String(a.seed, path)]; found != nil {
		return *found, true
	}
	return nil, false
}

// IsEphemeral reports whether an ephemeral znode has that path.
func (a *ACLs) IsEphemeral(path string) bool { return a.ephemeral[maphash.String(a.seed, path)] }

// Apply takes note of the next change.
func (a *ACLs) Apply(c change.Change) {
	if c.Op == change.SetData {
		return
	}
	key := maphash.String(a.seed, c.Path)
	if c.Op == change.Create && proto.IsEphemeral(c.Owner) {
		a.ephemeral[key] = true
	} else if c.Op != change.SetACL {
		delete(a.ephemeral, key)
	}
	if c.Op == change.Delete || everybodyReads(c.ACL) {
		delete(a.restricted, key)
	} else {
		a.restricted[key] = a.share(c.ACL)
	}
}

func everybodyReads(list []proto.ACL) bool {
	return slices.ContainsFunc(list, func(a proto.ACL) bool { return a.Scheme == acl.World && a.Perms&proto.PermRead != 0 })
}

// share returns a copy of list, which other znodes may have too.
func (a *ACLs) share(list []proto.ACL) *[]proto.ACL {
	for _, known := range slices.Backward(a.shared) {
		if slices.Equal(*known, list) {
			return known
		}
	}
	if len(a.shared) == sharedLists {
		a.shared = slices.Delete(a.shared, 0, 1)
	}
	own := new(slices.Clone(list))
	a.shared = append(a.shared, own)
	return own
}

// An aclSink is a storage.Sink that fills ACLs. The last change of a path decides its ACL, so
// it does no harm that a fuzzy snapshot has some changes of the log already.
type aclSink struct {
	acls       *ACLs
	lists      map[int64]*[]proto.ACL // by the snapshot's key; nil if everybody may read
	endUnknown bool
}

func (s *aclSink) Reset() {
	const openKey = -1
	*s = aclSink{
		acls:  newACLs(),
		lists: map[int64]*[]proto.ACL{openKey: nil},
	}
}

func (s *aclSink) LoadSession(int64, int32) {}

func (s *aclSink) LoadACL(key int64, list []proto.ACL) {
	s.lists[key] = nil
	if !everybodyReads(list) {
		s.lists[key] = new(slices.Clone(list))
	}
}

func (s *aclSink) LoadNode(path, _ []byte, aclKey int64, st *proto.StatPersisted) error {
	if proto.IsEphemeral(st.EphemeralOwner) {
		s.acls.ephemeral[maphash.Bytes(s.acls.seed, path)] = true
	}
	list, known := s.lists[aclKey]
	if !known { // the ACL is newer than the snapshot's table; nobody may read until the log names it
		list = new([]proto.ACL)
	}
	if list != nil {
		s.acls.restricted[maphash.String(s.acls.seed, cmp.Or(string(path), "/"))] = list
	}
	return nil
}

func (s *aclSink) LoadDone(zxid proto.Zxid, digest *storage.SnapDigest) error {
	s.endUnknown = zxid != 0 && (digest == nil || digest.Zxid == 0)
	return nil
}

func (s *aclSink) Replay(t *proto.Txn) error {
	for c := range change.All(t) {
		s.acls.Apply(c)
	}
	return nil
}
