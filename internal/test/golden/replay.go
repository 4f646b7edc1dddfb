// SPDX-License-Identifier: Apache-2.0

package golden

import (
	"encoding/binary"
	"fmt"
	"net"
	"strings"
	"time"
)

// Timeouts of a step. Only steps that fail or expect nothing wait this long. The latter
// wait less than in the recording, so that idle sessions do not expire on a slow machine.
// A late frame still fails the connection's next step, or checkIdle.
const (
	replyWait = 30 * time.Second
	closeWait = 30 * time.Second
	pingEvery = 500 * time.Millisecond
	silence   = 100 * time.Millisecond
	idleWait  = 20 * time.Millisecond // for unexpected frames, at the end of a file
)

// Options configures Play.
type Options struct {
	// LooseZxid ignores the values of zxids. For a server whose data directory is not fresh.
	LooseZxid bool

	// LooseEnd ignores frames between the last recorded one and a close. Apache's server needs
	// it: it occasionally answers -112 to a request after a closeSession.
	LooseEnd bool

	// Dial opens every connection without TLS.
	Dial func() (*Conn, error)

	// DialTLS opens the connection of a step that uses TLS.
	DialTLS func(Step) (net.Conn, error)

	// Adapt may change a step before it runs. It gets all replies of the step's connection so far.
	Adapt func(s *Step, received []byte)
}

// Diff is one step whose outcome is not the recorded one.
type Diff struct {
	File string
	Step Step
	What string // several lines, for people
}

func (d Diff) String() string {
	return fmt.Sprintf("%s seq %d %q (%s %s, conn %s): %s", d.File, d.Step.Seq, d.Step.Name, d.Step.Action, d.Step.Op, d.Step.Conn, d.What)
}

// Play runs the steps of rec against a server and returns the differences. The
// server must have started with the settings of rec.Meta and no data except
// rec.Meta.DataFiles. Play closes its connections.
func Play(rec *Recording, opt Options) []Diff {
	p := &player{rec: rec, opt: opt, conns: map[string]*Conn{}}
	defer p.closeAll()
	for _, s := range rec.Steps {
		if c := p.conns[s.Conn]; c != nil && opt.Adapt != nil {
			opt.Adapt(&s, c.received)
		}
		p.step = s
		if err := p.play(s); err != nil {
			p.differ("%v", err)
		}
	}
	p.checkIdle()
	return p.diffs
}

type player struct {
	rec   *Recording
	opt   Options
	conns map[string]*Conn
	step  Step
	diffs []Diff
}

func (p *player) differ(format string, args ...any) {
	p.diffs = append(p.diffs, Diff{p.rec.File, p.step, fmt.Sprintf(format, args...)})
}

func (p *player) play(s Step) error {
	switch s.Action {
	case "note":
		return nil
	case "sleep":
		time.Sleep(s.wait())
		return nil
	case "4lw":
		return p.word(s)
	case "open":
		return p.open(s)
	}
	c := p.conns[s.Conn]
	if c == nil {
		return fmt.Errorf("connection %q was never opened", s.Conn)
	}
	switch s.Action {
	case "exchange":
		req, err := p.request(s)
		if err != nil {
			return err
		}
		c.Send(req)
		p.expect(s, c, p.receive(s, c))
	case "recv":
		p.expect(s, c, p.receive(s, c))
	case "recv_slow":
		p.expect(s, c, p.receivePinging(s, c))
	case "expect_nothing":
		if f := c.Frame(time.Now().Add(silence)); f != nil {
			p.differ("a frame came, want none\n%s", describe(f))
		}
		p.ended(s, c)
	case "wait_close":
		got := c.AwaitEnd(time.Now().Add(max(s.wait(), closeWait)))
		p.compare(s, got)
		p.ended(s, c)
	case "close":
		c.Close()
	default:
		return fmt.Errorf("unknown action %q", s.Action)
	}
	return nil
}

func (s Step) wait() time.Duration { return time.Duration(s.WaitMs) * time.Millisecond }

func (p *player) word(s Step) error {
	c, err := p.opt.Dial()
	if err != nil {
		return err
	}
	text, err := c.Word(s.Request)
	if text != s.Text {
		p.differ("answer %q, want %q", text, s.Text)
	}
	return err
}

