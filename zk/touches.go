// SPDX-License-Identifier: Apache-2.0

package zk

import "time"

// touches works out when the leader last touched the session, at the earliest.
//
// A handshake touches the session on the leader. A request touches it only on the
// client's server, which reports that when the leader next pings it
// (docs/protocol/sessions.md). The leader pings twice in a tick, and by default a
// timeout is at least two ticks. So an answered probe shows that the leader knows of
// the requests that were answered a quarter of the timeout before it.
type touches struct {
	reported time.Duration // the leader touched the session at this time or later
	recent   [16]touch     // a sample of this connection's requests, newest first
}

type touch struct{ sent, answered time.Duration }

// add records an answered request or ping.
func (t *touches) add(sent, answered, timeout time.Duration) {
	if answered-t.recent[0].answered >= timeout/time.Duration(len(t.recent)) {
		copy(t.recent[1:], t.recent[:])
		t.recent[0] = touch{sent, answered}
	}
}

// safeUntil returns the end of the leases, given that the leader has answered a
// message from the time sent. It leaves a holder at least 1/12 of the timeout to stop.
func (t *touches) safeUntil(sent, timeout time.Duration) time.Duration {
	for _, r := range t.recent {
		if r.answered <= sent-timeout/4 {
			t.reported = max(t.reported, r.sent)
		}
	}
	return min(sent+timeout*2/3, t.reported+timeout*11/12)
}
