// SPDX-License-Identifier: Apache-2.0

package sim

import "time"

// delayBetweenServers returns the delay of one message from a server to another. Clients are always near.
func (r *run) delayBetweenServers() time.Duration { return r.set.distance + r.delay() }
