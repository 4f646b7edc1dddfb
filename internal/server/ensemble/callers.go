// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"paddock/internal/consensus/peernet"
	"paddock/internal/consensus/quorum"
	"paddock/internal/consensus/zab"
)

// Callers opens the election port of self for a time, and returns the last message of each server that
// has called, ordered by sid. It sends no vote. It fails at once if the port cannot be opened.
func Callers(opt peernet.BallotOptions, self quorum.Member, wait time.Duration) ([]zab.Notified, error) {
	var mu sync.Mutex
	last := map[int64]zab.Notified{}
	opt.Sid = self.ID
	opt.Own = self.Addrs
	opt.Token = newToken()
	opt.CallerOf = callerOf
	opt.BindRetry = 1
	opt.NameWait = time.Nanosecond
	opt.Lookup = func(int64) []quorum.Member { return nil }
	opt.Hosts = func() []string { return []string{self.Addrs[0].Host} }
	opt.Received = func(from int64, body []byte) {
		ev, err := ballot{Notified: zab.Notified{From: from}, body: body}.decode(opt.Logger)
		if err != nil {
			opt.Logger.Warn("an election message cannot be read", "sid", from, "err", err)
			return
		}
		mu.Lock()
		defer mu.Unlock()
		last[from] = ev
	}
	ballots, err := peernet.OpenBallots(context.Background(), opt)
	if err != nil {
		return nil, err
	}
	time.Sleep(wait)
	ballots.Close() // no callback runs afterwards
	var messages []zab.Notified
	for _, sid := range slices.Sorted(maps.Keys(last)) {
		messages = append(messages, last[sid])
	}
	return messages, nil
}
