// SPDX-License-Identifier: Apache-2.0

package search

import (
	"errors"
	"math/rand"
	"slices"
	"time"

	"paddock/internal/consensus/descent"
	"paddock/internal/consensus/zab"
	"paddock/internal/data/datadir"
	"paddock/internal/data/lineage"
	"paddock/proto"
)

// The timing has the proportions of a real ensemble's.
const (
	tick      = 200 * time.Millisecond
	syncLimit = 3
	latency   = time.Millisecond // of a message, and of a flush
	slowFlush = 15 * time.Millisecond
)

// A server is the real peer with a driver.
type server struct {
	r     *run
	id    int64
	disk  *disk
	store *store
	peer  *zab.Peer // nil once the process has ended
	tree  *txn

	status   zab.Status
	lineage  zab.LineageStatus
	began    lineage.Lineage // what it took its files for
	servedAt time.Duration   // when it first served; 0: it has not
	proposed *txn            // its last write as a leader

	flush    time.Duration
	diskFree time.Duration
	ops      uint64
	wakeAt   time.Duration

	links   []*link
	dials   int
	reached [maxServers + 1]bool // by sid
}

// start does what a server's start does with its files.
func (s *server) start() {
	d := s.disk
	s.tree = d.last
	s.store = openStore(d, func(what string) { s.r.saved(s.id, what) })
	st := zab.State{Sid: s.id, LastZxid: d.last.zxid, Tail: d.log(), Committed: d.list, Seen: d.seen}
	opt := zab.Options{
		Tick: tick, InitLimit: 2 * syncLimit, SyncLimit: syncLimit, MinNotify: tick / 4, MaxNotify: 10 * tick, Finalize: tick / 4,
		Window: 500, DiskSync: true, Reconfig: s.r.bound.Reconfig, Rand: rand.New(&source{s.r.seed<<8 | uint64(s.id)}),
	}
	opt.HasOracle = s.r.bound.Oracle && d.list.IsPair()
	if !d.plain {
		dir := s.store.dir(&s.id)
		note, err := s.store.StartMember(dir)
		must(err)
		s.began = note
		st.Lineage, st.Eldest, st.Doubted = &note, dir.Eldest, dir.Doubted()
		opt.Heartbeat, opt.Suspect, opt.Quick = tick/2, 2*tick, true
	}
	var ok bool
	st.AcceptedEpoch, st.CurrentEpoch, ok = s.store.loadEpochs()
	if ok {
		s.peer = zab.New(opt, st)
		s.later(zab.Tick{})
	}
	if opt.HasOracle {
		s.askOracle()
	}
}

func (s *server) askOracle() {
	s.later(zab.Oracle{Yes: s.id == 2})
	s.r.after(tick/2, s.askOracle)
}

func (s *server) serves() bool { return s.status.Stage == zab.Broadcast }
func (s *server) leads() bool  { return s.serves() && s.status.Role == proto.Leading }

func (s *server) later(ev zab.Event) { s.r.after(latency, func() { s.step(ev) }) }

// queue gives the disk work, which it does in order.
func (s *server) queue(work func()) {
	s.diskFree = max(s.diskFree, s.r.now) + s.flush
	s.r.after(s.diskFree-s.r.now, func() {
		if s.peer != nil {
			work()
		}
	})
}

// step feeds an event to the peer, and carries out the result in the order of its fields.
func (s *server) step(ev zab.Event) {
	if s.peer == nil {
		return
	}
	s.r.steps++
	o := s.peer.Step(bootTime+s.r.now, ev)
	for _, line := range o.Log {
		s.r.log(s.id, line)
	}
	if o.Stop != nil {
		s.r.log(s.id, zab.Line{Text: o.Stop.Error()})
		s.exit()
		return
	}
	for _, c := range o.Close {
		s.link(c.Link).close()
	}
	for _, e := range o.Commit {
		s.commit(s.r.histories.of(e))
	}
	if o.Restore != nil {
		s.restore(*o.Restore)
	}
	s.saveMemberships(o)
	if o.Became != nil {
		s.became(*o.Became)
	}
	if o.LineageStatus != nil {
		s.lineage = *o.LineageStatus
	}
	for _, op := range o.Disk {
		s.save(op)
	}
	if o.Became != nil || len(o.Commit) > 0 {
		s.describeTree()
	}
	s.talk(o)
	for _, p := range o.Probe {
		s.later(s.probe(p))
	}
	for _, l := range o.Lookup {
		s.later(s.lookUp(l))
	}
	s.wake(o.Wake - bootTime)
}

func (s *server) exit() {
	s.peer = nil
	s.status = zab.Status{}
	for _, l := range s.links {
		l.close()
	}
}

func (s *server) wake(at time.Duration) {
	if at == s.wakeAt || at > longestRun {
		return
	}
	s.wakeAt = at
	s.r.after(max(at-s.r.now, 0)+1, func() {
		if s.wakeAt == at {
			s.wakeAt = -1
			s.step(zab.Tick{})
		}
	})
}

