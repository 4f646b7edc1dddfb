// SPDX-License-Identifier: Apache-2.0

package acl

import (
	"fmt"
	"slices"
	"sync"
	"testing"

	"paddock/proto"
)

// TestLongLists: what is remembered of long lists is what looking finds, for several
// goroutines at once, and looking is seldom.
func TestLongLists(t *testing.T) {
	a, err := New(Options{DigestEnabled: true})
	if err != nil {
		t.Fatal(err)
	}
	var lists [][]proto.ACL
	for k := range 40 {
		list := make([]proto.ACL, shortList+1+k)
		for i := range list {
			list[i] = proto.ACL{Perms: 1 << (i % 5), Scheme: IP, ID: fmt.Sprintf("10.0.%d.%d", k%7, i)}
		}
		lists = append(lists, list)
	}
	var all sync.WaitGroup
	for g := range 4 {
		all.Go(func() {
			for round := range 20 {
				for k, list := range lists {
					ids := []ID{{IP, fmt.Sprintf("10.0.%d.%d", (k+g)%7, round)}}
					for perm := int32(1); perm < 32; perm <<= 1 {
						if got, want := a.Allowed(list, perm, ids), a.entitled(list, perm, ids); got != want {
							t.Errorf("list %d, perm %d, %v: %v, want %v", k, perm, ids, got, want)
						}
					}
				}
			}
		})
	}
	all.Wait()

	looked := 0
	look := func([]proto.ACL, int32, []ID) bool { looked++; return true }
	var v verdicts
	ids := []ID{{IP, "10.1.1.1"}}
	for range 100 {
		v.of(lists[0], 1, slices.Clone(ids), look)
	}
	if looked != 1 {
		t.Errorf("looked %d times for one question", looked)
	}
}

// A long list is searched once, also if it is the world's entry at its end that grants access.
func TestLongListOpenToTheWorld(t *testing.T) {
	a, err := New(Options{})
	if err != nil {
		t.Fatal(err)
	}
	list := append(slices.Repeat([]proto.ACL{{Perms: 1, Scheme: IP, ID: "10.0.0.1"}}, shortList), proto.ACL{Perms: 1, Scheme: World, ID: anyone})
	if !a.Allowed(list, 1, nil) || a.Allowed(list, 2, nil) {
		t.Error("the world's entry grants other permissions than it has")
	}
	if !a.verdicts.of(list, 1, nil, func([]proto.ACL, int32, []ID) bool { return false }) {
		t.Error("the result was not cached")
	}
}
