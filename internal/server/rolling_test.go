// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"paddock/internal/request/pipeline"
	"paddock/internal/server/ensemble"
	"paddock/internal/test/servertest"
	"paddock/jute"
	"paddock/proto"
	"paddock/zk"
)

type pipelineClient = pipeline.Client

// rawClient speaks the protocol by hand: a session that costs next to nothing.
type rawClient struct {
	timeout time.Duration
	c       *cluster
	nc      net.Conn
	sid     int // where it is connected
	id      int64
	passwd  []byte
}

const rawTimeout = 60000 // ms

// dial opens a session at a server.
func (c *cluster) dial(sid int) *rawClient { return c.dialFor(sid, rawTimeout*time.Millisecond) }

// dialFor is like dial, with a session of that timeout.
func (c *cluster) dialFor(sid int, timeout time.Duration) *rawClient {
	c.t.Helper()
	r := &rawClient{c: c, passwd: make([]byte, 16), timeout: timeout}
	c.t.Cleanup(func() { r.nc.Close() })
	c.must(r.attach(sid))
	return r
}

// attach connects to a server, with the session that the client has if it has
// one.
func (r *rawClient) attach(sid int) error {
	nc, err := r.c.dialer(r.c.t.Context(), r.c.Addr(sid))
	if err != nil {
		return err
	}
	nc.SetDeadline(time.Now().Add(patience))
	r.nc, r.sid = nc, sid
	q := proto.ConnectRequest{TimeOut: int32(r.timeout.Milliseconds()), SessionID: r.id, Passwd: r.passwd}
	if err := r.send(jute.Marshal(&q)); err != nil {
		return err
	}
	b, err := r.receive()
	if err != nil {
		return err
	}
	var hello proto.ConnectResponse
	if err := jute.Unmarshal(b, &hello); err != nil {
		return err
	}
	if hello.SessionID == 0 || r.id != 0 && hello.SessionID != r.id {
		return fmt.Errorf("session %#x became %#x", r.id, hello.SessionID)
	}
	r.id, r.passwd = hello.SessionID, hello.Passwd
	return nil
}

func (r *rawClient) send(b []byte) error {
	_, err := r.nc.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(b))), b...))
	return err
}

func (r *rawClient) receive() ([]byte, error) { return readFrame(r.nc) }

// readFrame returns the next frame without its length.
func readFrame(nc net.Conn) ([]byte, error) {
	var n [4]byte
	if _, err := io.ReadFull(nc, n[:]); err != nil {
		return nil, err
	}
	b := make([]byte, binary.BigEndian.Uint32(n[:]))
	_, err := io.ReadFull(nc, b)
	return b, err
}

// request sends one without a body.
func (r *rawClient) request(xid int32, op proto.OpCode) {
	r.c.t.Helper()
	r.c.must(r.send(binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, uint32(xid)), uint32(op))))
}

func (r *rawClient) reply() (int32, proto.Code) {
	r.c.t.Helper()
	b, err := r.receive()
	r.c.must(err)
	return int32(binary.BigEndian.Uint32(b)), proto.Code(binary.BigEndian.Uint32(b[12:]))
}

// counter sets a znode to 1, 2, 3, …, each once.
type counter struct {
	cl      *zk.Client
	path    string
	applied int32 // as acknowledged, or looked up after a lost connection
	acked   atomic.Int64
	lost    int // answers lost with a connection
	err     error
}

func (w *counter) run(ctx context.Context) {
	for ctx.Err() == nil {
		next := w.applied + 1
		_, err := w.cl.Set(ctx, w.path, strconv.AppendInt(nil, int64(next), 10), w.applied)
		switch {
		case err == nil:
			w.applied = next
			w.acked.Add(1)
		case ctx.Err() != nil:
			return
		case errors.Is(err, zk.ErrConnectionLoss):
			w.lost++
			stat, there, err := w.cl.Exists(ctx, w.path)
			for errors.Is(err, zk.ErrConnectionLoss) {
				stat, there, err = w.cl.Exists(ctx, w.path)
			}
			if ctx.Err() != nil {
				return
			}
			if err != nil || !there || stat.Version != w.applied && stat.Version != next {
				w.err = fmt.Errorf("%s: version %d after %d: %w", w.path, stat.Version, w.applied, err)
				return
			}
			w.applied = stat.Version
		default:
			w.err = fmt.Errorf("%s: %w", w.path, err)
			return
		}
	}
}

// writeLoad is counters that write through three servers. They never pause, so the servers need slowDisks.
type writeLoad struct {
	c       *cluster
	writers []*counter
	stop    func()
	wg      sync.WaitGroup
}

func (c *cluster) startWriters(n int) *writeLoad {
	ctx, stop := context.WithCancel(c.t.Context())
	l := &writeLoad{c: c, stop: stop}
	for i := range n {
		w := &counter{cl: c.at(i%3+1, 60*time.Second), path: fmt.Sprintf("/w%d", i)}
		c.create(w.cl, w.path)
		l.writers = append(l.writers, w)
		l.wg.Go(func() { w.run(ctx) })
	}
	return l
}

// more waits for further writes of every counter.
func (l *writeLoad) more(what string) {
	l.c.t.Helper()
	goals := make([]int64, len(l.writers))
	for i, w := range l.writers {
		goals[i] = w.acked.Load() + 20
	}
	for i, w := range l.writers {
		l.c.await("writes "+what, func() bool { return w.acked.Load() >= goals[i] })
	}
}

