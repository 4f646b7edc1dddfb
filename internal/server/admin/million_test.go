// SPDX-License-Identifier: Apache-2.0

package admin_test

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"paddock/internal/test/servertest"
	"paddock/zk"
)

// BenchmarkListsOfAMillion reports the slowest write while a word lists a million watches or
// ephemeral znodes.
func BenchmarkListsOfAMillion(b *testing.B) {
	s := servertest.Start(b, servertest.Options{Settings: map[string]string{"forceSync": "no", "snapCount": "10000000"}})
	ctx := b.Context()
	var wg sync.WaitGroup
	for session := range 20 {
		c := use(b, s, 0)
		for worker := range 50 {
			wg.Go(func() {
				for i := range 1000 {
					path, err := c.Create(ctx, fmt.Sprintf("/%d-%d-%d", session, worker, i), nil, zk.OpenACL, zk.Ephemeral)
					if err == nil {
						_, _, _, err = c.ExistsWatch(ctx, path)
					}
					if err != nil {
						b.Error(err)
						return
					}
				}
			})
		}
	}
	wg.Wait()
	writer := use(b, s, 0)
	for _, word := range []string{"wchs", "wchc", "wchp", "dump"} {
		b.Run(word, func(b *testing.B) {
			var slowest time.Duration
			for b.Loop() {
				answer := make(chan []byte, 1)
				go func() { answer <- s.Local().Admin().FourLetter(word) }()
				for len(answer) == 0 {
					began := time.Now()
					_, err := writer.Create(ctx, "/w", nil, zk.OpenACL, zk.Sequential)
					must(b, err)
					slowest = max(slowest, time.Since(began))
				}
			}
			b.ReportMetric(slowest.Seconds()*1000, "ms/slowest-write")
		})
	}
}
