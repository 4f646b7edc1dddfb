// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"errors"
	"strings"
	"testing"
	"time"

	"paddock/zk"
	"paddock/zktest"
)

// The server closes the connection at each attempt, and gives no reason.
func TestWriteAboveALowLimitEnds(t *testing.T) {
	large := strings.Repeat("x", 20_000)
	for name, write := range map[string]func(*world, *Connector) error{
		"put": func(w *world, conn *Connector) error {
			return NewQueue(w.current(conn), "/q").Put(w.ctx, []byte(large))
		},
		"value": func(w *world, conn *Connector) error {
			return NewValue(w.current(conn), "/v").Set(w.ctx, []byte(large))
		},
		"lock": func(w *world, conn *Connector) error {
			_, err := NewLock(w.current(conn), "/l", WithID(large)).Acquire(w.ctx)
			return err
		},
		"ephemeral": func(w *world, conn *Connector) error {
			_, err := KeepEphemeral(w.ctx, conn, "/e", []byte(large))
			return err
		},
		"registry": func(w *world, conn *Connector) error {
			return NewRegistry(conn, "/s").RegisterPermanent(w.ctx, Instance{Name: "a", ID: "a", Address: large})
		},
	} {
		t.Run(name, func(t *testing.T) {
			calm(t, func(w *world) {
				w.server = zktest.Start(w.t, zktest.WithoutSockets(), zktest.WithSetting("jute.maxbuffer", "10000"))
				conn, _ := w.routed()
				begun := time.Now()
				if err := write(w, conn); !errors.Is(err, ErrUnknownOutcome) || errors.Is(err, zk.ErrConnectionLoss) || time.Since(begun) > time.Minute {
					w.t.Errorf("after %v: %v", time.Since(begun), err)
				}
			})
		})
	}
}
