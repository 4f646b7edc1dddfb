// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"errors"
	"fmt"
	"net/url"
	"slices"

	"paddock/internal/server/ensemble"
	"paddock/proto"
)

// followers lists the other members as the leader sees them, and the servers that learn from it
// without being members.
func (a *Admin) followers(url.Values) (Object, error) {
	h := a.health()
	switch {
	case a.src.Peer == nil:
		return nil, errAlone
	case !h.Serving:
		return nil, errors.New("this server has no leader")
	case h.Mode != "leader":
		return nil, fmt.Errorf("%w, server %d does", ensemble.ErrNotLeader, h.Leader)
	}
	last := a.src.Pipeline.LastProposed() // before the acknowledgements, so that waiting for it adds no lag
	learners := map[int64]ensemble.Learner{}
	var ids []int64
	for _, l := range a.src.Peer.Learners() {
		if old, ok := learners[l.Sid]; !ok || l.Silent < old.Silent { // its old link may still be open
			learners[l.Sid], ids = l, append(ids, l.Sid)
		}
	}
	for _, m := range h.Membership.Members {
		ids = append(ids, m.ID)
	}
	slices.Sort(ids)
	var list []Object
	for _, id := range slices.Compact(ids) {
		l, connected := learners[id]
		role := "non-voting"
		if m, member := h.Membership.Member(id); l.Observer || !connected && m.Observer {
			role = "observer"
		} else if member && !m.Observer {
			role = "follower"
		}
		if id != h.Sid {
			list = append(list, append(Object{{"sid", id}, {"role", role}}, linkFields(l, connected, last)...))
		}
	}
	return Object{{"leader_id", h.Sid}, {"last_zxid", last.String()}, {"followers", list}}, nil
}

func linkFields(l ensemble.Learner, connected bool, last proto.Zxid) Object {
	var address, acked, lag, queued, silent any
	state := "not-connected"
	if connected {
		state, address, queued, silent = "syncing", l.Peer, l.QueuedBytes, l.Silent.Milliseconds()
	}
	if l.Synced {
		state = "synced"
	}
	if l.Synced && !l.Observer {
		acked, lag = l.Acked.String(), max(0, int64(last-l.Acked))
	}
	return Object{{"state", state}, {"address", address}, {"last_zxid", acked}, {"lag", lag}, {"queued_bytes", queued}, {"silent_ms", silent}}
}
