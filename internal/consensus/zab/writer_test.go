// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"slices"
	"testing"

	"paddock/proto"
)

// The identity is the example of docs/protocol/quorum.md#writers, which other releases send and read.
func TestWriterInAProposal(t *testing.T) {
	const writer = "10.0.0.7 digest:alice,sasl:bob"
	auth := []proto.ClientInfo{{Scheme: "paddock-writer", User: writer}}
	if got := entryOf(&Packet{Packet: proto.Packet{Auth: auth}}).Writer; got != writer {
		t.Errorf("read the writer %q, want %q", got, writer)
	}
	if got := proposal(proto.PacketProposal, Entry{Writer: writer}).Auth; !slices.Equal(got, auth) {
		t.Errorf("sent %v, want %v", got, auth)
	}
}
