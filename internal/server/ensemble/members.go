// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// ErrMembersStay is wrapped by the refusals of KeepMembers.
var ErrMembersStay = errors.New("the members cannot change")

// proposeMembers proposes a membership in this server's own name. It has the version that it replaces.
func (n *node) proposeMembers(next *quorum.Config) {
	n.helpers.Go(func() { n.opt.Pipeline.Reconfigure(next.String(), next.Version) })
}

// Keep is a request to KeepMembers.
type Keep struct {
	IDs        []int64
	RemoveOnly bool // no server becomes a member, and ids that the leader does not know are allowed
	DryRun     bool // nothing changes
}

// KeepMembers removes all members but those with the ids, and returns the memberships before and after
// when that is committed. A server that this leader's list names, and that follows without a vote,
// becomes a member again. A growth that is under way ends, so that no other server gets a vote later.
func (d *Driver) KeepMembers(ctx context.Context, k Keep) (before, after *quorum.Config, err error) {
	m, ids := d.opt.State.Managed, k.IDs
	if m == nil {
		return nil, nil, fmt.Errorf("%w: members.managed is not in effect, so use reconfig", ErrMembersStay)
	}
	for before = d.view.membership(); ; {
		h := d.Health()
		committed, last := d.view.memberships()
		surplus := slices.ContainsFunc(committed.Members, func(m quorum.Member) bool { return !slices.Contains(ids, m.ID) })
		want := committed.Only(ids, m.DesiredMembers.List)
		unknown := slices.ContainsFunc(ids, func(id int64) bool { _, ok := want.Member(id); return !ok })
		if k.RemoveOnly {
			want, unknown = committed.Only(ids, committed), false
		}
		next := committed.Toward(want, d.view.follows(d.opt.Sid))
		leads := h.Serving && h.Mode == modes[proto.Leading]
		grows := leads && h.LineageStatus.MembersMayMove && committed.Version != 0 && h.LineageStatus.Fixed == 0 && !unknown &&
			slices.ContainsFunc(m.DesiredMembers.List.Members, func(m quorum.Member) bool { return !slices.Contains(ids, m.ID) })
		if grows && next == nil && !surplus {
			next = committed // see DesiredMembers.Changed
		}
		switch {
		case committed != before && !surplus && !grows: // it may have removed itself
			return before, committed, nil
		case !leads:
			return nil, nil, ErrNotLeader
		case last != committed:
		case next == nil && surplus:
			return nil, nil, fmt.Errorf("%w: too few of the servers %v follow the leader", ErrMembersStay, ids)
		case next == nil:
			return before, committed, nil
		case surplus && unknown: // probably a typing error for the one that would be removed
			return nil, nil, fmt.Errorf("%w: the list %v includes a server ID that the leader does not know: "+
				"check for a typo", ErrMembersStay, ids)
		case committed.Version == 0:
			return nil, nil, fmt.Errorf("%w before every voter runs this version with members.managed", ErrMembersStay)
		case h.LineageStatus.Fixed != 0:
			return nil, nil, fmt.Errorf("%w while server %d has static membership: run this version with members.managed there, or stop it", ErrMembersStay, h.LineageStatus.Fixed)
		case h.LineageStatus.NoDowngradeGuard != 0 && next != committed:
			return nil, nil, fmt.Errorf("%w while server %d cannot write the downgrade guard to its myid file: "+
				"see its log, or stop it", ErrMembersStay, h.LineageStatus.NoDowngradeGuard)
		case k.DryRun:
			return before, next, nil
		default:
			d.opt.Pipeline.Reconfigure(next.String(), next.Version)
		}
		select {
		case <-ctx.Done():
			return nil, nil, ctx.Err()
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// follows returns a test for this server and its learners that are up to date.
func (v *view) follows(self int64) func(sid int64) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	in := map[int64]bool{self: true}
	for _, l := range v.learners {
		in[l.sid] = in[l.sid] || l.synced
	}
	return func(sid int64) bool { return in[sid] }
}
