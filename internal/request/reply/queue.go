// SPDX-License-Identifier: Apache-2.0

package reply

import (
	"encoding/binary"
	"sync"
	"sync/atomic"
	"time"
)

// Queue holds the frames that wait for one connection. Any goroutine may add frames.
// One at a time takes them, and writes them without the lock.
type Queue struct {
	budget     *Budget
	limit      int
	onOverflow func()
	large      atomic.Bool // counted > 0

	mu        sync.Mutex
	taken     sync.Cond // queued has fallen
	ready     *Buffer   // may be written now
	slots     []*Slot   // come behind ready
	queued    int       // bytes in ready and slots
	filled    int       // of these, the replies of slots
	events    int       // bytes of events that were added since the last Take
	writing   int       // bytes between Take and Put
	blocked   int       // see Blocks; 0 unless their writer waits for the peer
	counted   int64     // bytes counted in the budget
	progress  time.Time // when the peer last took bytes that are counted
	closed    bool      // nothing more is queued
	discarded bool      // and nothing more is written
	stats     Stats     // its counts run from the last reset of either span
	earlier   *[2]Stats // by Span: the counts before that; nil until the first reset
}

// Buffer holds whole frames, or a part of one.
type Buffer struct {
	Bytes  []byte
	filled bool // it is the reply of a Slot
	shared bool // Bytes is read-only, and must not be reused
}

// HoldsSeveralFrames reports whether a buffer from Take holds more than one frame. The reply of a slot never does,
// and may begin in the middle of its frame.
func (b *Buffer) HoldsSeveralFrames() bool {
	return !b.filled && int(binary.BigEndian.Uint32(b.Bytes)) < len(b.Bytes)-4
}

var buffers = sync.Pool{New: func() any { return &Buffer{Bytes: make([]byte, 0, 8<<10)} }}

// Slot is the place of a reply that takes long to build. Later frames wait behind it.
type Slot struct {
	filled bool
	reply  *Buffer // from Fill until it is ready
	behind *Buffer
}

// Init prepares the queue. If a frame is added while more than limit bytes wait (0 means
// no limit), all is discarded and onOverflow is called. The replies of slots do not count
// for that: the budget bounds them, and a client that reads gets them at any size.
//
// Events cannot wait for the budget. So a queue also overflows if the budget is exceeded
// and its unread events take more than an equal share.
func (q *Queue) Init(budget *Budget, limit int, onOverflow func()) {
	q.budget, q.limit, q.onOverflow, q.taken.L = budget, limit, onOverflow, &q.mu
}

// tail returns the buffer that takes new frames. q.mu is held. It is never a slot's reply, which may be shared:
// a slot stays in q.slots until its reply is taken.
func (q *Queue) tail() *Buffer {
	b := &q.ready
	if n := len(q.slots); n > 0 {
		b = &q.slots[n-1].behind
	}
	if *b == nil {
		*b = buffers.Get().(*Buffer)
	}
	return *b
}

// Begin locks the queue and returns a slice to append the record of a reply to. End or
// Cancel must follow.
func (q *Queue) Begin() []byte {
	q.mu.Lock()
	return append(q.tail().Bytes, noHeader[:]...)
}

// Cancel unlocks the queue without a reply. It gives an empty buffer back, which no budget counts: the caller may now
// wait for memory, as thousands of others do.
func (q *Queue) Cancel() {
	defer q.mu.Unlock()
	if b := q.ready; b != nil && len(b.Bytes) == 0 && !b.filled {
		q.ready = nil
		buffers.Put(b)
	}
}

// End queues the reply that was appended to the slice from Begin.
func (q *Queue) End(b []byte, h *Header) {
	tail := q.tail()
	h.put(b[len(tail.Bytes):])
	q.stats.count(h)
	q.stats.Sizes.count(len(b) - len(tail.Bytes))
	q.growAndUnlock(tail, b)
}

// AddFrames queues encoded frames. If h is not nil, they count as that reply.
func (q *Queue) AddFrames(frames []byte, h *Header) {
	q.mu.Lock()
	if h != nil {
		q.stats.count(h)
	} else {
		q.stats.Sent++
		q.events += len(frames)
	}
	tail := q.tail()
	q.growAndUnlock(tail, append(tail.Bytes, frames...))
}

func (q *Queue) growAndUnlock(tail *Buffer, b []byte) {
	switch {
	case q.closed:
	case q.limit > 0 && q.queued-q.filled > q.limit, q.hoardsEvents():
		q.discard()
		defer q.onOverflow()
	default:
		q.queued += len(b) - len(tail.Bytes)
		if c := cap(tail.Bytes); c > Small && cap(b) != c {
			q.budget.discard(int64(c))
		}
		tail.Bytes = b
		q.account()
	}
	q.mu.Unlock()
}

// hoardsEvents reports whether the unread events take more than the budget can spare. q.mu is held.
func (q *Queue) hoardsEvents() bool {
	many := q.events > Small || (q.blocked > 0 && q.events > least && q.budget.exhausted())
	return many && q.budget.overdrawnBy(q.events)
}

// Hold returns the next place in the queue, for Fill.
func (q *Queue) Hold() *Slot {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed {
		return nil
	}
	s := new(Slot)
	q.slots = append(q.slots, s)
	return s
}

// Fill puts a reply into its place, also after Close, since later replies may be queued
// already. frame begins with HeaderLen bytes for the header.
func (q *Queue) Fill(s *Slot, frame []byte, h *Header) {
	h.put(frame)
	q.FillLast(s, frame, h, len(frame))
}

