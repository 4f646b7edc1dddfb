// SPDX-License-Identifier: Apache-2.0

package tree

import "unsafe"

// memory allocates the chunks that hold nodes, names, data and the index. A small tree
// maps each chunk separately. A larger one takes them from extents on huge pages: a lookup
// among a million znodes touches half a dozen distant addresses, and with small pages the
// TLB misses cost more than the lookup.
//
// The system may refuse memory, because of ulimit -v or strict overcommit. A committed
// transaction must still succeed, so one extent is reserved in advance. While that
// reservation fails, the tree must not grow (see Room). Transactions already proposed use
// the current extent of 32 MiB, and then the heap.
type memory struct {
	extents [][]byte
	rest    []byte // unused part of the current extent
	next    []byte // the spare extent
	taken   int
	refused bool // simulates a system without memory, for tests
	onHeap  bool // see NewOnHeap
}

const (
	smallTree   = 8 << 20  // chunks are mapped separately up to this many bytes
	extentBytes = 32 << 20 // a multiple of largePage
	largePage   = 2 << 20
)

// get returns n zeroed bytes; n divides largePage.
func (m *memory) get(n int) []byte {
	if m.onHeap {
		return make([]byte, n)
	}
	m.taken += n
	if m.taken <= smallTree {
		if b := m.reserve(n); b != nil {
			return b
		}
		return make([]byte, n)
	}
	if len(m.rest) < n {
		m.prepare()
		if m.next == nil {
			return make([]byte, n)
		}
		m.rest, m.next = m.next, nil
		m.prepare()
	}
	b := m.rest[:n:n]
	m.rest = m.rest[n:]
	return b
}

// prepare tries to reserve a spare extent if there is none.
func (m *memory) prepare() {
	if m.next != nil {
		return
	}
	if b := m.reserve(extentBytes + largePage); b != nil {
		skip := -int(address(b)) & (largePage - 1)
		m.next = b[skip : skip+extentBytes]
		huge(m.next)
	}
}

func (m *memory) reserve(n int) []byte {
	if m.refused {
		return nil
	}
	b := reserve(n)
	if b != nil {
		m.extents = append(m.extents, b)
	}
	return b
}

// discard lets the system take the pages of b back. They read as zeros afterwards, or as before.
//
// The extent of b gets no more huge pages. Otherwise the kernel would soon fill the gap again, to make one.
func (m *memory) discard(b []byte) {
	for _, extent := range m.extents {
		if offset := address(b) - address(extent); offset < uintptr(len(extent)) {
			notHuge(extent)
			discard(b)
			return
		}
	}
}

func address(b []byte) uintptr { return uintptr(unsafe.Pointer(unsafe.SliceData(b))) }

// short reports whether the system has refused the next extent.
func (m *memory) short() bool { return m.taken > smallTree && m.next == nil }

func (m *memory) close() {
	for _, b := range m.extents {
		release(b)
	}
	*m = memory{onHeap: m.onHeap}
}
