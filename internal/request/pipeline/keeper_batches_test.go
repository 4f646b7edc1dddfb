// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/request/reply"
	"paddock/internal/test/testutil"
	"paddock/jute"
	"paddock/proto"
)

// A pausedLink is a connection whose client reads only when the test says so.
type pausedLink struct {
	*peer
	why atomic.Pointer[string] // it was hung up
}

func (l *pausedLink) Flush()            {}
func (l *pausedLink) Hangup(why string) { l.why.Store(&why) }

// pausedClient returns a client with Keeper's form of multiRead that has stopped reading.
func pausedClient(r *rig) *pausedLink {
	w := r.connect()
	w.discover()
	l := &pausedLink{peer: w}
	w.c.link = l
	return l
}

// readAll reads for as long as the server sends.
func (l *pausedLink) readAll() answer {
	for before := -1; before != len(l.in); synctest.Wait() {
		before = len(l.in)
		l.peer.Flush()
	}
	return l.read()[l.xid]
}

const testLimit = 200_000 // of answers and of batches

// batchRig has /top with 100 children of 10,000 bytes each.
func batchRig(t *testing.T) (*rig, *peer) {
	r := newRig(t, func(o *Options) { o.Keeper, o.OutLimit, o.MaxRequest, o.MaxBatch = true, testLimit, 20_000, testLimit })
	w := r.connect()
	w.ask(proto.OpCreate, mk("/top", 0).rec)
	for i := range 100 {
		w.ask(proto.OpCreate, &proto.Create{Path: fmt.Sprint("/top/", i, strings.Repeat("n", 5000)), Data: make([]byte, 10_000), ACL: everyone})
	}
	return r, w
}

func multiRead(s step, n int) step { return step{proto.OpMultiRead, slices.Repeat(steps{s}, n)} }

// An answer of many times the limit takes little more memory than the limit, and shows one zxid.
func TestBatchAnswerIsSentInParts(t *testing.T) {
	first := "/top/0" + strings.Repeat("n", 5000)
	for name, s := range map[string]step{
		"values":           multiRead(get("/top", false), 10_000),
		"lists":            multiRead(filtered("/top", proto.ListPersistent), 3),
		"a list with data": list("/top", proto.ListAll, true, true),
		"recursive lists":  multiRead(below("/", 1000), 3),
		"a changed znode":  {proto.OpMultiRead, steps{list("/top", proto.ListAll, false, true), get(first, false), get("/new", false)}},
	} {
		t.Run(name, func(t *testing.T) {
			testutil.VirtualTime(t, func(t *testing.T) {
				r, other := batchRig(t)
				quick, slow := r.connect(), pausedClient(r)
				quick.discover()
				want := quick.ask(s.op, s.rec)
				go slow.send(s.op, s.rec)
				synctest.Wait()
				if used := r.p.budget.Used(); used < reply.Small || used > 3*testLimit || len(want.body) < 4*testLimit {
					t.Errorf("%d bytes of an answer of %d are in memory", used, len(want.body))
				}
				other.ask(proto.OpMulti, steps{set("/top", "changed", -1), rm(first, -1), mk("/new", 0), mk("/top/new", 0)})
				if got := slow.readAll(); got.code != proto.OK || got.zxid != want.zxid || !bytes.Equal(got.body, want.body) {
					t.Errorf("%v with %d bytes at %v, want %d bytes at %v", got.code, len(got.body), got.zxid, len(want.body), want.zxid)
				}
				if used := r.p.budget.Used(); used != 0 {
					t.Errorf("%d bytes stay counted", used)
				}
			})
		})
	}
}

// The parts of a long answer leave room for the large answers of other clients.
func TestBatchLeavesRoom(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		const budget = 1 << 20
		r := newRig(t, func(o *Options) { o.Keeper, o.OutSum = true, budget })
		slow, s := pausedClient(r), multiRead(get("/", false), 30_000)
		go slow.send(s.op, s.rec)
		synctest.Wait()
		if !r.p.budget.TryReserve(budget / 4) {
			t.Errorf("%d bytes of %d are taken", r.p.budget.Used(), budget)
		}
		slow.readAll()
	})
}

