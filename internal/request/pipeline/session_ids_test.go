// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"testing"

	"paddock/internal/security/acl"
	"paddock/internal/test/testutil"
)

// The counter may reach the values of an earlier run, and repeats when it wraps.
func TestBoundIDsSkipLiveSessions(t *testing.T) {
	r := newRig(t, nil)
	r.p.opt.ACL.SetSubtrees([]string{"/*"})
	c := r.p.NewClient(nil, "127.0.0.1:1", "127.0.0.1")
	c.ids.Store(&[]acl.ID{{Scheme: acl.X509, ID: "CN=shop"}})
	counter := r.p.nextBound.Load()
	first := r.p.newSessionID(c)
	r.p.sessions.AddLocal(first, 30000, 0)
	for _, again := range []int64{counter, counter + 1<<38} {
		r.p.nextBound.Store(again)
		if r.p.newSessionID(c) == first {
			t.Errorf("at the counter %d, two clients share a session", again)
		}
	}
}

// An id has room only for the lowest byte of the server's id.
func TestServersThatStartTogetherIssueDistinctBoundIDs(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		issued := map[int64]int64{}
		for _, server := range []int64{266, 522} {
			r := newRig(t, func(o *Options) { o.ServerID = server })
			r.p.opt.ACL.SetSubtrees([]string{"/*"})
			c := r.p.NewClient(nil, "127.0.0.1:1", "127.0.0.1")
			c.ids.Store(&[]acl.ID{{Scheme: acl.X509, ID: "CN=shop"}})
			for range 100 {
				id := r.p.newSessionID(c)
				if other, ok := issued[id]; ok {
					t.Fatalf("the servers %d and %d both issue %#x", other, server, id)
				}
				issued[id] = server
			}
		}
	})
}
