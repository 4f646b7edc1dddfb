// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"time"

	"paddock/proto"
)

// A fault happens at one message, in either direction.
type fault string

const (
	cutBefore fault = "cut-before" // the connection breaks, and the message is lost
	cutAfter  fault = "cut-after"  // the message arrives, and nothing after it
	expiry    fault = "expiry"     // the server ends the session without warning
	shortStop fault = "short-stop" // the client is silent and deaf, and its session may just survive
	longStop  fault = "long-stop"  // likewise, until well after the session has expired
)

var faults = []fault{cutBefore, cutAfter, expiry, shortStop, longStop}

// A proxy carries the connections of one client. The world's mutex guards its fields.
type proxy struct {
	w       *world
	session proto.SessionID // 0 until the client has connected
	resumes time.Time       // the end of a stop
}

func (p *proxy) dial(ctx context.Context, addr string) (net.Conn, error) {
	if !p.delay(ctx) {
		return nil, ctx.Err()
	}
	server, err := p.w.server.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	near, far := net.Pipe()
	p.w.pumps.Go(func() { p.pump(far, server) })
	p.w.pumps.Go(func() { p.pump(server, far) })
	return near, nil
}

// pump copies messages until a fault or a peer ends the connection.
func (p *proxy) pump(from, to net.Conn) {
	defer func() {
		from.Close()
		p.delay(p.w.life) // the peer acts on the last message before it sees the end
		to.Close()
	}()
	for {
		message, err := readMessage(from)
		if err != nil {
			return
		}
		f := p.w.faultAt(message)
		p.inflict(f)
		if f == cutBefore || !p.delay(p.w.life) {
			return
		}
		if f == cutAfter {
			from.Close()
		}
		if _, err := to.Write(message); err != nil || f == cutAfter {
			return
		}
	}
}

func readMessage(r io.Reader) ([]byte, error) {
	message := make([]byte, 4)
	if _, err := io.ReadFull(r, message); err != nil {
		return nil, err
	}
	message = append(message, make([]byte, binary.BigEndian.Uint32(message))...)
	_, err := io.ReadFull(r, message[4:])
	return message, err
}

func (p *proxy) inflict(f fault) {
	switch f {
	case shortStop:
		p.stop(sessionTimeout * 3 / 4)
	case longStop:
		p.stop(2 * sessionTimeout)
	case expiry:
		p.w.mu.Lock()
		session := p.session
		p.w.mu.Unlock()
		p.w.expireSession(session)
	}
}

// stop holds back the client's messages and new connections for d.
func (p *proxy) stop(d time.Duration) {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	p.resumes = time.Now().Add(d)
}

// delay waits for the end of a stop, and for a random latency that varies the
// order of the clients. It returns false if ctx ends first.
func (p *proxy) delay(ctx context.Context) bool {
	p.w.mu.Lock()
	d := max(time.Until(p.resumes), 0) + time.Duration(1+p.w.rand.IntN(1000))*time.Microsecond
	p.w.mu.Unlock()
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
