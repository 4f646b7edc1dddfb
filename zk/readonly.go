// SPDX-License-Identifier: Apache-2.0

package zk

import (
	"context"
	"io"
	"time"
)

// readWriteServer is the error that ends a read-only connection when the client
// finds a read-write server.
type readWriteServer struct{ server string }

func (e *readWriteServer) Error() string { return "moving to " + e.server + ", which takes writes" }

// Intervals at which a read-only client probes for a read-write server.
const (
	firstSeek = 100 * time.Millisecond
	lastSeek  = time.Minute
)

// seekReadWrite probes the servers in turn, with growing pauses, until it finds a
// read-write server or the connection ends.
func (c *Client) seekReadWrite(ctx context.Context, leave context.CancelCauseFunc) {
	for i, d := 0, firstSeek; ; i, d = i+1, min(2*d, lastSeek) {
		select {
		case <-time.After(d):
		case <-ctx.Done():
			return
		}
		c.mu.Lock()
		server := c.servers.all[i%len(c.servers.all)]
		c.mu.Unlock()
		if c.takesWrites(ctx, server) {
			leave(&readWriteServer{server})
			return
		}
	}
}

func (c *Client) takesWrites(ctx context.Context, server string) bool {
	dial, err := c.dialer(ctx, server)
	if err != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	conn, err := c.opts.connect(ctx, dial, server)
	if err != nil {
		return false
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	if _, err := io.WriteString(conn, "isro"); err != nil {
		return false
	}
	answer := make([]byte, 2)
	_, err = io.ReadFull(conn, answer)
	return err == nil && string(answer) == "rw"
}
