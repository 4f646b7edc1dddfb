// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"fmt"
	"testing"
	"time"

	"paddock/internal/server/ensemble"
)

func TestLag(t *testing.T) {
	for want, l := range map[string]ensemble.Learner{
		"[{state synced} {address a:1} {last_zxid 0x200000003} {lag 7} {queued_bytes 9} {silent_ms 2000}]": {
			Peer: "a:1", Synced: true, Acked: 0x200000003, QueuedBytes: 9, Silent: 2 * time.Second},
		"[{state syncing} {address a:1} {last_zxid <nil>} {lag <nil>} {queued_bytes 0} {silent_ms 0}]": {Peer: "a:1"},
	} {
		if got := fmt.Sprint(linkFields(l, true, 0x20000000a)); got != want {
			t.Errorf("got %s\nwant %s", got, want)
		}
	}
}
