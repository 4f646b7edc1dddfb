// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"testing"
	"time"

	"paddock/internal/config/limit"
	"paddock/internal/security/acl"
	"paddock/internal/test/testutil"
	"paddock/proto"
)

// The server loses its quorum while it holds a request. Another server may then expire the session.
func TestHeldClientHearsNothingAfterItsLease(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		const timeout = 4 * time.Second
		r := newRig(t, func(o *Options) {
			o.MinSessionTimeout, o.MaxSessionTimeout = timeout, timeout
			o.Rules = []limit.Rule{{Name: "app", Who: acl.ID{Scheme: limit.Path, ID: "/"}, Bytes: 1, Connections: limit.Unlimited}}
		})
		w := r.connect()
		r.p.Leases().Set(LeaderContact{})
		read := get("/", false)
		w.send(read.op, read.rec) // a debt of more than a minute
		w.read()

		w.send(read.op, read.rec)
		if !w.hung || r.p.Now() > timeout {
			t.Errorf("the client is held until %v; disconnected: %v", r.p.Now(), w.hung)
		}
		if len(w.in) > 0 {
			t.Errorf("the client gets %x", w.in)
		}
	})
}

// A client says who it is only after it has got its session.
func TestRefusedClientLeavesNoSession(t *testing.T) {
	for _, tc := range []struct {
		name          string
		others        int64 // sessions
		user          string
		served, stays bool
	}{
		{name: "many sessions", others: 2560, user: "bob"},
		{name: "few sessions", user: "bob", stays: true},
		{name: "another user", others: 2560, user: "ann", stays: true},
		{name: "a session that was used", others: 2560, user: "bob", served: true, stays: true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := newRig(t, func(o *Options) {
				o.Rules = []limit.Rule{{Name: "app", Who: acl.ID{Scheme: "digest", ID: "bob"}, Connections: 0}}
			})
			r.limitData(smallLimit, 0)
			for id := range tc.others {
				r.p.sessions.Add(id+1, 3_600_000, 0)
			}
			w := r.connect()
			if tc.served {
				w.does(get("/", false))
			}
			w.send(proto.OpAuth, &proto.Auth{Scheme: "digest", Auth: []byte(tc.user + ":password")})
			w.end()
			r.p.Detach(w.c)
			r.commitAll()
			if stays := r.p.sessions.Get(w.c.session.ID()) != nil; stays != tc.stays {
				t.Errorf("the session stays: %v", stays)
			}
		})
	}
}