func (p *player) open(s Step) error {
	req, err := p.request(s)
	if err != nil {
		return err
	}
	c, err := p.dial(s)
	if err != nil {
		return err
	}
	if old := p.conns[s.Conn]; old != nil {
		old.Close()
	}
	p.conns[s.Conn] = c
	c.Send(req)
	got := p.receive(s, c)
	c.learn(got)
	p.expect(s, c, got)
	return nil
}

func (p *player) dial(s Step) (*Conn, error) {
	if s.TLS == "" {
		return p.opt.Dial()
	}
	c, err := p.opt.DialTLS(s)
	return NewConn(c), err
}

// request fills the values of this run into the recorded bytes.
func (p *player) request(s Step) ([]byte, error) {
	b := append([]byte(nil), s.Request...)
	for _, v := range s.Vars {
		name, field, _ := strings.Cut(v.Var, ".")
		c := p.conns[name]
		if c == nil {
			return nil, fmt.Errorf("request needs %s of a connection that is not known", v.Var)
		}
		switch field {
		case "sessionId":
			binary.BigEndian.PutUint64(b[v.Offset:v.Offset+v.Length], uint64(c.SessionID))
		case "passwd":
			copy(b[v.Offset:v.Offset+v.Length], c.Passwd)
		default:
			return nil, fmt.Errorf("unknown variable %q", v.Var)
		}
	}
	return b, nil
}

// receive reads frames until it has the recorded number of bytes. If the step ends in a
// close, it reads up to the close.
func (p *player) receive(s Step, c *Conn) []byte {
	deadline := time.Now().Add(replyWait)
	var got []byte
	for len(got) < len(s.Response) {
		f := c.Frame(deadline)
		if f == nil {
			break
		}
		got = append(got, f...)
	}
	if s.Closed {
		rest := c.AwaitEnd(time.Now().Add(closeWait))
		if !p.opt.LooseEnd {
			got = append(got, rest...)
		}
	}
	return got
}

// receivePinging is like receive but keeps the session alive while it waits. It consumes
// all ping replies, so the next step does not see them.
func (p *player) receivePinging(s Step, c *Conn) []byte {
	const pingXid = -2
	ping := []byte{0, 0, 0, 8, 0xff, 0xff, 0xff, 0xfe, 0, 0, 0, 11}
	var got []byte
	end := time.Now().Add(max(s.wait(), replyWait))
	for pings := 0; len(got) < len(s.Response) || pings > 0; {
		next := time.Now().Add(pingEvery)
		f := c.Frame(next)
		switch {
		case f == nil && (c.Ended() != stillOpen || time.Now().After(end)):
			return got
		case f == nil:
			c.Send(ping)
			pings++
		case len(f) >= 8 && int32(binary.BigEndian.Uint32(f[4:])) == pingXid:
			pings--
		default:
			got = append(got, f...)
		}
	}
	return got
}

// expect compares bytes and the state of the connection with the recording.
func (p *player) expect(s Step, c *Conn, got []byte) {
	c.received = append(c.received, got...)
	p.compare(s, got)
	p.ended(s, c)
}

func (p *player) ended(s Step, c *Conn) {
	want := stillOpen
	if s.Closed {
		want = s.Close
	}
	if got := c.Ended(); got != want {
		p.differ("connection ended %q, want %q (empty: still open)", got, want)
	}
}

// checkIdle finds unexpected frames and connections that the server closed unnoticed.
func (p *player) checkIdle() {
	for name, c := range p.conns {
		if c.Ended() != stillOpen {
			continue
		}
		for f := c.Frame(time.Now().Add(idleWait)); f != nil; f = c.Frame(time.Now().Add(idleWait)) {
			p.differ("conn %s: one more frame after the last step\n%s", name, describe(f))
		}
		if end := c.Ended(); end != stillOpen {
			p.differ("conn %s: ended %q, want it open after the last step", name, end)
		}
	}
}

func (p *player) closeAll() {
	for _, c := range p.conns {
		c.Close()
	}
}
