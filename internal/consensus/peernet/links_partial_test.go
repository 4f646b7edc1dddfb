// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"testing"
	"time"

	"paddock/internal/consensus/zab"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testutil"
	"paddock/proto"
)

// A large packet on a slow network is no silence.
func TestSlowPacketIsReported(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		parts := make(chan zab.LinkID, 1000)
		r := newLinkRig(t, func(o *LinkOptions) { o.Partial = func(k zab.LinkID) { parts <- k } })
		ln, at := rawListen(t)
		link := r.Dial(at, time.Minute)
		c := rawAccept(t, ln)
		rest := Encode(&proto.Packet{Type: proto.PacketProposal, Zxid: 1, Data: make([]byte, 1<<20)})
		testutil.Await(t, "a report of the parts", func() bool {
			c.Write(rest[:1])
			rest = rest[1:]
			return len(parts) > 0
		})
		c.Write(rest)
		if got := r.packets(link, 1); <-parts != link || len(got[0].Data) != 1<<20 {
			t.Errorf("the packet has %d bytes", len(got[0].Data))
		}
	})
}
