// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"time"

	"paddock/proto"
	"paddock/zk"
)

// Bounds of the pause between two attempts.
const (
	minPause = 5 * time.Millisecond
	maxPause = time.Second
)

// Retry calls f until it returns nil or an error that another attempt cannot fix. It
// retries after a lost connection, and if the server is throttling or read-only, with
// pauses of up to a second. If ctx is done first, it returns the context's error joined
// with f's last error.
//
// The recipes already retry their own requests. Use Retry for direct calls to a
// [zk.Client], inside [Connector.Run] to also survive an expired session. A write may have
// been applied although it failed, so f must be safe to repeat.
func Retry(ctx context.Context, f func() error) error { return retryIf(ctx, transient, f) }

func retryIf(ctx context.Context, again func(error) bool, f func() error) error {
	for pause := minPause; ; pause = min(2*pause, maxPause) {
		err := f()
		if err == nil || !again(err) {
			return err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return errors.Join(ctx.Err(), err)
		}
	}
}

// transient reports whether the connection or the server's state caused err, so that
// another attempt may succeed.
func transient(err error) bool {
	if large, ok := errors.AsType[*zk.ReplyTooLargeError](err); ok {
		return large.OtherCall
	}
	return errors.Is(err, zk.ErrConnectionLoss) || errors.Is(err, proto.ErrSessionMoved) ||
		errors.Is(err, zk.ErrThrottled) || errors.Is(err, zk.ErrNotReadOnly)
}

// sessionOver reports whether err means that the client has stopped.
func sessionOver(err error) bool {
	return errors.Is(err, zk.ErrSessionExpired) || errors.Is(err, zk.ErrClosed) || errors.Is(err, zk.ErrAuthFailed)
}

// ignore returns nil if err is harmless, and otherwise err.
func ignore(err, harmless error) error {
	if errors.Is(err, harmless) {
		return nil
	}
	return err
}

// await waits for the event of a one-shot watch. It fails if ctx is done or the
// client stops.
func await(ctx context.Context, watch <-chan zk.Event) error {
	_, err := nextEvent(ctx, watch)
	return err
}

// nextEvent is like await, but also returns what happened.
func nextEvent(ctx context.Context, watch <-chan zk.Event) (zk.EventType, error) {
	select {
	case ev := <-watch:
		return ev.Type, ev.Err
	case <-ctx.Done():
		return zk.EventSession, ctx.Err()
	}
}
