// SPDX-License-Identifier: Apache-2.0

package control

import (
	"context"
	"net"
	"net/url"
	"time"

	"paddock/internal/sys/sock"
)

// resolve looks up the host of u, and returns an Admin that needs no lookup for it, and reaches no other address.
// It precedes each time limit, so that a slow name server does not make an admin server look down.
func (a Admin) resolve(ctx context.Context, u *url.URL) (Admin, error) {
	if a.Dial != nil {
		return a, nil
	}
	r, err := sock.Resolve(ctx, hostPort(u))
	if err != nil {
		return a, err
	}
	a.Dial = func(ctx context.Context, _, _ string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		return r.Dial(ctx)
	}
	return a, nil
}

// getWithin is get with a timeout that starts after the name lookup.
func (a Admin) getWithin(ctx context.Context, u *url.URL, timeout time.Duration, command string, answer any) error {
	return a.within(ctx, u, timeout, func(ctx context.Context, a Admin, u *url.URL) error {
		return a.get(ctx, u, command, answer)
	})
}

// within calls ask with an Admin for the server at u. The timeout starts after the name lookup.
func (a Admin) within(ctx context.Context, u *url.URL, timeout time.Duration,
	ask func(context.Context, Admin, *url.URL) error) error {
	a, err := a.resolve(ctx, u)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return ask(ctx, a, u)
}
