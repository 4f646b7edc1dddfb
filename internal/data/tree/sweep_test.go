// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"fmt"
	"testing"

	"paddock/proto"
)

// A writer gets the lock between the pieces, and may remove what is yet to come.
func TestEachEphemeralReleasesTheLock(t *testing.T) {
	const session, count = 7, 5*pieceNodes + 1
	tr := New()
	defer tr.Close()
	for i := range count {
		txn := makes(fmt.Sprint("/e", i), nil)
		txn.Session, txn.Body.(*proto.CreateTxn).Ephemeral = session, true
		tr.do(txn)
	}
	seen := map[string]bool{}
	tr.EachEphemeral(session, func(paths []string) {
		tr.Write(nil).Close()
		for _, p := range paths {
			seen[p] = true
		}
	})
	if len(seen) != count {
		t.Errorf("got %d paths, want %d", len(seen), count)
	}
	var end proto.Txn
	end.Session, end.Type = session, proto.OpCloseSession
	n := 0
	tr.EachEphemeral(session, func(paths []string) {
		n += len(paths)
		tr.do(end)
	})
	if n != pieceNodes {
		t.Errorf("got %d paths of a session that ended after the first %d", n, pieceNodes)
	}
}
