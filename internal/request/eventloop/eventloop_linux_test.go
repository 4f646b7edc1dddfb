// SPDX-License-Identifier: Apache-2.0

package eventloop

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"testing"
	"time"

	"paddock/internal/sys/sock"
	"paddock/internal/test/testutil"
)

// peer is both ends of a connection. Its served is guarded only by the package's
// promises, so the race detector checks them.
type peer struct {
	far, near *net.TCPConn
	serve     func(h *handler, data []byte) (batched bool)
	served    []byte
	stop      chan struct{}
	result    chan error
}

// handler appends the data of a batching peer to its served only in Finish.
type handler struct {
	Worker
	batch []func()
}

func (h *handler) Declines(*peer) bool { return false }

func (h *handler) Serve(p *peer, data []byte) bool {
	data = bytes.Clone(data)
	record := func() { p.served = append(p.served, data...) }
	if p.serve(h, data) {
		h.batch = append(h.batch, record)
		return true
	}
	record()
	return false
}

func (h *handler) Finish() {
	for _, f := range h.batch {
		f()
	}
	h.batch = nil
}

// rig is a Pool of one group with no worker yet, so a test can set up the first
// round. Its time slice and its watchdog are off.
type rig struct {
	*testing.T
	g *group[*peer]
}

func newRig(t *testing.T) rig {
	g, err := newGroup(func(w Worker) Handler[*peer] { return &handler{Worker: w} })
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(g.close)
	t.Log("measured time slice:", g.slice)
	g.slice, g.watching = time.Hour, true
	return rig{t, g}
}

func (r rig) connect() *peer {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		r.Fatal(err)
	}
	defer ln.Close()
	far, err := net.Dial("tcp", ln.Addr().String())
	if err != nil {
		r.Fatal(err)
	}
	near, err := ln.Accept()
	if err != nil {
		r.Fatal(err)
	}
	r.Cleanup(func() { far.Close(); near.Close() })
	return &peer{far: far.(*net.TCPConn), near: near.(*net.TCPConn), stop: make(chan struct{}), result: make(chan error, 1)}
}

func (r rig) lend(p *peer) {
	go func() {
		p.result <- (&Pool[*peer]{groups: []*group[*peer]{r.g}}).Read(sock.NewReader(p.near), p, p.stop)
	}()
}

// join returns a peer that has sent "1" and is the last of the first round.
func (r rig) join(serve func(*handler, []byte) bool) (*peer, *member[*peer]) {
	p := r.connect()
	p.serve = serve
	p.far.Write([]byte("1"))
	r.lend(p)
	before := r.g.round
	r.g.round = nil
	r.g.poll()
	m := r.g.round[0]
	r.g.round = append(before, m)
	return p, m
}

// until polls ok under the group's lock.
func (r rig) until(what string, ok func() bool) {
	r.Helper()
	testutil.Await(r, what, func() bool {
		r.g.mu.Lock()
		defer r.g.mu.Unlock()
		return ok()
	})
}

func (r rig) wantEnd(p *peer, want error, served string) {
	r.Helper()
	r.until("Read to return", func() bool { return len(p.result) > 0 })
	if err := <-p.result; !errors.Is(err, want) || string(p.served) != served {
		r.Errorf("Read returned %v after %d bytes, %.20q; want %v after %d, %.20q", err, len(p.served), p.served, want, len(served), served)
	}
}

func immediate(*handler, []byte) bool { return false }

func TestBatchKeepsItsConnections(t *testing.T) {
	for _, early := range []bool{false, true} {
		r := newRig(t)
		batchFirst := func(_ *handler, data []byte) bool { return data[0] == '1' }
		sender, ms := r.join(batchFirst)
		leaver, ml := r.join(batchFirst)
		size, resume := make(chan int), make(chan struct{})
		r.join(func(h *handler, _ []byte) bool {
			h.Yield()
			size <- len(h.batch)
			if <-resume; early {
				h.Finish()
				h.Finished()
				<-t.Context().Done()
			}
			return false
		})
		r.g.addWorker()
		if n := <-size; n != 2 {
			t.Errorf("the round's batch has %d parts, want 2", n)
		}
		sender.far.Write([]byte("2"))
		close(leaver.stop)
		r.until("the other worker and the owner to find them claimed", func() bool { return ms.missed && ml.leaving })
		if len(leaver.result) > 0 {
			t.Error("Read returned before the batch was finished")
		}
		close(resume)
		r.wantEnd(leaver, nil, "1")
		r.until("the missed event to be served", func() bool { return !ms.claimed && string(sender.served) == "12" })
	}
}

