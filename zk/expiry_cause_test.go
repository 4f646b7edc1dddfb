// SPDX-License-Identifier: Apache-2.0

package zk_test

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"paddock/internal/test/testnet"
	"paddock/zk"
	"paddock/zktest"
)

func TestExpiryNamesTheLastFailedConnection(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		const cause = "tls: expired certificate"
		var refuse atomic.Bool
		s := zktest.Start(t)
		c := s.Connect(zk.WithDialer(func(ctx context.Context, addr string) (net.Conn, error) {
			if refuse.Load() {
				return nil, errors.New(cause)
			}
			return testnet.Dialer(t)(ctx, addr)
		}))
		refuse.Store(true)
		s.Stop()
		var last zk.SessionEvent
		for last = range c.SessionEvents() {
		}
		if !errors.Is(last.Err, zk.ErrSessionExpired) || !strings.Contains(last.Err.Error(), cause) {
			t.Errorf("the session has ended with %v", last.Err)
		}
	})
}
