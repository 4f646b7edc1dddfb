// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"encoding/binary"
	"fmt"
	"math"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"paddock/internal/request/query"
	"paddock/internal/test/testutil"
	"paddock/jute"
	"paddock/proto"
)

// populate makes n children of dir.
func (w *peer) populate(dir string, n int) {
	w.Helper()
	w.ask(proto.OpCreate, mk(dir, 0).rec)
	var s steps
	for i := range n {
		s = append(s, mk(fmt.Sprintf("%s/n%05d", dir, i), 0))
	}
	if a := w.ask(proto.OpMulti, s); a.code != proto.OK {
		w.Fatal(a.code)
	}
}

func names(t testing.TB, a answer) []string {
	t.Helper()
	var n proto.Names
	if err := jute.Unmarshal(a.body, &n); err != nil || a.code != proto.OK {
		t.Fatal(a.code, err)
	}
	return n.Names
}

// awaitAnswer returns the answer to xid, which another goroutine makes.
func (w *peer) awaitAnswer(t *testing.T, xid int32) answer {
	t.Helper()
	testutil.Await(t, fmt.Sprintf("the answer to %d", xid), func() bool { _, ok := w.read()[xid]; return ok })
	return w.replies[xid]
}

// TestLongReadKeepsItsTurn: a long read that waits behind a write and before another
// shows the first and not the second, though the second does not wait for it.
func TestLongReadKeepsItsTurn(t *testing.T) {
	const some = 3 * query.LongList
	r := newRig(t, nil)
	w := r.connect()
	w.populate("/many", some)
	var x [5]int32
	done := make(chan struct{})
	go func() { // the reader stops behind the first long read until that is answered
		defer close(done)
		x[0] = w.send(proto.OpCreate, mk("/many/first", 0).rec)
		x[1] = w.send(proto.OpGetChildren, &proto.PathWatch{Path: "/many"})
		x[2] = w.send(proto.OpCreate, mk("/many/second", 0).rec)
		x[3] = w.send(proto.OpGetAllChildrenNumber, &proto.Path{Path: "/many"})
		x[4] = w.send(proto.OpGetEphemerals, &proto.Path{})
		w.end()
	}()
	r.commitUntil(done)
	first := names(t, w.awaitAnswer(t, x[1]))
	if len(first) != some+1 || !slices.Contains(first, "first") || slices.Contains(first, "second") {
		t.Errorf("%d names, want %d with the first and without the second", len(first), some+1)
	}
	if n := binary.BigEndian.Uint32(w.awaitAnswer(t, x[3]).body); n != some+2 {
		t.Errorf("%d znodes are counted, want %d", n, some+2)
	}
	if e := names(t, w.awaitAnswer(t, x[4])); len(e) != 0 {
		t.Errorf("ephemerals %q", e)
	}
}

// TestLongReadBeforeAWrite: the applier comes to a long read that it cannot leave
// behind. It leaves the work to another, and the read shows the tree of its turn all
// the same.
func TestLongReadBeforeAWrite(t *testing.T) {
	r := newRig(t, nil)
	w := r.connect()
	w.populate("/grows", query.LongList-1)
	// Not heavy yet when it is queued.
	w.send(proto.OpCreate, mk("/grows/a", 0).rec)
	w.send(proto.OpCreate, mk("/grows/b", 0).rec)
	list := w.send(proto.OpGetChildren, &proto.PathWatch{Path: "/grows", Watch: true})
	last := w.send(proto.OpCreate, mk("/grows/c", 0).rec)
	w.end()
	r.commitAll()
	if got := names(t, w.awaitAnswer(t, list)); len(got) != query.LongList+1 || slices.Contains(got, "c") {
		t.Errorf("%d names, want %d without the last", len(got), query.LongList+1)
	}
	if a := w.awaitAnswer(t, last); a.code != proto.OK {
		t.Error(a.code)
	}
	r.nothingInFlight()
}

