// SPDX-License-Identifier: Apache-2.0

package consistency

import (
	"fmt"
	"sync"
	"time"

	"paddock/proto"
)

// History records the operations of concurrent clients.
type History struct {
	start time.Time

	mu      sync.Mutex
	entries []Entry
}

// NewHistory begins a history now.
func NewHistory() *History { return &History{start: time.Now()} }

// Call records that op is about to be sent as request xid of a session, and returns an
// index for Return. Until then the outcome is unknown, and op may take effect at any time.
func (h *History) Call(client int, session proto.SessionID, xid int32, op Op) int {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.entries = append(h.entries, Entry{Client: client, Session: session, Xid: xid, Op: op, Result: Result{Unknown: true}, Call: time.Since(h.start)})
	return len(h.entries) - 1
}

// Return records the result of operation i. An Unknown result means that the operation has
// taken effect by now or never will, as with the end of an expired session.
func (h *History) Return(i int, r Result) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.entries[i].Result, h.entries[i].Return = r, time.Since(h.start)
}

// Entries returns what was recorded so far.
func (h *History) Entries() []Entry {
	h.mu.Lock()
	defer h.mu.Unlock()
	return append([]Entry(nil), h.entries...)
}

// Len is the number of operations so far.
func (h *History) Len() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.entries)
}

// Logged looks up the zxid of a request's transaction in the server's log. A closeSession
// without a request has xid 0.
type Logged func(session proto.SessionID, xid int32, typ proto.OpCode) (proto.Zxid, bool)

// Resolve fills in a history's zxids from the log. Without them, each operation of unknown
// outcome doubles the orders to try. It drops unacknowledged writes that the log lacks. It
// returns an error if an acknowledged write is missing or has another zxid.
func Resolve(h []Entry, log Logged) ([]Entry, error) {
	out := make([]Entry, 0, len(h))
	for _, e := range h {
		if writes(e.Op.Type) {
			z, ok := log(e.Session, e.Xid, e.Op.Type)
			if !e.Result.Unknown && (!ok || z != e.Result.Zxid) {
				return nil, fmt.Errorf("acknowledged as %v, in the log as %v (found: %v): session %v xid %d: %v", e.Result.Zxid, z, ok, e.Session, e.Xid, e)
			}
			if e.Result.Unknown && !ok {
				continue
			}
			e.Result.Zxid = z
		}
		out = append(out, e)
	}
	return out, nil
}
