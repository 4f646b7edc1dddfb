// SPDX-License-Identifier: Apache-2.0

// Package stranded abandons sessions that no server resumes. A server that was wiped or restored rejects its old
// clients without reporting an expiry, and a zk.Client waits for as long as something accepts its connections.
package stranded

import (
	"time"

	"paddock/zk"
)

// Watch expires c if it stays disconnected for 4/3 of its session timeout. It returns when c has stopped.
func Watch(c *zk.Client) {
	var limit <-chan time.Time
	for events := c.SessionEvents(); ; {
		select {
		case ev, ok := <-events:
			if !ok {
				return
			}
			limit = nil
			if ev.State == zk.Disconnected {
				limit = time.After(c.SessionTimeout() * 4 / 3)
			}
		case <-limit:
			c.Expire()
		}
	}
}
