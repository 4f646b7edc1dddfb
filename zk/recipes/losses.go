// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"sync"

	"paddock/zk"
)

// lossesOf maps each live client of a Connector to the *losses of that Connector.
// A lock or a queue knows only its client.
var lossesOf sync.Map

// losses counts the Holds and Items that were lost. The error of their contexts is just
// context.Canceled, so [Connector.Run] cannot tell a loss from it.
type losses struct {
	mu   sync.Mutex
	held map[context.Context]bool // not in n yet
	n    int
}

// follow counts held if it ends by a loss.
func (l *losses) follow(held context.Context) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.held[held] = true
	context.AfterFunc(held, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		if delete(l.held, held); lost(context.Cause(held)) {
			l.n++
		}
	})
}

// count includes the contexts that have only just ended.
func (l *losses) count() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	n := l.n
	for held := range l.held {
		if lost(context.Cause(held)) {
			n++
		}
	}
	return n
}

// lost reports whether err means that a Hold or an Item was lost, while its session may last.
func lost(err error) bool { return errors.Is(err, zk.ErrLeaseExpired) || errors.Is(err, ErrLost) }
