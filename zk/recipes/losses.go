// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"sync"
	"time"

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

	checked map[string]bool // the paths in the Checks of current and recent Holds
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

// checkLife is how long after the end of a Hold its function may return the error of a check.
const checkLife = time.Minute

// noteCheck remembers the path of a Hold's znode. A failed check can be reported before the
// Hold's watch fires, and the Hold is then released, so count misses that loss.
func (l *losses) noteCheck(held context.Context, path string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.checked[path] {
		return
	}
	l.checked[path] = true
	context.AfterFunc(held, func() {
		time.AfterFunc(checkLife, func() {
			l.mu.Lock()
			defer l.mu.Unlock()
			delete(l.checked, path)
		})
	})
}

// failedCheck reports whether err says that the znode of a Hold's check is gone.
func (l *losses) failedCheck(err error) bool {
	failed, ok := errors.AsType[*zk.Error](err)
	l.mu.Lock()
	defer l.mu.Unlock()
	return ok && errors.Is(failed, zk.ErrNoNode) && l.checked[failed.Path]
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
