// SPDX-License-Identifier: Apache-2.0

package consistency

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"paddock/internal/test/servertest"
	"paddock/proto"
)

// checkTime is how long the random tests go on: PADDOCK_CHECK_SECONDS for each
// of them, or else one round.
func checkTime() time.Duration {
	n, _ := strconv.Atoi(os.Getenv("PADDOCK_CHECK_SECONDS"))
	return time.Duration(n) * time.Second
}

// sample returns n in a long run, and otherwise a quarter of it.
func sample(n int) int {
	if checkTime() > 0 {
		return n
	}
	return n / 4
}

// seedOf prints the seed of a random test, which PADDOCK_CHECK_SEED sets. Without that variable
// the seed is fixed, unless PADDOCK_CHECK_SECONDS asks for a long run.
func seedOf(t *testing.T) uint64 {
	seed, err := strconv.ParseUint(os.Getenv("PADDOCK_CHECK_SEED"), 10, 64)
	if err != nil {
		seed = 1
		if checkTime() > 0 {
			seed = rand.Uint64()
		}
	}
	t.Logf("PADDOCK_CHECK_SEED=%d", seed)
	return seed
}

func TestHistoriesOverShutdowns(t *testing.T) {
	histories(t, startLocal(t))
}

func TestHistoriesOverKills(t *testing.T) {
	histories(t, servertest.Start(t, servertest.Options{Settings: settings, Command: servertest.Self()}))
}

// histories runs round after round of concurrent clients against one server
// that is restarted in between, and judges each round by itself.
func histories(t *testing.T, srv *servertest.Server) {
	seed := seedOf(t)
	unknown, total, sent := 0, 0, map[proto.OpCode]int{}
	for round, begun := uint64(0), time.Now(); round == 0 || time.Since(begun) < checkTime(); round++ {
		r := &rounds{t: t, srv: srv, rng: rand.New(rand.NewPCG(seed, round)), parent: fmt.Sprintf("/round%d", round), h: NewHistory()}
		h := r.run()
		if t.Failed() {
			return
		}
		total += len(h)
		for _, e := range h {
			if e.Result.Unknown {
				unknown++
			}
			sent[e.Op.Type]++
		}
		if err := interrupt(srv); err != nil {
			t.Fatal(err)
		}
		h, err := Resolve(h, readLogs(t, srv.DataDir))
		if err != nil {
			t.Fatal(err)
		}
		if err := srv.Start(); err != nil {
			t.Fatal(err)
		}
		if v := Linearizable(h, time.Minute); v.CheckResult != porcupine.Ok {
			file := filepath.Join(os.TempDir(), fmt.Sprintf("paddock-history-%d-%d.html", seed, round))
			t.Errorf("round %d, %d operations: %v: %v\npicture in %s (%v)", round, len(h), v.CheckResult, Explain(h), file, v.Picture(file))
		}
		if t.Failed() {
			return
		}
	}
	t.Logf("%d operations, %d of them without an answer: %v", total, unknown, sent)
	for op := proto.OpCheckNotExists; op <= proto.OpTryRemove; op++ {
		if sent[op] == 0 {
			t.Errorf("no client has sent %v", op)
		}
	}
}

// rounds is one round: clients on znodes of their own below parent.
type rounds struct {
	t      *testing.T
	srv    *servertest.Server
	rng    *rand.Rand
	parent string
	h      *History
	value  atomic.Int32
	stop   atomic.Bool
}

const (
	clients  = 6
	opsRound = 1500
	restarts = 2
)