func TestSlowHandlerIsRelieved(t *testing.T) {
	for name, tc := range map[string]struct {
		yield, watchdog bool
		slice           time.Duration
	}{
		"by Yield":          {yield: true, slice: time.Hour},
		"by the time slice": {slice: -1},
		"by the watchdog":   {watchdog: true, slice: time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.g.slice = tc.slice
			r.join(func(h *handler, _ []byte) bool {
				if tc.yield {
					h.Yield()
				}
				<-t.Context().Done()
				return false
			})
			p, m := r.join(immediate)
			if tc.watchdog {
				r.g.watch()
			}
			r.g.addWorker()
			r.until("the rest of the round", func() bool { return !m.claimed })
			p.far.Write([]byte("2"))
			p.far.Close()
			r.wantEnd(p, io.EOF, "12")
		})
	}
}

// A round sets the watchdog, which stops when the group is idle.
func TestWatchdogRests(t *testing.T) {
	r := newRig(t)
	r.g.watching = false
	p := r.connect()
	p.serve = immediate
	p.far.Write([]byte("1"))
	r.lend(p)
	r.g.poll() // and no worker serves the round
	r.until("the watchdog to add a worker and stop", func() bool { return r.g.polling && !r.g.watching })
	close(p.stop)
	r.wantEnd(p, nil, "1")
}

// Data and the end of the stream that arrive together cause only one event.
func TestOneEventIsEnough(t *testing.T) {
	for _, n := range []int{0, 1, bufferSize, bufferSize + 1} {
		r := newRig(t)
		p := r.connect()
		p.serve = immediate
		sent := bytes.Repeat([]byte("x"), n)
		p.far.Write(sent)
		p.far.Close()
		r.until("the end to arrive", func() bool { return !sock.Alive(p.near) })
		r.lend(p)
		r.g.addWorker()
		r.wantEnd(p, io.EOF, string(sent))
	}
}

func TestStopEndsAFlood(t *testing.T) {
	r := newRig(t)
	p := r.connect()
	p.serve = func(_ *handler, data []byte) bool {
		if len(p.served) == 0 {
			close(p.stop)
		}
		p.far.Write(data)
		return false
	}
	p.far.Write(make([]byte, 2*bufferSize))
	r.lend(p)
	r.g.addWorker()
	r.until("Read to return", func() bool { return len(p.result) > 0 })
}

func TestNotAdded(t *testing.T) {
	r := newRig(t)
	r.g.close()
	p := r.connect()
	r.lend(p)
	r.wantEnd(p, ErrNotAdded, "")
}

// No byte is lost or reordered while workers come and go, nor when an owner takes
// its socket back.
func TestEveryByteInOrder(t *testing.T) {
	r := newRig(t)
	r.g.addWorker()
	var wg sync.WaitGroup
	for i := range 20 {
		p := r.connect()
		p.serve = func(h *handler, data []byte) bool {
			if data[0]%3 == 0 {
				h.Yield()
			}
			return data[0]%2 == 0
		}
		sent := make([]byte, 200<<10)
		rand.NewChaCha8([32]byte{byte(i)}).Read(sent)
		stop := sync.OnceFunc(func() { close(p.stop) })
		r.lend(p)
		wg.Go(func() {
			defer p.far.Close()
			for b := sent; len(b) > 0; {
				n := min(len(b), 1+int(b[0])*(i+1))
				p.far.Write(b[:n])
				if b = b[n:]; i%2 == 0 && len(b) < len(sent)/2 {
					stop()
				}
			}
		})
		wg.Go(func() {
			<-p.result
			rest, err := io.ReadAll(p.near)
			if got := append(p.served, rest...); err != nil || !bytes.Equal(got, sent) {
				t.Errorf("peer %d: %d bytes differ from the %d sent; %v", i, len(got), len(sent), err)
			}
		})
	}
	wg.Wait()
}
