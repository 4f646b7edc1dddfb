// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"testing"

	"paddock/internal/data/tree"
	"paddock/proto"
)

// The tree goes wrong before a failed request, which has no digest.
func TestFailedRequestCarriesTheComparisonOn(t *testing.T) {
	p := &Pipeline{}
	p.tree = tree.New()
	defer p.tree.Close()
	write := &proto.Txn{Zxid: 1, Type: proto.OpCreate, Digest: proto.TxnDigest{Version: proto.DigestVersion, Tree: 7}}
	p.match.applied(7, write)
	p.match.applied(8, &proto.Txn{Zxid: 2, Type: proto.OpError})
	if got, _ := p.Match(); got != (Match{Zxid: 2}) {
		t.Errorf("the comparison is %+v", got)
	}
	if got := p.match.shown; got != (Digest{2, 7}) {
		t.Errorf("the proof is %+v, which no follower has compared", got)
	}
}
