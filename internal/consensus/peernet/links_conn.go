// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"paddock/internal/consensus/zab"
	"paddock/internal/sys/sock"
	"paddock/proto"
)

// link is one connection of the quorum port. Its reader makes all callbacks.
type link struct {
	links   *Links
	id      zab.LinkID
	dialed  bool
	master  bool      // accepted on the observer master's port
	in      inbox     // the reader's
	src     io.Reader // the reader's
	out     outbox
	load    chan func(*bufio.Reader) error
	timeout time.Duration   // of a read; 0: none
	ctx     context.Context // ends with the link, and holds the cause
	cancel  context.CancelCauseFunc

	mu      sync.Mutex
	conn    net.Conn // nil until a dial has succeeded; then it stays
	loading bool     // a LoadBody waits or runs: Loaded is owed
	gone    bool     // LoadBody is refused
}

func (l *Links) newLink(dialed bool) *link {
	k := &link{links: l, dialed: dialed, load: make(chan func(*bufio.Reader) error, 1)}
	k.ctx, k.cancel = context.WithCancelCause(context.Background())
	if dialed {
		k.timeout = l.opt.ReadTimeout
	}
	k.in.split.max = l.opt.MaxBuffer
	k.out.init(l.opt.QueueBytes, k.end)
	return k
}

// connected gives a dialled link its connection, unless it has ended.
func (k *link) connected(c net.Conn) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if err := k.why(); err != nil {
		return err
	}
	k.conn = c
	return nil
}

// end closes the connection. The first cause is the one that counts.
func (k *link) end(cause error) {
	k.mu.Lock()
	c, first := k.conn, k.ctx.Err() == nil
	k.cancel(cause)
	k.mu.Unlock()
	if first && c != nil {
		c.Close()
	}
	k.out.close()
}

// why returns the reason why the link has ended, or nil.
func (k *link) why() error { return context.Cause(k.ctx) }

// run is the reader of a connected link. It returns after the last callback.
func (k *link) run(first []zab.Packet) {
	l := k.links
	peer := k.conn.RemoteAddr()
	k.out.direct(k.conn)
	k.src = sock.Stream(k.conn)
	l.opt.Up(zab.LinkUp{Link: k.id, Dialed: k.dialed, Master: k.master}, peer)
	written := make(chan struct{})
	go func() {
		defer close(written)
		if err := k.out.writeTo(k.conn); err != nil {
			k.end(fmt.Errorf("writing: %w", err))
		}
	}()
	if len(first) > 0 {
		l.opt.Received(k.id, first)
	}
	k.end(k.read())
	<-written
	l.forget(k)
	k.mu.Lock()
	k.gone = true
	owed, cause := k.loading, k.why()
	k.mu.Unlock()
	if owed {
		l.opt.Loaded(k.id, cause)
	}
	l.opt.Down(k.id, fmt.Errorf("quorum connection %d with %s: %w", k.id, peer, cause))
}

// partialEvery is the time between two calls of Partial. It is well below the silence after which
// a leader is suspected.
const partialEvery = 50 * time.Millisecond

// read delivers packets until the connection ends.
func (k *link) read() error {
	var partial time.Time // since when only parts of a packet have come, or when that was reported
	for filled := false; ; {
		packets, more, err := k.in.batch(k.hasBody)
		switch {
		case len(packets) > 0 || !filled || k.links.opt.Partial == nil:
		case partial.IsZero():
			partial = time.Now()
		case time.Since(partial) > partialEvery:
			partial = time.Now()
			k.links.opt.Partial(k.id)
		}
		if len(packets) > 0 {
			partial = time.Time{}
			k.links.opt.Received(k.id, packets)
			if k.hasBody(packets[len(packets)-1].Type) {
				if err := k.readBody(); err != nil {
					return err
				}
			}
		}
		if err != nil {
			return err
		}
		if filled = !more; more {
			continue
		}
		if err := k.in.fill(k); err != nil {
			return k.readError(err)
		}
	}
}

// hasBody reports whether raw bytes follow a packet. Only a leader sends SNAP.
func (k *link) hasBody(t proto.PacketType) bool { return k.dialed && t == proto.PacketSnap }

// Read reads from the connection, within the link's timeout.
func (k *link) Read(p []byte) (int, error) {
	if k.timeout > 0 {
		k.conn.SetReadDeadline(deadline(k.timeout))
	}
	return k.src.Read(p)
}

func (k *link) readError(err error) error {
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return fmt.Errorf("nothing was received for %v", k.timeout)
	case err == io.EOF:
		return errors.New("the peer has closed it")
	case err == io.ErrUnexpectedEOF:
		return errors.New("the peer has closed it in the middle of a packet")
	}
	return fmt.Errorf("reading: %w", err)
}

// askLoad passes load to the reader and reports whether Loaded will be called.
func (k *link) askLoad(load func(*bufio.Reader) error) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.gone || k.loading {
		return false
	}
	k.loading = true
	k.load <- load // does not block: there is one load at a time
	return true
}

// readBody waits for LoadBody and runs it.
func (k *link) readBody() error {
	var load func(*bufio.Reader) error
	select {
	case load = <-k.load:
	case <-k.ctx.Done():
		return k.why()
	}
	tail := bytes.NewBuffer(k.in.rest())
	r := bufio.NewReaderSize(io.MultiReader(tail, k), chunkBytes)
	err := load(r)
	k.mu.Lock()
	k.loading = false
	k.mu.Unlock()
	k.links.opt.Loaded(k.id, err)
	if err != nil {
		return fmt.Errorf("cannot load the snapshot for a SNAP sync: %w", err)
	}
	ahead, _ := r.Peek(r.Buffered())
	k.in.unread(ahead, tail.Bytes())
	return nil
}