func (r *rounds) run() []Entry {
	r.once(func(c *Conn) error {
		_, err := c.Call(proto.OpCreate, &proto.Create{Path: r.parent, ACL: OpenACL})
		return err
	})
	var wg sync.WaitGroup
	for i := range clients {
		c := &client{r: r, id: i, rng: rand.New(rand.NewPCG(r.rng.Uint64(), uint64(i)))}
		wg.Go(c.run)
	}
	for i := range restarts {
		for r.h.Len() < opsRound*(i+1)/(restarts+1) && !r.t.Failed() {
			time.Sleep(time.Millisecond)
		}
		err := interrupt(r.srv)
		if err == nil {
			err = r.srv.Start()
		}
		if err != nil {
			r.t.Error(err)
		}
	}
	for r.h.Len() < opsRound && !r.t.Failed() {
		time.Sleep(time.Millisecond)
	}
	r.stop.Store(true)
	wg.Wait()
	return r.h.Entries()
}

// once connects, does one thing and ends the session.
func (r *rounds) once(f func(*Conn) error) {
	c, err := Dial(r.srv.Addr(), proto.ConnectRequest{TimeOut: 30000})
	if err != nil {
		r.t.Error(err)
		return
	}
	defer c.Close()
	if err := f(c); err != nil {
		r.t.Error(err)
	}
	c.Call(proto.OpCloseSession, nil)
}

// client is one concurrent client. It keeps its session over lost connections,
// and now and then ends it or leaves it to expire.
type client struct {
	r      *rounds
	id     int
	rng    *rand.Rand
	c      *Conn // nil: not connected
	ses    proto.ConnectRequest
	xid    int32
	order  Order
	keeper Keeper
}

func (c *client) fail(format string, args ...any) {
	c.r.t.Errorf("client %d: "+format, append([]any{c.id}, args...)...)
	c.r.stop.Store(true)
}

func (c *client) run() {
	for !c.r.stop.Load() {
		if c.c == nil {
			if !c.connect() {
				continue
			}
		}
		switch c.rng.IntN(60) {
		case 0:
			c.abandon()
		case 1:
			c.batch([]Op{{Type: proto.OpCloseSession, Session: proto.SessionID(c.ses.SessionID)}})
			c.forget()
		default:
			ops := make([]Op, 1)
			if c.id%2 == 1 { // every other client has several in flight
				ops = make([]Op, 1+c.rng.IntN(8))
			}
			for i := range ops {
				ops[i] = c.random()
			}
			c.batch(ops)
		}
	}
	if c.c != nil {
		c.batch([]Op{{Type: proto.OpCloseSession, Session: proto.SessionID(c.ses.SessionID)}})
		c.forget()
	}
}

// connect takes up the session, or begins one.
func (c *client) connect() bool {
	if c.ses.SessionID == 0 {
		c.ses.TimeOut = 30000
	}
	c.ses.LastZxidSeen = int64(c.order.Last)
	conn, err := Dial(c.r.srv.Addr(), c.ses)
	if errors.Is(err, ErrExpired) {
		c.fail("session %v has expired: its timeout was 30 s", proto.SessionID(c.ses.SessionID))
		return false
	}
	if err != nil {
		time.Sleep(time.Millisecond) // it is being restarted
		return false
	}
	c.c, conn.Xid = conn, c.xid
	c.ses.SessionID, c.ses.Passwd = int64(conn.Session), conn.Passwd
	c.order.Drop()
	return !c.keepers() || c.discover()
}

// keepers reports whether the client also sends Keeper's operations.
func (c *client) keepers() bool { return c.id%3 != 0 }

// discover begins a connection as ClickHouse does.
func (c *client) discover() bool {
	f, err := c.c.Call(proto.OpGetData, &proto.PathWatch{Path: proto.FeaturesPath})
	switch {
	case err != nil:
		c.drop()
	case !Offers(f):
		c.fail("the server does not offer Keeper's operations: %+v", f)
	}
	return err == nil
}

// drop ends the connection and keeps the session.
func (c *client) drop() {
	c.xid = c.c.Xid
	c.c.Close()
	c.c = nil
	c.order.Drop()
}

// forget drops connection and session.
func (c *client) forget() {
	if c.c != nil {
		c.c.Close()
	}
	c.c, c.xid, c.ses, c.order = nil, 0, proto.ConnectRequest{}, Order{}
}

