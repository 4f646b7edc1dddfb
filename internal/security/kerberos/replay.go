// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"sync"
	"time"
)

// replays is shared by all Acceptors, because the client port and the quorum port may use
// one principal. With the default skew, its limit is 400 authentications a second.
var replays = replayCache{limit: 240_000}

var errReplay = errors.New("the Kerberos authenticator was used before")

// A replayCache remembers the accepted authenticators for at least one period, which is the
// time that one can be valid. The limit is for each principal, so none can lock out another.
type replayCache struct {
	limit int // authenticators of a principal in a period

	mu                sync.Mutex
	period            time.Duration
	began             time.Time // of the current period
	current, previous map[string]map[fingerprint]bool
}

type fingerprint [16]byte

// add records an encrypted authenticator, and fails if it is known.
func (c *replayCache) add(principal string, authenticator []byte, now time.Time, skew time.Duration) error {
	sum := sha256.Sum256(authenticator)
	id := fingerprint(sum[:])
	c.mu.Lock()
	defer c.mu.Unlock()
	c.period = max(c.period, 2*skew)
	if now.Sub(c.began) > c.period {
		// Round drops the monotonic reading: authenticators age by the wall clock.
		c.began, c.previous, c.current = now.Round(0), c.current, map[string]map[fingerprint]bool{}
	}
	switch seen := c.current[principal]; {
	case seen[id] || c.previous[principal][id]:
		return errReplay
	case len(seen) >= c.limit:
		return fmt.Errorf("%s authenticated %d times within %v, which is the limit", principal, c.limit, c.period)
	case seen == nil:
		c.current[principal] = map[fingerprint]bool{}
	}
	c.current[principal][id] = true
	return nil
}
