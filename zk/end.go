// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"time"

	"paddock/proto"
)

// EndSession ends the session on the servers, even if the client has already stopped. Use
// it for a session that the client abandoned during an outage. Otherwise the servers keep
// that session and its ephemeral znodes for another session timeout after they recover.
//
// EndSession first stops the client, as [Client.Expire] does. It then blocks, retrying on
// new connections, and returns nil once a server has closed the session or reports that
// it no longer exists. It returns the context's error if ctx is done first, and
// [ErrAuthFailed] if a server rejects the client's credentials.
func (c *Client) EndSession(ctx context.Context) error {
	c.Expire()
	c.mu.Lock()
	mayExist := c.readWrite && !errors.Is(c.dead, errExpiredOnServer)
	servers := strings.Join(c.servers.all, ",")
	o := c.opts
	o.session, o.passwd = c.session, c.passwd
	c.mu.Unlock()
	if !mayExist {
		return nil
	}
	if c.srv != "" {
		servers = srvScheme + c.srv
	}
	o.readOnly, o.rounds = false, 0
	o.hooks, o.log = Hooks{}, slog.New(slog.DiscardHandler) // the application must not see the session return
	for {
		err := resumeAndClose(ctx, servers, o)
		if err == nil || errors.Is(err, errExpiredOnServer) {
			return nil
		}
		if errors.Is(err, ErrAuthFailed) {
			return err
		}
		select {
		case <-time.After(maxPause):
		case <-ctx.Done():
			return &Error{Op: proto.OpCloseSession.String(), Cause: ctx.Err()}
		}
	}
}

func resumeAndClose(ctx context.Context, servers string, o options) error {
	c, err := newClient(ctx, servers, o)
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, c.Detach)()
	if err := c.Close(); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.closing { // the client had stopped, so Close has sent nothing
		return c.dead
	}
	return nil
}