// TestEventsComeBehindTheLongRead that arms their watch, though they are there first.
func TestEventsComeBehindTheLongRead(t *testing.T) {
	r := newRig(t, nil)
	w, other := r.connect(), r.connect()
	w.populate("/many", 2*query.LongList)
	w.send(proto.OpExists, &proto.PathWatch{Path: "/many"}) // a burst
	w.end()
	w.read()
	q := &request{xid: 77, op: proto.OpGetChildren, operation: lookup(proto.OpGetChildren), body: jute.Marshal(&proto.PathWatch{Path: "/many", Watch: true})}
	var v viewer
	rest := deferredWork{reserved: math.MaxInt64}
	w.c.serveRead(&v, q, &rest)
	v.close()
	if rest.needs != 0 || rest.build == nil {
		t.Fatal("a long read is answered at once")
	}
	other.ask(proto.OpCreate, mk("/many/more", 0).rec) // no reader blocks the writer
	w.Flush()
	if len(w.in) != 0 {
		t.Fatalf("%d bytes are written before the answer", len(w.in))
	}
	rest.build()
	w.Flush()
	var order []int32
	for in := w.in; len(in) > 0; in = in[4+binary.BigEndian.Uint32(in):] {
		order = append(order, int32(binary.BigEndian.Uint32(in[4:])))
	}
	if !slices.Equal(order, []int32{77, proto.XidEvent}) {
		t.Errorf("the order is %d, want the answer and then the event", order)
	}
}

// TestMultiReadLimit: what would be too large is refused before it is made.
func TestMultiReadLimit(t *testing.T) {
	r := newRig(t, func(o *Options) { o.OutLimit = 10_000 })
	w := r.connect()
	w.ask(proto.OpCreate, &proto.Create{Path: "/data", Data: make([]byte, 1000), ACL: everyone})
	get := step{proto.OpGetData, &proto.PathWatch{Path: "/data"}}
	if a := w.ask(proto.OpMultiRead, steps(slices.Repeat([]step{get}, 8))); a.code != proto.OK || len(a.body) < 8000 {
		t.Errorf("8 kB: %v, %d bytes", a.code, len(a.body))
	}
	if a := w.ask(proto.OpMultiRead, steps(slices.Repeat([]step{get}, 10))); a.code != proto.ErrBadArguments {
		t.Errorf("10 kB: %v", a.code)
	}
}

// TestLargeAnswersWait: a client that asks for much gets it when another has taken
// what it asked for.
func TestLargeAnswersWait(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		r := newRig(t, func(o *Options) { o.OutSum = 600_000 })
		a, b := r.connect(), r.connect()
		a.ask(proto.OpCreate, &proto.Create{Path: "/large", Data: make([]byte, 500_000), ACL: everyone})
		for _, w := range []*peer{a, b} { // each counts for half of the room
			w.send(proto.OpGetData, &proto.PathWatch{Path: "/large"})
			w.end()
		}
		c := r.connect()
		done := make(chan int32)
		go func() {
			x := c.send(proto.OpGetData, &proto.PathWatch{Path: "/large"})
			c.end()
			done <- x
		}()
		testutil.Await(t, "the third to wait", func() bool { return c.yields.Load() == 1 })
		a.read()
		if got := len(c.awaitAnswer(t, <-done).body); got < 500_000 {
			t.Errorf("%d bytes", got)
		}
		b.read()
		if n := r.p.budget.Used(); n != 0 {
			t.Errorf("%d bytes are still counted", n)
		}
	})
}

