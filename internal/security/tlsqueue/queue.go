// SPDX-License-Identifier: Apache-2.0

// Package tlsqueue bounds how many TLS handshakes of a port compute at once. Go's scheduler has no priorities, so
// heartbeats, finished fsyncs and connected clients would otherwise wait behind every handshake of a burst.
//
// A handshake takes a turn when its ClientHello has arrived, and ends it when its response is ready. That covers the
// key exchange and the signature. It never holds a turn while it waits for the network, so slow peers delay nobody.
package tlsqueue

import (
	"errors"
	"io"
	"runtime"
	"slices"
	"sync"
	"time"
)

const (
	checkEvery = time.Second // a waiting handshake checks at this interval whether its peer has left
	maxWait    = time.Minute
)

// ErrOverloaded ends a handshake that has waited too long for its turn.
var ErrOverloaded = errors.New("the server is busy with other TLS handshakes")

// A Queue gives out one turn for each processor. The zero value is ready for concurrent use.
//
// The newest handshake goes first. In a long burst, the client of the oldest is about to give up, and would waste
// its turn.
type Queue struct {
	mu      sync.Mutex
	running int
	waiting []chan struct{} // oldest first; closing one gives its handshake a turn
}

// take waits for a turn. It fails without one if the peer leaves, so that no work is spent on that peer.
func (q *Queue) take(alive func() bool) error {
	turn := make(chan struct{})
	q.mu.Lock()
	q.waiting = append(q.waiting, turn)
	q.admit()
	q.mu.Unlock()

	err := await(turn, alive)
	if err != nil {
		q.abandon(turn)
	}
	return err
}

func await(turn <-chan struct{}, alive func() bool) error {
	for range maxWait / checkEvery {
		granted := false
		select {
		case <-turn:
			granted = true
			runtime.Gosched() // a goroutine that a channel wakes would run ahead of the others
		case <-time.After(checkEvery):
		}
		if !alive() {
			return io.EOF
		}
		if granted {
			return nil
		}
	}
	return ErrOverloaded
}

// abandon leaves the queue, or ends the turn if it has been given meanwhile.
func (q *Queue) abandon(turn chan struct{}) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if i := slices.Index(q.waiting, turn); i >= 0 {
		q.waiting = slices.Delete(q.waiting, i, i+1)
		return
	}
	q.running--
	q.admit()
}

func (q *Queue) release() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.running--
	q.admit()
}

// admit gives out the free turns. q.mu is held.
func (q *Queue) admit() {
	for len(q.waiting) > 0 && q.running < runtime.GOMAXPROCS(0) {
		newest := len(q.waiting) - 1
		close(q.waiting[newest])
		q.waiting = slices.Delete(q.waiting, newest, newest+1)
		q.running++
	}
}
