// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"context"
	"encoding/binary"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/consensus/zab"
	"paddock/proto"
)

// view is the part of the driver's state that any goroutine may read.
type view struct {
	kept      atomic.Uint64         // calls of keptLead
	notHanded atomic.Pointer[error] // see refusedHeir

	mu              sync.Mutex
	status          zab.Status
	readOnly        bool
	changed         chan struct{} // closed by notify
	since           time.Duration // when this role was taken
	heard           time.Duration // the last packet on a learner's link
	committed, seen *quorum.Config
	pending         *quorum.Config // proposed by this leader; the peer may not know yet
	learners        map[zab.LinkID]*learnerView
	last, low, high int // bytes of proposals
}

// learnerView is what a leader reports about a learner.
type learnerView struct {
	sid      int64
	peer     net.Addr
	observer bool
	synced   bool // it was sent UPTODATE
	syncs    int  // unanswered

	offered, acked proto.Zxid // see offer

	since             time.Time
	heard             time.Duration // its last packet
	packets, requests int           // received
}

func (v *view) init(committed, seen *quorum.Config) {
	v.committed, v.seen = committed, seen
	v.changed, v.learners = make(chan struct{}), map[zab.LinkID]*learnerView{}
}

func (v *view) store(s zab.Status, now time.Duration) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if s.Role != v.status.Role {
		v.since = now
		v.last, v.low, v.high = 0, 0, 0
	}
	if s.Role != proto.Leading {
		v.pending = nil
	}
	v.status, v.heard = s, max(v.heard, now)
	v.notify()
}

// notify wakes the callers of await. mu is held.
func (v *view) notify() {
	close(v.changed)
	v.changed = make(chan struct{})
}

// keptLead records a hand-over that did not take place.
func (v *view) keptLead() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.kept.Add(1)
	v.notify()
}

// refusedHeir records why a transfer to a chosen member did not take place.
func (v *view) refusedHeir(reason error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.notHanded.Store(&reason)
	v.notify()
}

// await waits until ok accepts the status or ctx ends.
func (v *view) await(ctx context.Context, ok func(zab.Status) bool) error {
	for {
		v.mu.Lock()
		s, changed := v.status, v.changed
		v.mu.Unlock()
		if ok(s) {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (v *view) current() zab.Status {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.status
}

func (v *view) roleSince() time.Duration {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.since
}

// servingEpoch returns the epoch of this server's role, and whether that role serves.
func (v *view) servingEpoch() (epoch int64, serves bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.status.Epoch, v.status.Stage == zab.Broadcast
}

func (v *view) setReadOnly(on bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.readOnly = on
}

func (v *view) membership() *quorum.Config {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.committed
}

// adopt records the memberships that are not nil, and returns the previous committed one.
func (v *view) adopt(committed, seen *quorum.Config) (before *quorum.Config) {
	if committed == nil && seen == nil {
		return nil
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	before = v.committed
	if committed != nil {
		v.committed = committed
	}
	if seen != nil {
		v.seen = seen
	}
	if v.seen != nil && v.seen.Version <= v.committed.Version {
		v.seen = nil
	}
	return before
}

// proposed notes a membership that this leader proposes.
func (v *view) proposed(c *quorum.Config) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.pending = c
}

// memberships returns the committed membership and the newest proposed one. They are the same
// if none is pending.
func (v *view) memberships() (committed, last *quorum.Config) {
	v.mu.Lock()
	defer v.mu.Unlock()
	last = v.committed
	for _, c := range []*quorum.Config{v.seen, v.pending} {
		if c != nil && c.Version > last.Version {
			last = c
		}
	}
	return v.committed, last
}

// synced returns a test for this server and its followers that are up to date.
func (v *view) synced(self int64) func(sid int64) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	in := map[int64]bool{self: true}
	for _, l := range v.learners {
		if l.synced && !l.observer {
			in[l.sid] = true
		}
	}
	return func(sid int64) bool { return in[sid] }
}

// lookup returns a server's entry in the committed membership, and then in the proposed one if
// that differs (docs/protocol/election.md#connections).
func (v *view) lookup(sid int64) (out []quorum.Member) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, c := range []*quorum.Config{v.committed, v.seen} {
		if c == nil {
			continue
		}
		if m, ok := c.Member(sid); ok && (len(out) == 0 || !slices.Equal(out[0].Addrs, m.Addrs)) {
			out = append(out, m)
		}
	}
	return out
}

func (v *view) joined(link zab.LinkID, peer net.Addr) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.learners[link] = &learnerView{peer: peer, sid: -1, since: time.Now()}
}

