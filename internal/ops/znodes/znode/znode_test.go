// SPDX-License-Identifier: Apache-2.0

package znode

import (
	"encoding/json"
	"testing"

	"paddock/proto"
)

// Each field has a value of its own, so that two cannot change places.
func TestStat(t *testing.T) {
	got, err := json.Marshal(StatOf(proto.Stat{Czxid: 0xa, Mzxid: 0xb, Pzxid: 0xc, Ctime: 1, Mtime: 2, Version: 3, Cversion: 4,
		Aversion: 5, EphemeralOwner: -1, DataLength: 6, NumChildren: 7}))
	const want = `{"aclVersion":5,"cZxid":"0xa","ctime":1,"cversion":4,"dataLength":6,"dataVersion":3,` +
		`"ephemeralOwner":"0xffffffffffffffff","mZxid":"0xb","mtime":2,"numChildren":7,"pZxid":"0xc"}`
	if string(got) != want {
		t.Errorf("%s, %v", got, err)
	}
}