// A frame cannot hold 2 GiB. The names that a filter leaves out count too, since they take as long.
func TestBatchAboveAFrame(t *testing.T) {
	r, _ := batchRig(t)
	w := r.connect()
	w.discover()
	for _, s := range []step{list("/top", proto.ListAll, false, true), filtered("/top", proto.ListEphemeral), below("/top", 1000)} {
		if got := w.ask(proto.OpMultiRead, multiRead(s, 4500).rec); got.code != proto.ErrBadArguments || len(got.body) > 0 {
			t.Errorf("%v: %v with %d bytes", s.op, got.code, len(got.body))
		}
	}
}

// A client that does not read may keep its answer waiting, but not while the old data of writes piles up.
func TestBatchRetainsLittle(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		r, other := batchRig(t)
		slow, s := pausedClient(r), list("/top", proto.ListAll, true, true)
		go slow.send(s.op, s.rec)
		time.Sleep(time.Minute)
		if why := slow.why.Load(); why != nil {
			t.Fatalf("it is disconnected without a write: %s", *why)
		}
		for i := range 30 {
			other.ask(proto.OpSetData, set("/", strings.Repeat("x", 10_000+1000*(i%2)), -1).rec)
		}
		time.Sleep(2 * retainPoll)
		if why := slow.why.Load(); why == nil || !strings.Contains(*why, "too slowly") || r.p.budget.Used() != 0 {
			t.Errorf("it is not disconnected for that, or %d bytes stay counted", r.p.budget.Used())
		}
	})
}

// Watches beyond those of the first view miss no change, and their events follow the reply. Both the watch and
// its event need READ.
func TestBatchLateWatches(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		r := keeperRig(t)
		w, other := r.connect(), r.connect()
		w.discover()
		other.ask(proto.OpMulti, steps{mk("/set", 0), mk("/deleted", 0), mk("/parent", 0), mk("/same", 0)})
		other.succeed(all(mk("/revoked", 0), mk("/unreadable", 0)))
		other.succeed(allow("/unreadable", proto.PermAll&^proto.PermRead, -1))
		watch := func(op proto.OpCode, path string) step { return step{op, get(path, true).rec} }
		members := append(slices.Repeat(steps{get("/zookeeper", true)}, 10_000), get("/set", true), get("/deleted", true),
			watch(proto.OpExists, "/created"), watch(proto.OpGetChildren, "/parent"), get("/same", true), get("/none", true))
		members = append(members, get("/revoked", true), get("/unreadable", true))
		w.reader = r.p.NewReader(&yieldHook{do: func() {
			if w.c.out.Idle() { // the batch has not begun
				return
			}
			other.ask(proto.OpMulti, steps{set("/set", "", -1), rm("/deleted", -1), mk("/created", 0), mk("/parent/child", 0)})
			other.succeed(allow("/revoked", proto.PermAll&^proto.PermRead, -1))
			other.succeed(set("/revoked", "", -1))
		}})
		xid := w.send(proto.OpMultiRead, members)
		w.Flush()
		var got []string
		for frames := w.in; len(frames) > 0; {
			var frame []byte
			frame, frames = cutFrame(frames)
			if int32(binary.BigEndian.Uint32(frame)) == xid {
				got = append(got, fmt.Sprint("reply ", bytes.Contains(frame, []byte("data of /deleted"))))
				continue
			}
			var e proto.WatcherEvent
			jute.Unmarshal(frame[16:], &e)
			got = append(got, fmt.Sprint(int(e.Type), " ", e.Path))
		}
		if want := []string{"reply true", "3 /set", "2 /deleted", "1 /created", "4 /parent"}; !slices.Equal(got, want) {
			t.Errorf("the client gets %q, want %q", got, want)
		}
		if n, _, _ := r.p.Watches().Counts(); n != 2 || !r.p.Watches().Has("/same", w.c, proto.WatcherData) {
			t.Errorf("%d watches are set, want those of /zookeeper and /same", n)
		}
	})
}

