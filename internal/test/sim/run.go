// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"fmt"
	"hash/fnv"
	"math/rand"
	"runtime/debug"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/consensus/zab"
	"paddock/internal/data/tree"
)

// Options adjust a run beyond what its seed picks.
type Options struct {
	Trace func(string) // receives a line for each event; may be nil
	Aim   func(*setup) // changes what the seed picked; may be nil
}

// Result is how a run ended.
type Result struct {
	Seed    uint64
	Failure error  // nil if all went well
	Steps   int    // events the servers were fed
	Writes  int    // transactions committed
	Hash    uint64 // of all that happened: the same for the same seed
	Setup   string
	Stack   string // of a panic
}

// run is one ensemble under one seed.
type run struct {
	seed  uint64
	rng   *rand.Rand
	tears *rand.Rand
	set   setup
	queue queue
	now   time.Duration
	steps int

	servers   []*server
	cut       [][]bool // from, to: nothing gets through
	cuts      int
	votesPass bool // the cut spares the election port
	links     zab.LinkID
	list      *quorum.Config // that managed servers start with
	parsed    map[string]*quorum.Config

	clients      []*client
	conns        int64
	requests     []*request // by xid, from 1
	shown        []*moment  // the histories that replies came from
	acknowledged int        // writes
	reports      []report
	writers      map[string]string // the descriptions that leaders have proposed, by transaction

	empty   snap         // what a new disk has
	trees   []*tree.Tree // to be closed at the end
	stalled bool         // see scheduler.stall

	stepped func() // if not nil, it is called after each step of a peer

	earlier  bool    // this run only fills the disks of another
	restorer *server // has begun a restore, and no leader has served since

	ranAlone    *server // has acknowledged writes as a single server
	aloneWrites *moment // its history then

	strayed             *server // has, or had, a wrong tree
	strayedAt           *moment
	strayNext, strayLed bool // it is to be the next leader; it has begun to lead with that tree

	split *split    // see splitTrees
	site  *siteLoss // nil until a site is lost

	healed   bool
	idle     bool          // clients ask for nothing until all agree
	quiet    bool          // clients ask no more
	settleBy time.Duration // when all must agree
	done     bool

	editing
	judge
	tracer
	failed *failure
}

type failure struct {
	seed  uint64
	step  int
	text  string
	stack string
}

func (f *failure) Error() string {
	return fmt.Sprintf("seed %#x, step %d: %s", f.seed, f.step, f.text)
}

func (r *run) fail(format string, args ...any) {
	if r.failed == nil {
		r.failed = &failure{seed: r.seed, step: r.steps, text: fmt.Sprintf(format, args...)}
		r.traceText(r.failed.text)
	}
}

// Run simulates the ensemble of one seed.
func Run(seed uint64, o Options) Result {
	r := &run{seed: seed, rng: rand.New(rand.NewSource(int64(seed))), parsed: map[string]*quorum.Config{}}
	r.writers = map[string]string{}
	r.tracer = tracer{hash: fnv.New64a(), out: o.Trace}
	r.set = r.newSetup()
	if o.Aim != nil {
		o.Aim(&r.set)
	} else if !r.drawLostSite() {
		r.drawSlip()
		r.drawEdits()
		r.drawKeeper()
		r.drawSplit()
	}
	r.play()
	res := Result{Seed: seed, Steps: r.steps, Writes: len(r.chain) - 1, Hash: r.hash.Sum64(), Setup: r.set.String()}
	if r.failed != nil {
		res.Failure, res.Stack = r.failed, r.failed.stack
	}
	return res
}

// play runs the ensemble to its end and judges it.
func (r *run) play() {
	defer func() {
		if x := recover(); x != nil {
			r.fail("panic: %v", x)
			r.failed.stack = string(debug.Stack())
		}
	}()
	r.begin()
	r.loop(func() bool { return r.done })
	if r.failed == nil {
		r.verdict()
	}
	for _, t := range r.trees { // not after a panic, which may leave a tree locked
		t.Close()
	}
}

