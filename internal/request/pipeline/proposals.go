// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"maps"
	"slices"
	"sync"

	"paddock/proto"
)

// proposalTable lets the applier find the request that a transaction answers, where no client's
// queue can: by zxid, or by the id of a new session. Its lock is taken last.
type proposalTable struct {
	mu       sync.Mutex
	proposed []*queuedRequest // by this server, in zxid order
	added    int64            // proposals since the start
	lost     []*queuedRequest // proposed, and never to be committed
	// creating holds the createSession requests of this server by session. That of a
	// handshake has a client. That of a local session's upgrade has none.
	creating map[int64]*queuedRequest
}

// add records proposals. Those after last, the end of the epoch, are lost: the next epoch
// has other transactions with their zxids.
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

// take removes the proposal with zxid z and returns it, or nil. Older ones are lost,
// because z is of a later epoch.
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

// takeCreateSession removes and returns the createSession that a transaction of that session
// and type answers, or nil.
func (t *proposalTable) takeCreateSession(session int64, typ proto.OpCode) *queuedRequest {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.creating[session]
	if r == nil || r.client == nil && typ != proto.OpCreateSession { // an earlier write of a local session failed
		return nil
	}
	delete(t.creating, session)
	return r
}

// createSessions returns the createSession requests for which match reports true, ordered by
// session. It removes them if remove is set.
func (t *proposalTable) createSessions(remove bool, match func(*queuedRequest) bool) (list []*queuedRequest) {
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