// abandon leaves the session to expire: its end is an operation that begins
// when its timeout is made short. The log reports whether the server came to it
// before the round was over.
func (c *client) abandon() {
	c.c.Close()
	c.r.h.Call(c.id, proto.SessionID(c.ses.SessionID), 0, Op{Type: proto.OpCloseSession, Session: proto.SessionID(c.ses.SessionID)})
	c.ses.TimeOut = 200
	if conn, err := Dial(c.r.srv.Addr(), c.ses); err == nil {
		conn.Close()
	}
	c.forget()
}

func (c *client) random() Op {
	if c.keepers() && c.rng.IntN(4) > 0 {
		return c.keeper.Random(c.rng.IntN, func() int32 { return c.r.value.Add(1) }, c.c.Session)
	}
	n := c.rng.IntN(Nodes)
	version := int32(-1)
	if c.rng.IntN(2) == 0 {
		version = int32(c.rng.IntN(4))
	}
	switch c.rng.IntN(12) {
	case 0, 1:
		return c.creation(n)
	case 2:
		return Op{Type: proto.OpDelete, Node: n, Version: version}
	case 3, 4, 5:
		return Op{Type: proto.OpSetData, Node: n, Version: version, Value: c.r.value.Add(1)}
	case 6, 7:
		return Op{Type: proto.OpGetData, Node: n}
	case 8:
		return Op{Type: proto.OpExists, Node: n}
	case 9:
		return Op{Type: proto.OpGetChildren}
	case 10:
		op := Op{Type: proto.OpMultiRead}
		for range 1 + c.rng.IntN(Nodes) {
			op.Steps = append(op.Steps, Op{Type: proto.OpGetData, Node: c.rng.IntN(Nodes)})
		}
		return op
	}
	op := Op{Type: proto.OpMulti}
	for range 1 + c.rng.IntN(4) {
		n, version := c.rng.IntN(Nodes), int32(-1)
		if c.rng.IntN(3) == 0 {
			version = int32(c.rng.IntN(3))
		}
		switch c.rng.IntN(5) {
		case 0:
			op.Steps = append(op.Steps, c.creation(n))
		case 1:
			op.Steps = append(op.Steps, Op{Type: proto.OpDelete, Node: n, Version: version}, c.creation(n))
		case 2:
			op.Steps = append(op.Steps, Op{Type: proto.OpCheck, Node: n, Version: version})
		default:
			op.Steps = append(op.Steps, Op{Type: proto.OpSetData, Node: n, Version: version, Value: c.r.value.Add(1)})
		}
	}
	return op
}

func (c *client) creation(n int) Op {
	op := Op{Type: proto.OpCreate, Node: n, Value: c.r.value.Add(1)}
	if c.rng.IntN(2) == 0 {
		op.Session = proto.SessionID(c.ses.SessionID)
	}
	return op
}

// batch sends operations at once and records their replies. After a lost
// connection the outcome of those unanswered stays unknown.
func (c *client) batch(ops []Op) {
	at := make([]int, len(ops))
	for i := range ops {
		at[i] = c.r.h.Call(c.id, c.c.Session, c.c.Xid+1, ops[i])
		c.order.Sent(c.c.Send(ops[i].Type, ops[i].Record(c.r.parent)))
	}
	err := c.c.Flush()
	for i := 0; i < len(ops) && err == nil; i++ {
		var f Frame
		if f, err = c.c.Next(); err != nil {
			break
		}
		if err := c.order.Received(f); err != nil {
			c.fail("%v", err)
		}
		res, err := ops[i].Result(c.r.parent, f)
		if err != nil {
			c.fail("%v: %v", ops[i], err)
		}
		c.r.h.Return(at[i], res)
		c.keeper.Note(ops[i], f)
	}
	if err != nil {
		c.drop()
	}
}
