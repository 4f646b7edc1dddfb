// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"encoding/binary"
	"flag"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"paddock/internal/test/testutil"
	"paddock/proto"
	"paddock/zk"
	"paddock/zktest"
)

var (
	mixes = flag.Int("mixes", 30, "random schedules with several faults, for each scenario")
	every = flag.Bool("every", false, "play every schedule instead of a sample")
)

// stride returns the distance between the schedules that are played. A sample meets every kind of fault.
func stride() int {
	switch {
	case *every:
		return 1
	case testing.Short():
		return 4*len(faults) + 1
	}
	return 2*len(faults) + 1
}

const sessionTimeout = 6 * time.Second

// A schedule says what goes wrong in one run. UUIDs and the order of goroutines still vary.
type schedule struct {
	seed   uint64        // of the latencies
	faults map[int]fault // by the number of the message, counted over all clients
}

// A world is a server and its clients in virtual time.
type world struct {
	t      *testing.T
	ctx    context.Context // its deadline stands for "waits for ever"
	life   context.Context // ends after the clients have closed
	server *zktest.Server
	admin  *zk.Client // has no faults

	processes, pumps sync.WaitGroup

	mu       sync.Mutex
	rand     *rand.Rand
	faults   map[int]fault
	healed   bool
	messages int // so far, until healed
	proxies  map[*zk.Client]*proxy
	expired  map[proto.SessionID]bool // by a call, and not by their timeout
}

// explore runs scenario without faults, with each fault at each message, and with
// random mixes of faults. Without -every it takes a sample.
func explore(t *testing.T, scenario func(*world)) {
	messages := play(t, schedule{}, scenario)
	var all []schedule
	for at := range messages {
		for _, f := range faults {
			all = append(all, schedule{0, map[int]fault{at: f}})
		}
	}
	for seed := range uint64(*mixes) {
		r := rand.New(rand.NewPCG(seed, 1))
		s := schedule{seed + 1, map[int]fault{}}
		for range 2 + r.IntN(8) {
			s.faults[r.IntN(2*messages)] = faults[r.IntN(len(faults))]
		}
		all = append(all, s)
	}
	played := 0
	for i := 0; i < len(all) && !t.Failed(); i += stride() {
		play(t, all[i], scenario)
		played++
	}
	t.Logf("%d messages, %d schedules", messages, played)
}

// calm runs scenario once, without faults.
func calm(t *testing.T, scenario func(*world)) { play(t, schedule{}, scenario) }

// play returns the number of messages. The bubble fails if a goroutine is left behind.
func play(t *testing.T, s schedule, scenario func(*world)) (messages int) {
	testutil.VirtualTime(t, func(t *testing.T) {
		life, end := context.WithCancel(context.Background())
		ctx, cancel := context.WithTimeout(life, 10*time.Minute)
		w := &world{
			t: t, ctx: ctx, life: life, rand: rand.New(rand.NewPCG(s.seed, 0)), faults: s.faults,
			server:  zktest.Start(t, zktest.WithoutSockets(), zktest.WithSetting("tickTime", "2000")),
			proxies: map[*zk.Client]*proxy{}, expired: map[proto.SessionID]bool{},
		}
		w.admin = w.server.Connect()
		t.Cleanup(func() {
			w.heal()
			cancel()
			w.wait()
			for c := range w.proxies {
				c.Detach()
			}
			end()
			w.pumps.Wait()
			// A place in line is deleted late, and a clean-up notices the end at its next attempt.
			time.Sleep(spareLife + maxPause)
			if messages = w.messages; t.Failed() {
				t.Logf("schedule: %+v", s)
			}
		})
		scenario(w)
	})
	return messages
}

// faultAt counts a message, unless it is a ping, and returns its fault or "".
func (w *world) faultAt(message []byte) fault {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.healed || int32(binary.BigEndian.Uint32(message[4:])) == proto.XidPing {
		return ""
	}
	w.messages++
	return w.faults[w.messages-1]
}

// heal prevents further faults. A stop that has begun runs to its end.
func (w *world) heal() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.healed = true
}

// connect opens a session through a proxy.
func (w *world) connect() *zk.Client { return w.connectFor(sessionTimeout) }

func (w *world) connectFor(timeout time.Duration) *zk.Client {
	p := &proxy{w: w}
	c, err := zk.Connect(w.life, w.server.Addr(), zk.WithDialer(p.dial), zk.WithSessionTimeout(timeout))
	w.must(err)
	w.mu.Lock()
	defer w.mu.Unlock()
	p.session, w.proxies[c] = c.SessionID(), p
	return c
}

// spawn starts a process, which begins again with a new client if its session ends.
// Its last session stays open, so that a forgotten znode blocks the others.
func (w *world) spawn(process func(*zk.Client) error) {
	w.processes.Go(func() {
		err := process(w.connect())
		for sessionOver(err) && w.ctx.Err() == nil {
			err = process(w.connect())
		}
		if err != nil {
			w.t.Errorf("a process failed: %v", err)
		}
	})
}

// wait waits for all processes.
func (w *world) wait() { w.processes.Wait() }

// settle gives messages the time to arrive.
func (w *world) settle() { time.Sleep(time.Second) }

// stop cuts c off for d.
func (w *world) stop(c *zk.Client, d time.Duration) {
	w.mu.Lock()
	p := w.proxies[c]
	w.mu.Unlock()
	p.stop(d)
}

func (w *world) expire(c *zk.Client) { w.expireSession(c.SessionID()) }

func (w *world) expireSession(id proto.SessionID) {
	w.mu.Lock()
	w.expired[id] = true
	w.mu.Unlock()
	w.server.Expire(id)
}

func (w *world) wasExpired(c *zk.Client) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.expired[c.SessionID()]
}

func (w *world) must(err error) {
	if err != nil {
		w.t.Helper()
		w.t.Fatal(err)
	}
}
