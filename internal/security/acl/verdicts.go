// SPDX-License-Identifier: Apache-2.0

package acl

import (
	"slices"
	"sync/atomic"
	"unsafe"

	"paddock/proto"
)

// verdicts caches permission checks against long ACLs. Searching tens of thousands of entries
// takes a millisecond. The check runs under contended locks, once for each watching client at
// each change of the znode.
type verdicts [64]atomic.Pointer[verdict]

// verdict is the result of one check. It keeps the list alive, so that no other list can get
// the same address.
type verdict struct {
	list    []proto.ACL
	perm    int32
	ids     []ID
	allowed bool
}

// shortList is the length up to which an ACL is searched without the cache.
const shortList = 32

// of returns the cached result, or calls find and caches its result.
func (v *verdicts) of(list []proto.ACL, perm int32, ids []ID, find func([]proto.ACL, int32, []ID) bool) bool {
	first := unsafe.SliceData(list)
	h := uintptr(unsafe.Pointer(first))>>6 + uintptr(perm)
	for _, id := range ids {
		for i := range len(id.ID) {
			h = h*31 + uintptr(id.ID[i])
		}
	}
	slot := &v[h%uintptr(len(v))]
	if d := slot.Load(); d != nil && unsafe.SliceData(d.list) == first && len(d.list) == len(list) && d.perm == perm && slices.Equal(d.ids, ids) {
		return d.allowed
	}
	d := &verdict{list, perm, slices.Clone(ids), find(list, perm, ids)}
	slot.Store(d)
	return d.allowed
}
