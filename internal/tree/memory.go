// SPDX-License-Identifier: Apache-2.0

package tree

import "unsafe"

// memory hands out the chunks that nodes, names, data and index are kept in. A
// small tree gets them one by one. A larger one gets them out of extents on
// large pages: to look up one znode among a million touches half a dozen places
// that are far apart, and with small pages the search for each page's address
// costs more than the lookup.
//
// The system may refuse memory: by ulimit -v, or where it promises no more than it
// has. A committed transaction has to find some all the same, so one extent is had in
// advance. While there is none the tree is not to grow any more: see Room. What is
// proposed by then finds room in the extent that was the next until now, which is
// 32 MiB, and past that in the collector's heap.
type memory struct {
	extents [][]byte
	rest    []byte // of the last extent
	next    []byte // the extent after it
	taken   int
	refused bool // the system gives no more; set by tests alone
}

const (
	smallTree   = 8 << 20  // bytes up to which chunks come one by one
	extentBytes = 32 << 20 // room for chunks, a multiple of the large page
	largePage   = 2 << 20
)

// get returns n zeroed bytes; n divides largePage.
func (m *memory) get(n int) []byte {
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

// prepare sees to it that there is a next extent, if the system has memory.
func (m *memory) prepare() {
	if m.next != nil {
		return
	}
	if b := m.reserve(extentBytes + largePage); b != nil {
		skip := -int(uintptr(unsafe.Pointer(unsafe.SliceData(b)))) & (largePage - 1)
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

// short reports whether the system has refused the next extent.
func (m *memory) short() bool { return m.taken > smallTree && m.next == nil }

func (m *memory) close() {
	for _, b := range m.extents {
		release(b)
	}
	*m = memory{}
}