// A directory that many clients watch often grows while they wait for its listing.
func TestGrownResponseKeepsItsTurn(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		r := newRig(t, func(o *Options) { o.OutSum = 1_000_000 })
		writer, a, b := r.connect(), r.connect(), r.connect()
		writer.ask(proto.OpCreate, &proto.Create{Path: "/large", Data: make([]byte, 400_000), ACL: everyone})
		var served atomic.Int32
		waiters := []*peer{r.connect(), r.connect()}
		for _, w := range slices.Concat([]*peer{a, b}, waiters) {
			go func() {
				w.send(proto.OpGetData, &proto.PathWatch{Path: "/large"})
				w.end()
				served.Add(1)
			}()
			synctest.Wait()
		}
		writer.ask(proto.OpSetData, set("/large", strings.Repeat("x", 410_000), -1).rec)
		a.read()
		if synctest.Wait(); served.Load() != 3 || waiters[0].c.out.Idle() {
			t.Errorf("%d clients are served; the first waiter is: %t", served.Load(), !waiters[0].c.out.Idle())
		}
		if n := r.p.counts.MemoryWaits.Load(); n != 2 {
			t.Errorf("two clients have waited %d times", n)
		}
		b.read()
		synctest.Wait()
	})
}

// TestWritesOnTheirWayAreBounded: a client with many bytes of writes in flight is
// read no further, so that another's next write is not far behind.
func TestWritesOnTheirWayAreBounded(t *testing.T) {
	const most = 100_000
	r := newRig(t, func(o *Options) { o.WritingMax = most })
	w := r.connect()
	w.ask(proto.OpCreate, mk("/a", 0).rec)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for range 10 {
			w.send(proto.OpSetData, &proto.SetData{Path: "/a", Data: make([]byte, most/3), Version: -1})
		}
		w.end()
	}()
	testutil.Await(t, "its reader to wait", func() bool { return w.c.queue.writeBytes.Load() > most })
	if n := w.c.queue.writeBytes.Load(); n > most*3/2 {
		t.Errorf("%d bytes are in flight", n)
	}
	r.commitUntil(done)
	r.nothingInFlight()
}

// A read knows the size of a large reply before it builds it, also where a few long names
// make it large.
func TestLargeRepliesAskForTheirSize(t *testing.T) {
	r := newRig(t, nil)
	w := r.connect()
	dir := "/" + strings.Repeat("d", 1000)
	name := func(i int) string { return dir + "/" + strings.Repeat("n", 300_000+i) }
	w.ask(proto.OpCreate, mk(dir, 0).rec)
	for i := range 6 {
		w.ask(proto.OpCreate, mk(name(i), proto.FlagEphemeral).rec)
	}
	w.ask(proto.OpDelete, rm(name(0), -1).rec)
	for _, op := range []proto.OpCode{proto.OpGetEphemerals, proto.OpGetChildren} {
		rec := &proto.PathWatch{Path: dir}
		var v viewer
		var rest deferredWork
		w.c.serveRead(&v, &request{op: op, operation: lookup(op), body: jute.Marshal(rec)}, &rest)
		needs := rest.needs
		v.close()
		w.yields.Store(0)
		a := w.ask(op, rec)
		if size := int64(len(a.body)); len(names(t, a)) != 5 || needs < size || needs > size+128 || w.yields.Load() == 0 {
			t.Errorf("%v: asked for %d bytes, built %d, yielded %d times", op, needs, size, w.yields.Load())
		}
	}
}

// Unread replies take at most their own size, which is what the budget counts, and leave no garbage.
// They share a value with the tree, and a list with each other.
func TestUnreadRepliesLeaveNoGarbage(t *testing.T) {
	const size, count = 100_000, 10
	for op, copied := range map[proto.OpCode]uint64{proto.OpGetChildren: size, proto.OpGetData: 0} {
		w := newRig(t, nil).connect()
		w.ask(proto.OpCreate, &proto.Create{Path: "/large", Data: make([]byte, size), ACL: everyone})
		w.ask(proto.OpCreate, &proto.Create{Path: "/large/" + strings.Repeat("n", size), ACL: everyone})
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for range count {
			w.send(op, &proto.PathWatch{Path: "/large"})
		}
		runtime.ReadMemStats(&after)
		if got := after.TotalAlloc - before.TotalAlloc; got < copied || got > copied+size*count/2 {
			t.Errorf("%v: %d bytes were allocated for %d bytes of replies", op, got, size*count)
		}
	}
}
