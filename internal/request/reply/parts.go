// SPDX-License-Identifier: Apache-2.0

package reply

import (
	"encoding/binary"
	"slices"
	"time"
)

// This file lets a reply be written while it is built, so that it may be larger than the memory for it.
// The first part begins with Header.Start, AddPart takes all parts but the last, and FillLast ends the reply.

// Start appends the beginning of a frame whose record will have so many bytes.
func (h *Header) Start(b []byte, recordLen int) []byte {
	start := len(b)
	b = AppendHeader(b, h)
	binary.BigEndian.PutUint32(b[start:], uint32(HeaderLen-4+recordLen))
	return b
}

// AddPart queues the next bytes of a slot's reply. The queue keeps part.
func (q *Queue) AddPart(s *Slot, part []byte) { q.addPart(s, &Buffer{Bytes: part}) }

func (q *Queue) addPart(s *Slot, part *Buffer) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if s == nil || q.discarded {
		return
	}
	own := new(Slot)
	q.slots = slices.Insert(q.slots, slices.Index(q.slots, s), own)
	q.fill(own, part)
}

// FillLast is like Fill for the last part of a frame of frameLen bytes.
func (q *Queue) FillLast(s *Slot, part []byte, h *Header, frameLen int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if s == nil || q.discarded {
		return
	}
	q.stats.count(h)
	q.stats.Sizes.count(frameLen)
	q.fill(s, &Buffer{Bytes: part})
}

// Shared is a buffer or a vector that several responses contain. Nobody may modify it. The zero value is no field.
type Shared struct {
	Count int // of the bytes or elements
	Bytes []byte
	Fresh bool // Bytes were allocated for this response, and become garbage after the last one
}

// FillShared is like Fill, but inserts shared as the record's first field. A large one is not copied.
// The budget counts it in full for each queue, because any of them may be its last holder.
func (q *Queue) FillShared(s *Slot, frame []byte, shared Shared, h *Header) {
	if shared.Bytes == nil {
		q.Fill(s, frame, h)
		return
	}
	if shared.Fresh {
		q.budget.discard(int64(len(shared.Bytes)))
	}
	frameLen := FrameLen(frame, shared)
	head := binary.BigEndian.AppendUint32(h.Start(nil, frameLen-HeaderLen), uint32(shared.Count))
	if frameLen <= Small { // a copy costs less than a write for each part
		q.FillLast(s, slices.Concat(head, shared.Bytes, frame[HeaderLen:]), h, frameLen)
		return
	}
	q.AddPart(s, head)
	q.addPart(s, &Buffer{Bytes: shared.Bytes, shared: true})
	q.FillLast(s, frame[HeaderLen:], h, frameLen)
}

// FrameLen returns the number of bytes that FillShared queues.
func FrameLen(frame []byte, shared Shared) int {
	if shared.Bytes == nil {
		return len(frame)
	}
	return len(frame) + 4 + len(shared.Bytes)
}

func (q *Queue) fill(s *Slot, b *Buffer) {
	b.filled = true
	s.filled, s.reply = true, b
	q.queued += len(b.Bytes)
	q.filled += len(b.Bytes)
	q.advance()
	q.account()
}

// WaitPartRoom waits at most d until there is room for another part, and reports whether there is.
// Events do not count: those behind the slot cannot leave before its last part.
func (q *Queue) WaitPartRoom(d time.Duration) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.hasPartRoom() {
		return true
	}
	timer := time.AfterFunc(d, func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.taken.Broadcast()
	})
	defer timer.Stop()
	q.taken.Wait()
	return q.hasPartRoom()
}

// hasPartRoom leaves half of the budget alone. A long answer would otherwise keep the budget full, and
// other clients' large answers would wait until its end.
func (q *Queue) hasPartRoom() bool {
	withinLimit := q.limit == 0 || q.filled < q.limit
	return q.filled <= Small || withinLimit && q.budget.Used() < q.budget.Capacity()/2
}
