// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"maps"
	"slices"
	"sync"

	"paddock/proto"
)

// proposalTable lets the applier find the request behind a transaction: by zxid if this server proposed it, and by
// session id for a createSession. Its lock is a leaf lock.
type proposalTable struct {
	mu       sync.Mutex
	proposed []*queuedRequest // this server's uncommitted proposals, in zxid order
	added    int64            // number of proposals since the start
	lost     []*queuedRequest // proposals that will never be committed
	// creating holds this server's unfinished createSession requests, by session id. A handshake's request has a
	// client; one that upgrades a local session has none.
	creating map[int64]*queuedRequest
}

// add records proposals. last is the last zxid of the epoch. Proposals beyond it are lost, because the next epoch uses
// their zxids for other transactions.
func (t *proposalTable) add(list []*queuedRequest, last proto.Zxid) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.added += int64(len(list))
	for _, r := range list {
		if r.write.Txn.Zxid <= last {
			t.proposed = append(t.proposed, r)
		} else {
			t.lost = append(t.lost, r)
		}
	}
}

// take removes and returns the proposal with zxid z, or nil. Any earlier proposal is lost: commits arrive in order, so
// it was skipped by an epoch change.
func (t *proposalTable) take(z proto.Zxid) *queuedRequest {
	t.mu.Lock()
	defer t.mu.Unlock()
	for len(t.proposed) > 0 && t.proposed[0].write.Txn.Zxid <= z {
		r := t.proposed[0]
		t.proposed[0], t.proposed = nil, t.proposed[1:]
		if r.write.Txn.Zxid == z {
			return r
		}
		t.lost = append(t.lost, r)
	}
	return nil
}

// takeAll removes and returns all proposals.
func (t *proposalTable) takeAll() []*queuedRequest {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := append(t.lost, t.proposed...)
	t.proposed, t.lost = nil, nil
	return all
}

func (t *proposalTable) addCreateSession(r *queuedRequest) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.creating[r.write.Session] = r
}

// takeCreateSession removes and returns the createSession request that a transaction with this session and type
// completes, or nil.
func (t *proposalTable) takeCreateSession(session int64, typ proto.OpCode) *queuedRequest {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.creating[session]
	if r == nil || r.client == nil && typ != proto.OpCreateSession { // not the upgrade, but an earlier write that failed
		return nil
	}
	delete(t.creating, session)
	return r
}

// findPendingCreates returns the createSession requests that satisfy match, ordered by session id. It also removes them
// if remove is set.
func (t *proposalTable) findPendingCreates(remove bool, match func(*queuedRequest) bool) (list []*queuedRequest) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(t.creating)) {
		if r := t.creating[id]; match(r) {
			list = append(list, r)
			if remove {
				delete(t.creating, id)
			}
		}
	}
	return list
}