func (s *server) became(status zab.Status) {
	s.status = status
	s.r.changedAt = s.r.now
	if s.serves() && s.servedAt == 0 {
		s.servedAt = s.r.now
	}
}

func (s *server) commit(t *txn) {
	if t.parent != s.tree {
		s.r.merged = true
	}
	s.tree = t
	if t == s.proposed && s.leads() {
		s.r.acknowledge(t)
		s.r.saved(s.id, "nothing more, and acknowledges the write")
	}
}

func (s *server) describeTree() {
	eldest := s.tree.eldest
	if s.serves() && !s.disk.plain {
		s.queue(func() { must(s.store.DescribeTree(eldest)) })
	}
}

func (s *server) saveMemberships(o *zab.Out) {
	committed, seen := o.Membership, o.Seen
	if committed == nil && seen == nil {
		return
	}
	s.queue(func() {
		d := s.disk
		if committed != nil {
			d.list = s.r.parse(committed.String())
		}
		if seen != nil {
			d.seen = s.r.parse(seen.String())
		}
		if d.seen != nil && d.seen.Version <= d.list.Version {
			d.seen = nil
		}
		s.r.saved(s.id, "the members")
	})
}

func (s *server) save(op zab.DiskOp) {
	op.Append = slices.Clone(op.Append)
	s.queue(func() {
		switch {
		case op.AcceptedEpoch != nil:
			must(s.store.WriteEpoch(datadir.AcceptedEpoch, *op.AcceptedEpoch))
		case op.CurrentEpoch != nil:
			must(s.store.WriteEpoch(datadir.CurrentEpoch, *op.CurrentEpoch))
		case op.Lineage != nil:
			must(s.store.WriteLineage(*op.Lineage))
		case op.Snapshot:
			s.saveTree(op.Truncate)
		}
		for _, e := range op.Append {
			s.append(s.r.histories.of(e))
		}
		s.ops++
		s.step(zab.Saved{Ops: s.ops})
	})
}

func (s *server) append(t *txn) {
	if t.parent != s.disk.last {
		s.r.merged = true
	}
	s.disk.last = t
	s.r.saved(s.id, "a transaction")
}

func (s *server) saveTree(truncate *proto.Zxid) {
	if truncate != nil {
		s.truncate(*truncate)
	}
	s.replaceHistory(s.tree)
	s.disk.base = s.tree.depth
	s.r.saved(s.id, "the leader's tree")
	if !s.disk.plain {
		must(s.store.DescribeTree(s.tree.eldest))
	}
}

func (s *server) replaceHistory(t *txn) {
	if slices.ContainsFunc(s.disk.last.beyond(t), s.r.isAcknowledged) {
		s.r.lost = true
	}
	s.disk.last = t
}

// truncate removes the transactions after z, unless the snapshot has one of them.
func (s *server) truncate(z proto.Zxid) (done bool) {
	left := s.disk.last.upTo(z)
	if left.depth < s.disk.base {
		return false
	}
	s.replaceHistory(left)
	s.r.saved(s.id, "a shorter log")
	return true
}

func (s *server) restore(x zab.Restore) {
	if x.Link != 0 {
		tree := s.link(x.Link).tree
		s.r.after(latency, func() {
			s.tree = tree
			s.step(zab.Restored{Digest: tree.digest(), Eldest: tree.eldest})
		})
		return
	}
	s.queue(func() {
		if !s.truncate(x.Zxid) {
			s.step(zab.Restored{Err: errors.New("only a later snapshot has that part"), Kept: true})
			return
		}
		answer := zab.Restored{Zxid: s.disk.last.zxid}
		if x.Reload {
			s.tree = s.disk.last
			answer.Tail = s.disk.log()
		}
		s.step(answer)
	})
}

func (s *server) probe(p zab.Probe) zab.Probed {
	answer := zab.Probed{Link: p.Link, Usable: p.Zxid >= s.disk.last.at(s.disk.base).zxid}
	for _, e := range s.disk.log() {
		if e.Zxid > p.Zxid {
			answer.Next = e.Zxid
			break
		}
		answer.Prev = e.Zxid
		answer.PrevTxn, _ = lineage.TxnOf(e.Zxid, e.Data)
	}
	return answer
}

func (s *server) lookUp(l descent.Lookup) zab.LookedUp {
	answer := zab.LookedUp{Lookup: l, Found: []lineage.Txn{s.tree.eldest}}
	for _, e := range s.disk.log() {
		t, _ := lineage.TxnOf(e.Zxid, e.Data)
		answer.Found = append(answer.Found, t)
	}
	return answer
}

// source is SplitMix64. The source of package rand takes longer to seed than a whole run.
type source struct{ x uint64 }

func (s *source) Seed(seed int64) { s.x = uint64(seed) }

func (s *source) Int63() int64 {
	s.x += 0x9e3779b97f4a7c15
	z := (s.x ^ s.x>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return int64((z ^ z>>31) >> 1)
}
