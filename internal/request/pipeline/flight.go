// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"maps"
	"slices"
	"sync"

	"paddock/proto"
)

// flight lets the applier find the request that a transaction answers, where no client's
// queue can: by zxid, or by the id of a new session. Its lock is taken last.
type flight struct {
	mu       sync.Mutex
	proposed []*request // by this server, in zxid order
	added    int64      // proposals since the start
	lost     []*request // proposed, and never to be committed
	// opening holds the createSession requests of this server by session. That of a
	// handshake has a client. That of a local session's upgrade has none.
	opening map[int64]*request
}

// add records proposals. Those after last, the end of the epoch, are lost: the next epoch
// has other transactions with their zxids.
func (f *flight) add(list []*request, last proto.Zxid) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.added += int64(len(list))
	for _, r := range list {
		if r.write.Txn.Zxid <= last {
			f.proposed = append(f.proposed, r)
		} else {
			f.lost = append(f.lost, r)
		}
	}
}

// take removes the proposal with zxid z and returns it, or nil. Older ones are lost,
// because z is of a later epoch.
func (f *flight) take(z proto.Zxid) *request {
	f.mu.Lock()
	defer f.mu.Unlock()
	for len(f.proposed) > 0 && f.proposed[0].write.Txn.Zxid <= z {
		r := f.proposed[0]
		f.proposed[0], f.proposed = nil, f.proposed[1:]
		if r.write.Txn.Zxid == z {
			return r
		}
		f.lost = append(f.lost, r)
	}
	return nil
}

// takeAll removes and returns all proposals.
func (f *flight) takeAll() []*request {
	f.mu.Lock()
	defer f.mu.Unlock()
	all := append(f.lost, f.proposed...)
	f.proposed, f.lost = nil, nil
	return all
}

func (f *flight) addOpening(r *request) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.opening[r.write.Session] = r
}

// takeOpening removes and returns the createSession that a transaction of that session
// and type answers, or nil.
func (f *flight) takeOpening(session int64, typ proto.OpCode) *request {
	f.mu.Lock()
	defer f.mu.Unlock()
	r := f.opening[session]
	if r == nil || r.client == nil && typ != proto.OpCreateSession { // an earlier write of a local session failed
		return nil
	}
	delete(f.opening, session)
	return r
}

// openings returns the createSession requests for which match reports true, ordered by
// session. It removes them if remove is set.
func (f *flight) openings(remove bool, match func(*request) bool) (list []*request) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(f.opening)) {
		if r := f.opening[id]; match(r) {
			list = append(list, r)
			if remove {
				delete(f.opening, id)
			}
		}
	}
	return list
}
