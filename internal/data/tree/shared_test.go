// SPDX-License-Identifier: Apache-2.0

package tree

import (
	"bytes"
	"testing"

	"paddock/proto"
)

func TestSharedDataOutlivesWrites(t *testing.T) {
	for _, size := range []int{100, maxBlock - 1, maxBlock, 500_000} {
		value := func(s string) []byte { return bytes.Repeat([]byte(s), size) }
		tr := New()
		tr.do(makes("/n", value("a")))
		v := tr.View(0)
		shared := v.SharedData(v.Find("/n"))
		copied := &shared[0] != &v.Data(v.Find("/n"))[0]
		v.Close()

		applyBody(tr, proto.OpSetData, &proto.SetDataTxn{Path: "/n", Data: value("b"), Version: 1})
		tr.do(makes("/m", value("c")))
		tr.Close()
		if !bytes.Equal(shared, value("a")) {
			t.Errorf("%d bytes: the shared value has changed", size)
		}
		if copied != (size < maxBlock) {
			t.Errorf("%d bytes: copied = %v", size, copied)
		}
	}
}