// loop lets things happen until stop returns true or the run fails.
func (r *run) loop(stop func() bool) {
	for r.failed == nil && !stop() {
		h, ok := r.queue.next()
		if !ok || r.steps > stepsMax {
			r.fail("has not ended")
			return
		}
		r.now = h.at
		h.do()
	}
}

// stepsMax bounds a run that does not come to an end.
const stepsMax = 2_000_000

func (r *run) begin() {
	first := r.set.members()
	r.list = first
	root := &moment{}
	r.judge.begin(root, first)
	r.empty = emptySnap(root)
	n := len(first.Members) + r.set.spare
	for i := range n {
		s := &server{r: r, id: int64(i + 1), index: i, rate: 1 + r.set.drift*(2*r.rng.Float64()-1), base: r.between(0, time.Hour)}
		s.disk = disk{snaps: []snap{r.empty}, committed: first}
		r.servers = append(r.servers, s)
		r.cut = append(r.cut, make([]bool, n))
	}
	for _, s := range r.servers {
		for _, o := range r.servers {
			s.ballots = append(s.ballots, &ballots{from: s, to: o})
		}
		r.after(r.between(0, 2*r.set.tick), s.start)
	}
	r.prepare()
	for i := range r.set.clients {
		c := &client{r: r, number: i, most: 1 + r.rng.Intn(r.set.pipelined)}
		r.clients = append(r.clients, c)
		r.after(r.between(0, r.set.tick), c.live)
	}
	if r.beginRunbook() {
		return
	}
	r.planLostSite()
	r.after(min(r.between(r.set.tick, 20*r.set.tick), 4*time.Second), r.trouble)
}

func (r *run) at(t time.Duration, do func())    { r.queue.add(t, do) }
func (r *run) after(d time.Duration, do func()) { r.queue.add(r.now+d, do) }

func (r *run) chance(p float64) bool { return p > 0 && r.rng.Float64() < p }

func (r *run) between(low, high time.Duration) time.Duration {
	if high <= low {
		return low
	}
	return low + time.Duration(r.rng.Int63n(int64(high-low)))
}

// delay returns the delay of one message, which is usually short. After healing it stays
// well below syncLimit: links that keep breaking would never let all servers follow at
// once.
func (r *run) delay() time.Duration {
	if r.chance(0.02) {
		late := 20 * r.set.delay
		if o := &r.set.options; r.healed {
			late = min(late, time.Duration(o.SyncLimit)*o.Tick/4)
		}
		return r.between(0, late)
	}
	return r.between(r.set.delay/10, r.set.delay)
}

func (r *run) server(id int64) *server {
	if id < 1 || id > int64(len(r.servers)) {
		return nil
	}
	return r.servers[id-1]
}

// bound is how long an ensemble without faults may take to agree.
func (s *setup) bound() time.Duration {
	o := &s.options
	return 3*time.Duration(4*o.InitLimit+4*o.SyncLimit)*s.tick + 4*o.MaxNotify + 10*time.Second
}

// settle waits until all servers agree and lets the clients work for a while. It then
// waits until the clients have left and their sessions have expired.
func (r *run) settle() {
	r.endFailbackWait()
	why := r.unsettled()
	if why == "" && (r.quiet || !r.idle) {
		if why = r.reachList(); why == "" {
			why = r.mendSlip()
		}
	}
	if why == "" {
		why = r.awaitExiles()
	}
	switch {
	case why != "" && r.now >= r.settleBy:
		r.fail("%v after the last fault: %s", r.set.bound(), why)
	case why != "":
		r.after(r.set.tick/2, r.settle)
	case !r.quiet:
		r.idle = false
		r.quietAfter(r.acknowledged, r.now+10*r.set.tick)
	default:
		r.done = true
	}
}

// quietAfter stops the clients once some more writes have gone through.
func (r *run) quietAfter(writes int, from time.Duration) {
	switch {
	case r.now >= from && r.acknowledged > writes:
		r.quiet = true
		r.settleBy = r.now + r.set.bound()
		r.after(r.set.patience+20*r.set.delay, r.settle)
	case r.now >= r.settleBy:
		r.fail("no write goes through %v after the last fault", r.set.bound())
	default:
		r.after(r.set.tick/2, func() { r.quietAfter(writes, from) })
	}
}
