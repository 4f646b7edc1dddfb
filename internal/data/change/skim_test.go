// SPDX-License-Identifier: Apache-2.0

package change

import (
	"slices"
	"strings"
	"testing"

	"paddock/proto"
)

func TestSkimAgreesWithDecoding(t *testing.T) {
	open := []proto.ACL{{Perms: proto.PermAll, Scheme: "world", ID: "anyone"}}
	steps := []proto.SubTxn{
		{Type: proto.OpCreate, Body: &proto.CreateTxn{Path: "/a", ACL: open, ParentCversion: -1}},
		{Type: proto.OpCreate2, Body: &proto.CreateTxn{Path: "/lock", ACL: open, Ephemeral: true}},
		{Type: proto.OpCreateContainer, Body: &proto.CreateContainerTxn{Path: "/box", ACL: open}},
		{Type: proto.OpCreateTTL, Body: &proto.CreateTTLTxn{Path: "/ttl", ACL: open, TTL: 1 << 39}},
		{Type: proto.OpSetData, Body: &proto.SetDataTxn{Path: "/b", Data: []byte("value"), Version: 2}},
		{Type: proto.OpSetACL, Body: &proto.SetACLTxn{Path: "/c", ACL: open}},
		{Type: proto.OpDelete, Body: &proto.DeleteTxn{Path: "/d"}},
		{Type: proto.OpDeleteContainer, Body: &proto.DeleteTxn{Path: "/box"}},
	}
	check := proto.SubTxn{Type: proto.OpCheck, Body: &proto.CheckTxn{Path: "/e"}}
	multi := proto.SubTxn{Type: proto.OpMulti, Body: &proto.MultiTxn{Ops: append(slices.Clone(steps), check)}}
	for _, step := range append(steps, multi) {
		for _, digest := range []proto.TxnDigest{{}, {Version: proto.DigestVersion, Tree: 1<<63 + 5}} {
			txn := proto.Txn{Session: 7, Cxid: 8, Zxid: 9, Time: 10, Type: step.Type, Body: step.Body, Digest: digest}
			encoded, hasDigest := txn.Append(nil), digest.Version != 0
			var got, want []Glimpse
			for c := range All(&txn) {
				want = append(want, Glimpse{c.Op, c.Path, proto.IsEphemeral(c.Owner)})
			}
			var header proto.Txn
			skimmed := Skim(&header, encoded, hasDigest, func(g Glimpse) bool {
				g.Path = strings.Clone(g.Path)
				got = append(got, g)
				return false
			})
			txn.Session, txn.Cxid, txn.Body = 0, 0, nil
			if !skimmed || header != txn || !slices.Equal(got, want) {
				t.Errorf("%s: got %t, %+v and %v, want %+v and %v", step.Type, skimmed, header, got, txn, want)
			}
			last := want[len(want)-1]
			if Skim(new(proto.Txn), encoded, hasDigest, func(g Glimpse) bool { return g == last }) {
				t.Errorf("%s: the wanted %v is skipped", step.Type, last)
			}
			if Skim(new(proto.Txn), encoded, !hasDigest, func(Glimpse) bool { return false }) {
				t.Errorf("%s: skipped, although its digest is in doubt", step.Type)
			}
		}
	}
}

func TestSkimLeavesOtherTransactionsToTheDecoder(t *testing.T) {
	deletion := proto.SubTxn{Type: proto.OpDelete, Body: &proto.DeleteTxn{Path: "/a"}}
	failure := proto.SubTxn{Type: proto.OpError, Body: &proto.ErrorTxn{Err: proto.ErrNoNode}}
	check := proto.SubTxn{Type: proto.OpCheck, Body: &proto.CheckTxn{Path: "/a"}}
	multi := func(ops ...proto.SubTxn) []byte {
		return (&proto.Txn{Type: proto.OpMulti, Body: &proto.MultiTxn{Ops: ops}}).Append(nil)
	}
	whole := multi(deletion, deletion)
	for name, encoded := range map[string][]byte{
		"a failed multi": multi(deletion, failure),
		"only a check":   multi(check),
		"a cut multi":    whole[:len(whole)-1],
		"a cut header":   whole[:20],
		"a failed write": (&proto.Txn{Type: failure.Type, Body: failure.Body}).Append(nil),
		"a session's end": (&proto.Txn{Type: proto.OpCloseSession,
			Body: &proto.CloseSessionTxn{Paths: []string{"/a"}}}).Append(nil),
	} {
		if Skim(new(proto.Txn), encoded, false, func(Glimpse) bool { return false }) {
			t.Errorf("%s is skipped", name)
		}
	}
}