type yieldHook struct {
	noWorker
	do func()
}

func (h *yieldHook) Yield() { h.do() }

// A batch behind a write sees that write, and keeps its place among the replies.
func TestBatchBehindAWrite(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		r, _ := batchRig(t)
		w := r.connect()
		w.discover()
		w.slowly(time.Second, set("/top", "written", -1), multiRead(get("/top", false), 5000), set("/top", "later", -1))
		if got := w.read()[w.xid-1]; bytes.Count(got.body, []byte("written")) != 5000 {
			t.Errorf("%v with %d bytes", got.code, len(got.body))
		}
	})
}

// Large frames share a fixed amount of memory, and only Keeper's clients may send them.
func hasArrived() bool { return true }

func TestReserveFrame(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		r, plain := batchRig(t)
		var clients []*peer
		var granted atomic.Int32
		for range keeperReadShares + 2 {
			w := r.connect()
			w.discover()
			clients = append(clients, w)
		}
		w := clients[0]
		if plain.reader.ReserveFrame(plain.c, nil, testLimit, hasArrived) ||
			w.reader.ReserveFrame(w.c, nil, testLimit+1, hasArrived) {
			t.Fatal("a frame of another client, or above the limit, is granted")
		}
		for _, w := range clients {
			go func() {
				if w.reader.ReserveFrame(w.c, nil, testLimit, hasArrived) {
					granted.Add(1)
				}
			}()
			synctest.Wait()
		}
		for i, release := range []func(){func() {}, func() { clients[0].send(proto.OpPing, noFields) }, func() { r.p.Detach(clients[1].c) }} {
			release()
			synctest.Wait()
			if n := int(granted.Load()); n != keeperReadShares+i {
				t.Errorf("%d frames are granted after %d have ended", n, i)
			}
		}
	})
}

func TestOnlyABatchMayBeOversize(t *testing.T) {
	long := strings.Repeat("x", 20_000)
	for _, tc := range []struct {
		step
		code proto.Code
		hung bool
	}{
		{step: multiRead(get("/top", false), 5000)},
		{step: set("/top", long, -1), code: proto.ErrBadArguments},
		{step: all(mk("/a", 0), set("/top", long, -1)), code: proto.ErrBadArguments},
		{step: get("/"+long, false), hung: true},
		{step: step{proto.OpAuth, &proto.Auth{Scheme: "digest", Auth: []byte(long)}}, hung: true},
	} {
		r, _ := batchRig(t)
		r.p.SetLimits(Options{MinSessionTimeout: time.Hour, MaxSessionTimeout: time.Hour, Limits: Limits{LargeThreshold: 5000, LargeMax: 6000}})
		w := r.connect()
		w.discover()
		xid := w.send(tc.op, tc.rec)
		w.end()
		if got, answered := w.read()[xid]; answered == tc.hung || got.code != tc.code || w.hung != tc.hung || len(r.flight) > 0 {
			t.Errorf("%v: answered %t with %v, hung up %t, %d proposals", tc.op, answered, got.code, w.hung, len(r.flight))
		}
	}
}

func TestKeeperHandshakes(t *testing.T) {
	for start, want := range map[string]string{"\x00\x00\x00\x0b\x00": "use_xid_64", "\x00\x00\x00\x0c\x01\x00": "pass_opentelemetry_tracing_context", "\x00\x00\x00\x0a": ""} {
		r := newRig(t, nil)
		hello := append([]byte(start), jute.Marshal(&proto.ConnectRequest{TimeOut: 30000, Passwd: make([]byte, 16)})[4:]...)
		ok, why := r.p.Connect(r.p.NewClient(new(peer), "127.0.0.1:1", "127.0.0.1"), hello[:45])
		if ok != (want == "") || !strings.Contains(why, want) || ok != (len(r.flight) == 1) {
			t.Errorf("%q: %t, %q, with %d new sessions", start, ok, why, len(r.flight))
		}
	}
}