// finish stops the counters, and checks that each acknowledged write has happened once.
func (l *writeLoad) finish() {
	t := l.c.t
	t.Helper()
	l.stop()
	l.wg.Wait()
	l.c.agree()
	own := l.c.connect()
	total, lost := int32(0), 0
	for _, w := range l.writers {
		if w.err != nil {
			t.Error(w.err)
		}
		total += w.applied
		lost += w.lost
		data, stat, err := own.Get(context.Background(), w.path)
		// One more may have happened when the writers were stopped.
		if n, _ := strconv.Atoi(string(data)); err != nil || int32(n) != stat.Version || stat.Version < w.applied || stat.Version > w.applied+1 {
			t.Errorf("%s is %q, version %d, %v; %d were acknowledged", w.path, data, stat.Version, err, w.applied)
		}
	}
	t.Logf("%d writes, %d answers lost with a connection", total, lost)
}

// Three servers restart one after the other, the leader last, under hundreds of
// sessions and writes through every server. No session ends; those of the server
// that restarts, and no others, connect again elsewhere; every write happens
// once.
func TestRollingRestart(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		const sessions = 300
		c := newCluster(t, "ppp", "maxSessionTimeout=60000\nglobalOutstandingLimit=10000")
		c.slowDisks()
		c.Start()
		c.Leader()
		raw := make([]*rawClient, sessions)
		for i := range raw {
			raw[i] = c.dial(i%3 + 1)
		}
		load := c.startWriters(9)
		handshakes := func(sids ...int) (n int64) {
			for _, sid := range sids {
				n += c.Server(sid).Local().Pipe().Counts().Connections.Load()
			}
			return n
		}

		lead := c.Leader()
		for _, down := range []int{others(lead)[0], others(lead)[1], lead} {
			stay := others(down)
			load.more("before")
			before := handshakes(stay...)
			moved := int64(c.clients(down))
			c.Stop(down)
			// That server's clients notice and reconnect elsewhere.
			for i, r := range raw {
				if r.sid != down {
					continue
				}
				if _, err := r.receive(); err == nil {
					t.Fatal("the server that stopped says something")
				}
				r.nc.Close()
				c.must(r.attach(stay[i%2]))
			}
			load.more(fmt.Sprintf("without server %d", down))
			c.await("its clients elsewhere", func() bool { return handshakes(stay...)-before >= moved })
			if n := handshakes(stay...) - before; n != moved {
				t.Errorf("server %d stopped with %d clients, and %d connected to the others", down, moved, n)
			}
			c.Start(down)
			c.Leader()
		}
		load.more("at the end")
		load.finish()

		// Each raw session answers where it is, on the connection it has.
		for _, r := range raw {
			r.request(1, proto.OpPing)
			if _, code := r.reply(); code != proto.OK {
				t.Fatalf("session %#x: %v", r.id, code)
			}
		}
		for sid := 1; sid <= 3; sid++ {
			if n := c.Server(sid).Local().Pipe().Counts().Expired.Load(); n != 0 {
				t.Errorf("server %d expired %d sessions", sid, n)
			}
		}
	})
}

// A hand-over changes nothing if no server can take over.
func TestNothingToHandOverTo(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppo", "")
		c.Start()
		lead := c.Leader()
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		h, err := c.Server(3).Local().Driver().HandOver(ctx)
		if !errors.Is(err, ensemble.ErrNotLeader) || h.Leader != int64(lead) || h.Host != "127.0.0.1" {
			t.Errorf("an observer: %+v, %v", h, err)
		}
		if _, err = c.Server(lead).Local().Driver().Retire(ctx); !errors.Is(err, ensemble.ErrNoQuorum) || c.Leader() != lead {
			t.Errorf("one of two that ends: %v", err)
		}
		h, err = c.Server(lead).Local().Driver().HandOver(ctx)
		if err != nil || h.Leader != int64(3-lead) {
			t.Fatalf("with a follower: %+v, %v", h, err)
		}
		lead = c.Leader()
		c.Kill(3 - lead)
		c.await("the leader without followers", func() bool {
			h := c.Server(lead).Local().Health()
			return !h.Serving || h.SyncedFollowers == 0
		})
		if _, err := c.Server(lead).Local().Driver().HandOver(ctx); !errors.Is(err, ensemble.ErrNoHeir) && !errors.Is(err, ensemble.ErrNoLeader) {
			t.Errorf("without a follower: %v", err)
		}
		c.Start(3 - lead)
		c.Leader()
		if h, err := c.Server(3).Local().Driver().HandOver(ctx); !errors.Is(err, ensemble.ErrNotLeader) {
			t.Errorf("an observer: %+v, %v", h, err)
		}
	})
}

// Health queries do not block a leader's writes, although both take the tree's lock and the
// driver's.
func TestHealthUnderLoad(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "")
		c.Start()
		lead := c.Leader()
		ctx, stop := context.WithCancel(context.Background())
		defer stop()
		var clients []*zk.Client
		for i := range 6 {
			clients = append(clients, c.connect(i%3+1))
		}
		var queries, writers sync.WaitGroup
		for range 4 {
			queries.Go(func() { // they stop the clock, which the writes do not need
				for ctx.Err() == nil {
					c.Server(lead).Local().Health()
					runtime.Gosched()
				}
			})
		}
		for _, cl := range clients {
			writers.Go(func() {
				for range 200 {
					if _, err := cl.Set(ctx, "/", nil, -1); err != nil {
						t.Error(err)
						return
					}
				}
			})
		}
		writers.Wait()
		stop()
		queries.Wait()
	})
}
