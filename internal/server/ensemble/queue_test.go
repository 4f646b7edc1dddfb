// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"sync"
	"testing"
)

// The consumer gets every item that was put before close, each producer's in order.
func TestQueueOfManyProducers(t *testing.T) {
	const producers, each = 4, 2000
	q := newQueue[[2]int]()
	var wg sync.WaitGroup
	for p := range producers {
		wg.Go(func() {
			for i := range each {
				q.put([2]int{p, i})
			}
		})
	}
	go func() { wg.Wait(); q.close() }()
	var next [producers]int
	for range q.ready {
		for _, item := range q.take(nil) {
			if p, i := item[0], item[1]; i != next[p] {
				t.Fatalf("producer %d: got item %d, want %d", p, i, next[p])
			}
			next[item[0]]++
		}
	}
	if next != [producers]int{each, each, each, each} {
		t.Errorf("got %v items, want %d of each producer", next, each)
	}
	if q.put([2]int{}) || len(q.take(nil)) > 0 {
		t.Error("a closed queue accepts an item")
	}
}
