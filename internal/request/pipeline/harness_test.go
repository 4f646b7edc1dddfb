// SPDX-License-Identifier: Apache-2.0

package pipeline_test

import (
	"log/slog"
	"sync"
	"testing"
	"time"

	"paddock/internal/data/tree"
	"paddock/internal/request/pipeline"
	"paddock/internal/security/acl"
	"paddock/proto"
)

const (
	tick = 2 * time.Second
	all  = 1 << 30 // as a number of messages or proposals
)

// ensemble is three pipelines without disks or sockets. The test stands in for the
// consensus protocol: it delivers messages, commits proposals and elects leaders.
// Only clients may run on other goroutines, and only with the option realTime.
type ensemble struct {
	t             testing.TB
	clock         *clock
	options       []option
	servers       []*server
	leader        *server // nil during an election
	epoch         proto.Zxid
	grace         time.Duration // of the next leader
	committed     int           // entries of the log
	syncs         []followerSync
	checkReconfig func() proto.Code

	mu  sync.Mutex
	log []pipeline.Entry // the leader's
}

// followerSync is a sync that has reached the leader.
type followerSync struct {
	from  *server
	after int // entries of the log that must be committed first
}

type option func(*pipeline.Options)

func reconfigEnabled(o *pipeline.Options) { o.Reconfig = true }

// newEnsemble returns an ensemble that server 1 leads.
func newEnsemble(t testing.TB, options ...option) *ensemble {
	e := newLeaderless(t, options...)
	e.elect(e.servers[0])
	return e
}

func newLeaderless(t testing.TB, options ...option) *ensemble {
	e := &ensemble{t: t, options: options, clock: &clock{now: time.Unix(1_700_000_000, 0)}}
	e.checkReconfig = func() proto.Code { return proto.OK }
	for id := range int64(3) {
		s := e.newServer(id+1, tree.New())
		s.p.StartEnsemble()
		e.servers = append(e.servers, s)
	}
	e.clock.advance(time.Millisecond) // no real client arrives at the instant of the start
	return e
}

// newServer returns a server that the caller must start.
func (e *ensemble) newServer(id int64, data *tree.Tree) *server {
	authority, err := acl.New(acl.Options{DigestEnabled: true})
	e.must(err)
	opt := pipeline.Options{Logger: slog.New(slog.DiscardHandler), Scheduler: e.clock, ACL: authority, Tick: tick, ServerID: id,
		MinSessionTimeout: time.Second, MaxSessionTimeout: time.Hour, Digest: true, ExtendedTypes: true, MaxRecord: 1 << 20,
		OutLimit: 64 << 20, ContainerPeriod: time.Hour}
	for _, change := range e.options {
		change(&opt)
	}
	s := &server{e: e, id: id, p: pipeline.New(data, opt)}
	e.t.Cleanup(func() { s.p.Stop(); data.Close() })
	return s
}

func (e *ensemble) must(err error) {
	if err != nil {
		e.t.Helper()
		e.t.Fatal(err)
	}
}

// proposed returns the length of the log.
func (e *ensemble) proposed() int {
	e.mu.Lock()
	defer e.mu.Unlock()
	return len(e.log)
}

// txns decodes the log after its first n entries.
func (e *ensemble) txns(n int) (list []*proto.Txn) {
	for _, entry := range e.log[n:] {
		txn, err := proto.DecodeTxn(entry.Data)
		e.must(err)
		list = append(list, &txn)
	}
	return list
}

func codeOf(txn *proto.Txn) proto.Code {
	if failure, ok := txn.Body.(*proto.ErrorTxn); ok {
		return failure.Err
	}
	return proto.OK
}

// commit commits the n oldest proposals. The leader applies them, and sends its
// followers the commit and the replies to the syncs that waited for it.
func (e *ensemble) commit(n int) {
	if end := min(e.committed+n, e.proposed()); end > e.committed {
		e.committed = end
		e.leader.applyUpTo(end)
		for _, s := range e.servers {
			if s != e.leader && !s.cutOff {
				s.fromLeader = append(s.fromLeader, func() { s.applyUpTo(end) })
			}
		}
	}
	for len(e.syncs) > 0 && e.syncs[0].after <= e.committed {
		s := take(&e.syncs, 1)[0].from
		s.fromLeader = append(s.fromLeader, s.p.Synced)
	}
}

