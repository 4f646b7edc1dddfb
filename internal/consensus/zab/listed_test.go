// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"slices"
	"testing"

	"paddock/internal/consensus/quorum"
	"paddock/proto"
)

// Behind NAT, the leader's own line has ports that only the leader can use.
func TestProposedMembershipHasTheListedAddresses(t *testing.T) {
	b := newManaged(t, true)
	listed, _ := b.p.managed.List().Member(1)
	inside := listed
	inside.Addrs = []quorum.Addr{{Host: "0.0.0.0", QuorumPort: 7, ElectionPort: 8}}
	b.p.proposed(threeMembers(5<<32 | 1).With(inside))
	if got, _ := b.p.proposedConfig.Member(1); !slices.Equal(got.Addrs, listed.Addrs) {
		t.Errorf("server 1 would be dialled at %v, want %v", got.Addrs, listed.Addrs)
	}
}

func TestVotesHideTheVersionOnlyFromApache(t *testing.T) {
	const version = 5<<32 | 1
	for name, tc := range map[string]struct {
		list     *quorum.Config
		extra    *Extra
		reconfig bool
		want     int64
	}{
		"Apache":                    {list: threeMembers(0)},
		"Apache with other members": {list: voters(0, 1, 2, 3, 4), want: version},
		"Apache with reconfig":      {list: threeMembers(0), reconfig: true, want: version},
		"paddock":                   {list: threeMembers(0), extra: &Extra{}, want: version},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, Options{Reconfig: tc.reconfig}, State{
				Sid: 3, AcceptedEpoch: 5, CurrentEpoch: 5, LastZxid: version, Committed: threeMembers(version),
				Managed: &Managed{DesiredMembers: quorum.DesiredMembers{Self: 3, List: threeMembers(0)}},
			})
			b.step(Tick{})
			b.votes = nil
			note := proto.Notification{State: proto.Looking, Leader: 1, Version: 2}
			b.step(Notified{From: 1, Note: note, Config: tc.list, Extra: tc.extra})
			want := threeMembers(tc.want).String()
			if len(b.votes) != 1 || b.votes[0].Note.Config != want {
				t.Errorf("the responses are %+v, want one with the membership %q", b.votes, want)
			}
		})
	}
}
