// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"testing"

	"paddock/internal/security/acl"
)

// The counter repeats if the clock is set back, and when it wraps.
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