// confirmQuorum passes the leader's barriers that wait for no commit.
func (e *ensemble) confirmQuorum() {
	var passed []barrier
	e.mu.Lock()
	for l := e.leader; len(l.barriers) > 0 && l.barriers[0].after <= e.committed; {
		passed = append(passed, take(&l.barriers, 1)...)
	}
	e.mu.Unlock()
	for _, b := range passed {
		e.leader.p.BarrierPassed(b.token)
	}
}

// settle delivers and commits until nothing is in flight.
func (e *ensemble) settle() {
	for e.clock.advance(0); e.leader != nil && e.inFlight(); e.clock.advance(0) {
		for _, s := range e.servers {
			s.deliverToLeader(all)
		}
		e.commit(all)
		e.confirmQuorum()
		for _, s := range e.servers {
			s.deliverFromLeader(all)
		}
	}
}

func (e *ensemble) inFlight() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	n := len(e.log) - e.committed + len(e.syncs)
	for _, s := range e.servers {
		n += len(s.toLeader) + len(s.fromLeader) + len(s.barriers)
	}
	return n > 0
}

// beginElection ends the leadership. The next leader will have the oldest keep of
// the uncommitted proposals.
func (e *ensemble) beginElection(keep int) {
	for _, s := range e.servers {
		s.loseLeader()
	}
	e.leader = nil
	e.mu.Lock()
	defer e.mu.Unlock()
	e.log = e.log[:min(e.committed+keep, len(e.log))]
}

// lead makes l the leader of a new epoch, of which used zxids are spent already.
func (e *ensemble) lead(l *server, used proto.Zxid) {
	e.beginElection(all)
	e.epoch += 1 << 32
	e.leader, e.committed = l, e.proposed()
	l.applyUpTo(e.committed)
	l.p.Lead(l, e.epoch+used, e.grace, false)
}

// follow joins the servers that are not partitioned to a new leader.
func (e *ensemble) follow() {
	for _, s := range e.servers {
		if s != e.leader && !s.cutOff {
			s.join()
		}
	}
}

func (e *ensemble) elect(l *server) {
	e.lead(l, 0)
	e.follow()
}

// expire ends the session of c, as its timeout does. It reports whether the session
// was alive.
func (e *ensemble) expire(c *client) bool {
	if s := c.server.p.Sessions().Get(c.session()); s != nil && s.End() {
		c.server.p.RemoveEnded(s)
		return true
	}
	if s := e.leader.p.Sessions().Get(c.session()); s != nil && s.SetClosing() {
		e.leader.p.ProposeExpiry(s.ID())
		return true
	}
	return false
}

// checkConsistent settles the ensemble. The servers must then have the same tree,
// and hold no request.
func (e *ensemble) checkConsistent() {
	e.t.Helper()
	e.settle()
	if n, got := len(e.log), e.leader.p.LastProposed(); n > 0 && got != max(e.epoch, e.log[n-1].Zxid) {
		e.t.Errorf("LastProposed is %s in epoch %s, the log ends at %s", got, e.epoch, e.log[n-1].Zxid)
	}
	for _, s := range e.servers {
		if got, want := s.state(), e.leader.state(); got != want {
			e.t.Errorf("server %d has %+v, the leader has %+v", s.id, got, want)
		}
		if n := s.p.Counts().DigestMismatches.Load(); n != 0 {
			e.t.Errorf("server %d: %d digests differ", s.id, n)
		}
		if n := s.p.Outstanding(); n != 0 {
			e.t.Errorf("server %d: %d requests are outstanding", s.id, n)
		}
		if n := s.p.Unanswered(); n != 0 {
			e.t.Errorf("server %d: %d syncs, handshakes or reads are unanswered", s.id, n)
		}
	}
}

// checkExecutedOnce checks that no request is in the log twice.
func (e *ensemble) checkExecutedOnce() {
	e.t.Helper()
	seen := map[[2]int64]bool{}
	for _, txn := range e.txns(0) {
		if txn.Type == proto.OpError || txn.Cxid == 0 { // 0 is a server's own
			continue
		}
		key := [2]int64{txn.Session, int64(txn.Cxid)}
		if seen[key] {
			e.t.Errorf("xid %d of session %x is executed again at %s", txn.Cxid, txn.Session, txn.Zxid)
		}
		seen[key] = true
	}
}

// realTime uses the system's clock. Sessions then outlast any stall of the machine.
func realTime(o *pipeline.Options) { o.Scheduler, o.MinSessionTimeout = nil, time.Hour }
