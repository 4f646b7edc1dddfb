// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"fmt"
	"testing"

	"paddock/proto"
)

const smallRecord = 1000

// small fails for each transaction that cannot be read again.
func (r *rig) small() {
	r.Helper()
	for i := range r.txns {
		if n := len(r.txns[i].Append(nil)); n > smallRecord {
			r.Errorf("transaction %s, of type %v, has %d bytes, and %d are read", r.txns[i].Zxid, r.txns[i].Type, n, smallRecord)
		}
	}
}

// TestCloseNamesWhatFits: a session ends with all its ephemerals, however many, in a
// transaction that can be read; it names a child of each parent.
func TestCloseNamesWhatFits(t *testing.T) {
	r := newRig(t, func(o *Options) { o.MaxRecord = smallRecord })
	a := r.connect()
	for i := range 100 {
		if i == 50 {
			r.commitAll()
		}
		up := fmt.Sprintf("/up%d", i/10)
		if i%10 == 0 {
			a.send(proto.OpCreate, mk(up, 0).rec)
		}
		a.send(proto.OpCreate, mk(fmt.Sprintf("%s/ephemeral%d", up, i), proto.FlagEphemeral).rec)
		a.end()
	}
	if got := a.ask(proto.OpCloseSession, &proto.CloseSessionTxn{}); got.code != proto.OK {
		t.Error(got)
	}
	r.small()
	last := r.txns[len(r.txns)-1].Body.(*proto.CloseSessionTxn)
	parents := map[string]bool{}
	for _, p := range last.Paths {
		parents[p[:4]] = true
	}
	if len(parents) != 10 || len(last.Paths) < 30 {
		t.Errorf("named are %d znodes of %d parents", len(last.Paths), len(parents))
	}
	if got := r.paths(); len(got) != 10 {
		t.Errorf("left is %q", got)
	}
	r.nothingInFlight()
}

// TestTooLargeAsPrepared: what would be too large with all that the client is for
// "auth", or with the numbers of sequential znodes, is declined and changes nothing.
func TestTooLargeAsPrepared(t *testing.T) {
	mine := []proto.ACL{{Perms: proto.PermAll, Scheme: "auth"}}
	own := func(path string, flags int32) step {
		return step{proto.OpCreate, &proto.Create{Path: path, ACL: mine, Flags: flags}}
	}
	var sequential []step
	for range 14 {
		sequential = append(sequential, step{proto.OpCreate, &proto.Create{Path: "/sequential", ACL: everyone, Flags: proto.FlagSequential}})
	}
	for _, tc := range []struct {
		name string
		ids  int
		ask  step
		code proto.Code
	}{
		{"create", 10, own("/a", 0), proto.OK},
		{"create by too many", 20, own("/a", 0), proto.ErrMarshalling},
		{"setACL", 10, step{proto.OpSetACL, &proto.SetACL{Path: "/there", ACL: mine, Version: -1}}, proto.OK},
		{"setACL by too many", 20, step{proto.OpSetACL, &proto.SetACL{Path: "/there", ACL: mine, Version: -1}}, proto.ErrMarshalling},
		{"multi", 3, all(own("/a", 0), own("/b", 0)), proto.OK},
		{"multi by too many", 10, all(own("/a", 0), own("/b", 0)), proto.ErrMarshalling},
		{"multi that fails", 10, all(own("/a", 0), own("/b", 0), rm("/none", -1)), proto.ErrMarshalling},
		{"few sequential znodes", 0, all(sequential[:10]...), proto.OK},
		{"many sequential znodes", 0, all(sequential...), proto.ErrMarshalling},
		{"many, and another", 0, all(append(sequential, mk("/a", 0))...), proto.ErrMarshalling},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := newRig(t, func(o *Options) { o.MaxRecord = smallRecord })
			w := r.connect()
			w.ask(proto.OpCreate, mk("/there", 0).rec)
			for i := range tc.ids {
				w.send(proto.OpAuth, &proto.Auth{Scheme: "digest", Auth: fmt.Appendf(nil, "user%02d:secret", i)})
				w.end()
			}
			before := len(r.paths())
			if got := w.ask(tc.ask.op, tc.ask.rec); got.code != tc.code {
				t.Errorf("answered with %v, want %v", got.code, tc.code)
			}
			r.small()
			if after := len(r.paths()); tc.code != proto.OK && after != before {
				t.Errorf("%d znodes, %d before", after, before)
			}
			w.ask(proto.OpCreate, mk("/next", 0).rec) // its digest is as predicted
			r.nothingInFlight()
		})
	}
}