func (q *Queue) hasReady() bool { return q.ready != nil && len(q.ready.Bytes) > 0 }

// advance makes the next buffer ready, if no empty slot is before it.
func (q *Queue) advance() {
	for len(q.slots) > 0 && q.slots[0].filled && !q.hasReady() {
		if s := q.slots[0]; s.reply != nil {
			q.ready, s.reply = s.reply, nil
		} else {
			q.ready, q.slots = s.behind, q.slots[1:]
		}
	}
}

// account brings the budget up to date.
func (q *Queue) account() {
	n := int64(0)
	if all := q.queued + q.writing; all > Small || q.blocked > 0 {
		n = q.budget.share(int64(all + q.blocked))
	}
	if n == q.counted {
		return
	}
	if q.counted == 0 {
		q.progress = time.Now()
		q.budget.queues.Add(1)
	} else if n == 0 {
		q.budget.queues.Add(-1)
	}
	q.budget.add(n - q.counted)
	q.counted = n
	q.large.Store(n > 0)
}

// Take returns the next bytes to write. The caller calls Put when they are written. Take
// returns nil if there are none, or if another goroutine is writing.
func (q *Queue) Take() *Buffer {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.writing > 0 || !q.hasReady() {
		return nil
	}
	b := q.ready
	q.ready, q.writing, q.events = nil, len(b.Bytes), 0
	q.queued -= q.writing
	if b.filled {
		q.filled -= q.writing
	}
	if q.counted > 0 {
		q.progress = time.Now()
	}
	q.advance()
	q.taken.Broadcast()
	return b
}

// Blocks records that the writer of the buffer from Take waits for the peer, and holds so many more bytes meanwhile.
// Until Put the queue counts against the budget, however short it is: thousands of clients may stop reading.
func (q *Queue) Blocks(bytes int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.blocked = bytes
	q.account()
}

// Put gives back the buffer from Take. It reports whether the caller must Take again.
func (q *Queue) Put(b *Buffer) (more bool) {
	switch {
	case b.shared: // not ours to reuse
	case cap(b.Bytes) > Small:
		q.budget.recycle(b)
	case !b.filled:
		b.Bytes = b.Bytes[:0]
		buffers.Put(b)
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.blocked > 0 || q.writing > Small {
		q.blocked = 0
		q.taken.Broadcast()
	}
	q.writing = 0
	q.account()
	return q.hasReady()
}

// Progress records that the peer has taken a part of what is being written.
func (q *Queue) Progress() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.progress = time.Now()
}

// Stalled returns the queue's part of the budget if its peer has taken nothing for d,
// and 0 otherwise.
func (q *Queue) Stalled(d time.Duration) int64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	if time.Since(q.progress) > d {
		return q.counted
	}
	return 0
}

// Idle reports whether all is written.
func (q *Queue) Idle() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.writing == 0 && !q.hasReady() && len(q.slots) == 0
}

// Close drops all later frames. Those that are queued are still written.
func (q *Queue) Close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed = true
}

// Closed reports whether new frames are dropped.
func (q *Queue) Closed() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.closed
}

// Discard drops the queued frames and all later ones.
func (q *Queue) Discard() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.discard()
}

func (q *Queue) discard() {
	q.closed, q.discarded = true, true
	q.budget.discard(int64(q.queued))
	q.ready, q.slots, q.queued, q.filled = nil, nil, 0, 0
	q.account()
	q.taken.Broadcast()
}

// crowded is how many bytes may wait before no further read is answered. A client that
// asks for much at once gets it as fast as it reads.
const crowded = 1 << 20

// Crowded reports whether the caller should call WaitRoom before it adds a reply.
func (q *Queue) Crowded() bool {
	if !q.large.Load() && !q.budget.exhausted() {
		return false
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.crowded()
}

func (q *Queue) crowded() bool {
	if q.budget.exhausted() {
		return q.queued > least || q.blocked > 0
	}
	// Most of the budget is kept for clients without a backlog, so that they seldom wait for stalled ones.
	backlog := max(q.queued, q.writing) > Small
	return q.queued > crowded || backlog && q.budget.Used() > q.budget.Capacity()/4
}

// WaitRoom blocks while the queue is crowded. Another goroutine must be writing it.
func (q *Queue) WaitRoom() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for q.crowded() {
		q.taken.Wait()
	}
}

// Stats returns the statistics of the connection.
func (q *Queue) Stats() Stats { return q.StatsOf(Connection) }

// StatsOf returns the statistics since the last reset of span.
func (q *Queue) StatsOf(span Span) Stats {
	q.mu.Lock()
	defer q.mu.Unlock()
	s := q.stats
	if q.earlier != nil {
		s.Add(&q.earlier[span])
	}
	return s
}

// ResetStats begins span anew. LastZxid stays, because it says what the client has seen.
func (q *Queue) ResetStats(span Span) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.earlier == nil {
		q.earlier = new([2]Stats)
	}
	s := &q.stats
	q.earlier[Connection].Add(s)
	q.earlier[Server].Add(s)
	q.earlier[span] = Stats{}
	*s = Stats{LastOp: s.LastOp, LastXid: s.LastXid, LastZxid: s.LastZxid, LastSent: s.LastSent, LastLatency: s.LastLatency}
	if span == Connection {
		s.LastXid, s.LastLatency = -1, 0
	}
}