// introduced records a learner's sid and kind from its first packet.
func (v *view) introduced(link zab.LinkID, packets []zab.Packet) {
	p := &packets[0]
	if p.Type != proto.PacketFollowerInfo && p.Type != proto.PacketObserverInfo {
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	l := v.learners[link]
	if l == nil {
		return
	}
	l.observer = p.Type == proto.PacketObserverInfo
	if len(p.Data) >= 8 {
		l.sid = int64(binary.BigEndian.Uint64(p.Data))
	}
}

// heardFrom counts the packets that a link has delivered.
func (v *view) heardFrom(link zab.LinkID, packets []zab.Packet, now time.Duration) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if link == v.status.Link {
		v.heard = now
	}
	if l := v.learners[link]; l != nil {
		l.heard, l.packets = now, l.packets+len(packets)
		for i := range packets {
			switch packets[i].Type {
			case proto.PacketRequest:
				l.requests++
			case proto.PacketAck:
				l.ack(packets[i].Zxid)
			}
		}
	}
}

// hostOf returns the address that a learner has connected from, or "".
func (v *view) hostOf(sid int64) string {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, l := range v.learners {
		if a, ok := l.peer.(*net.TCPAddr); ok && l.sid == sid {
			return a.AddrPort().Addr().Unmap().String()
		}
	}
	return ""
}

func (v *view) hasLearner(sid int64) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, l := range v.learners {
		if l.sid == sid {
			return true
		}
	}
	return false
}

func (v *view) left(link zab.LinkID) {
	v.mu.Lock()
	defer v.mu.Unlock()
	delete(v.learners, link)
}

// sidOf returns the id of the learner on a link, or -1.
func (v *view) sidOf(link zab.LinkID) int64 {
	v.mu.Lock()
	defer v.mu.Unlock()
	if l := v.learners[link]; l != nil {
		return l.sid
	}
	return -1
}

func (v *view) isObserver(link zab.LinkID) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	l := v.learners[link]
	return l != nil && l.observer
}

func (v *view) upToDate(link zab.LinkID) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if l := v.learners[link]; l != nil {
		l.synced = true
	}
}

// proposal counts the bytes of a proposal.
func (v *view) proposal(bytes int) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.low == 0 || bytes < v.low {
		v.low = bytes
	}
	v.high = max(v.high, bytes)
	v.last = bytes
}

// syncs adds n to a learner's unanswered syncs. An observer master counts only the answers, so
// it stays at 0.
func (v *view) syncs(link zab.LinkID, n int) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if l := v.learners[link]; l != nil {
		l.syncs = max(0, l.syncs+n)
	}
}

var roles = map[proto.PeerState]string{proto.Looking: "looking", proto.Following: "following", proto.Leading: "leading", proto.Observing: "observing"}

var stages = map[zab.Stage]string{zab.Election: "election", zab.Discovery: "discovery", zab.Synchronization: "synchronization", zab.Broadcast: "broadcast"}

// stateText formats a status as Apache's server does in its log and in mntr.
func stateText(s zab.Status) string {
	if s.Role == proto.Looking {
		return "looking"
	}
	text := roles[s.Role] + " - " + stages[s.Stage]
	if s.Stage == zab.Synchronization && s.SyncVia != "" {
		text += " - " + strings.ToLower(s.SyncVia)
	}
	return text
}
