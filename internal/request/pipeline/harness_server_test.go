// SPDX-License-Identifier: Apache-2.0

package pipeline_test

import (
	"bytes"
	"slices"
	"time"

	"paddock/internal/data/tree"
	"paddock/internal/request/pipeline"
	"paddock/proto"
)

// server is one pipeline, with the Leadership and the Uplink under it.
type server struct {
	e       *ensemble
	id      int64
	p       *pipeline.Pipeline
	applied int  // entries of the log
	cutOff  bool // it receives no commits until it joins

	relayed bool // it learns through an observer master
	contact pipeline.LeaderContact

	fromLeader []func()
	arrived    []pipeline.ForwardedRequest // writes that reach the leader as one batch

	// Guarded by e.mu.
	unflushed []message
	toLeader  []message
	barriers  []barrier
	lastToken uint64
}

// message is in flight from a follower to the leader.
type message struct {
	name    string
	deliver func()
}

// barrier is a sync of one of the leader's clients.
type barrier struct {
	token uint64
	after int // entries of the log that must be committed first
}

func (s *server) Propose(list []pipeline.Proposal) {
	e := s.e
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, p := range list {
		if n := len(e.log); n > 0 && e.log[n-1].Zxid >= p.Txn.Zxid {
			e.t.Errorf("%s is proposed after %s", p.Txn.Zxid, e.log[n-1].Zxid)
		}
		e.log = append(e.log, entryOf(p.Txn))
	}
}

func entryOf(txn *proto.Txn) pipeline.Entry {
	return pipeline.Entry{Zxid: txn.Zxid, Data: txn.Append(nil)}
}

func (s *server) Barrier(token uint64) {
	s.e.mu.Lock()
	defer s.e.mu.Unlock()
	s.barriers, s.lastToken = append(s.barriers, barrier{token, len(s.e.log)}), token
}

func (s *server) Reconfigure(_ *proto.Reconfig, z proto.Zxid) ([]byte, proto.Code) {
	e := s.e
	code := e.checkReconfig()
	e.mu.Lock()
	defer e.mu.Unlock()
	if last := e.log[len(e.log)-1].Zxid; last > e.epoch && z != last+1 {
		e.t.Errorf("a reconfig gets zxid %s, but the last proposal is %s", z, last)
	}
	return []byte("server.1=one\nversion=" + z.String()[2:]), code
}

func (s *server) Forward(session int64, cxid int32, op proto.OpCode, body []byte, ids []proto.ClientInfo) {
	body = slices.Clone(body)
	s.queue(op.String(), func() {
		if op == proto.OpSync {
			s.submitArrived()
			s.e.syncs = append(s.e.syncs, followerSync{s, s.e.proposed()})
			return
		}
		s.arrived = append(s.arrived, pipeline.ForwardedRequest{From: s.id, Session: session, Cxid: cxid, Op: op, Body: body, IDs: ids})
	})
}

func (s *server) Revalidate(session int64, timeoutMs int32) {
	s.queue("revalidate", func() {
		s.submitArrived()
		valid := s.e.leader.p.RevalidateRemote(s.id, session, timeoutMs)
		s.fromLeader = append(s.fromLeader, func() { s.p.Revalidated(session, valid) })
	})
}

func (s *server) Flush() {
	s.e.mu.Lock()
	defer s.e.mu.Unlock()
	s.toLeader, s.unflushed = append(s.toLeader, s.unflushed...), nil
}

func (s *server) queue(name string, deliver func()) {
	s.e.mu.Lock()
	defer s.e.mu.Unlock()
	s.unflushed = append(s.unflushed, message{name, deliver})
}

func (s *server) submitArrived() {
	if len(s.arrived) == 0 {
		return
	}
	s.e.leader.p.ProposeForwarded(s.arrived)
	for _, q := range s.arrived {
		clear(q.Body) // the leader must have made a copy
	}
	s.arrived = nil
}

// take removes up to n elements from the front of a queue and returns them.
func take[T any](queue *[]T, n int) []T {
	front := (*queue)[:min(n, len(*queue))]
	*queue = (*queue)[len(front):]
	return front
}

// deliverToLeader delivers the follower's n oldest messages.
func (s *server) deliverToLeader(n int) {
	s.e.mu.Lock()
	list := take(&s.toLeader, n)
	s.e.mu.Unlock()
	for _, m := range list {
		m.deliver()
	}
	s.submitArrived()
}

// deliverFromLeader delivers the leader's n oldest messages to the follower.
func (s *server) deliverFromLeader(n int) {
	for _, deliver := range take(&s.fromLeader, n) {
		deliver()
	}
}

// loseLeader pauses the server. Its messages in flight are lost.
func (s *server) loseLeader() {
	s.p.Suspend()
	s.dropMessages()
}

func (s *server) dropMessages() {
	s.e.mu.Lock()
	defer s.e.mu.Unlock()
	s.unflushed, s.toLeader, s.fromLeader, s.barriers = nil, nil, nil, nil
	s.e.syncs = slices.DeleteFunc(s.e.syncs, func(w followerSync) bool { return w.from == s })
}

// join brings the server up to date and makes it a follower.
func (s *server) join() {
	s.dropMessages()
	s.cutOff = false
	s.applyUpTo(s.e.committed)
	s.p.Learn(s, s.e.epoch, s.relayed)
}

// hear changes the server's contact. From then on its clients have leases.
func (s *server) hear(change func(k *pipeline.LeaderContact, now time.Duration)) {
	if s.contact.LeadingEpoch = 0; s.e.leader == s {
		s.contact.LeadingEpoch = int64(s.e.epoch.Epoch())
	}
	change(&s.contact, s.p.Now())
	s.p.Leases().Set(s.contact)
}

// applyUpTo applies what the server lacks of the first n entries of the log.
func (s *server) applyUpTo(n int) {
	if s.applied >= n {
		return
	}
	s.e.mu.Lock()
	batch := slices.Clone(s.e.log[s.applied:n])
	s.e.mu.Unlock()
	s.applied = n
	s.e.must(s.p.Commit(batch))
	if got, want := s.state().zxid, batch[len(batch)-1].Zxid; got != want {
		s.e.t.Fatalf("server %d is at %s after it applied %s", s.id, got, want)
	}
}

// loadSnapshotOf replaces the server's tree by that of another.
func (s *server) loadSnapshotOf(from *server) {
	snap := from.p.Tree().Snapshot()
	defer snap.Close()
	s.e.must(s.p.Restore(s.e.save(snap), true))
	s.applied = from.applied
}

// save reads a snapshot and returns a function that loads it.
func (e *ensemble) save(snap *tree.Snapshot) (load func(*tree.Loader) error) {
	var nodes []func(*tree.Loader) error
	e.must(snap.Nodes(func(path, data []byte, acl int64, st *proto.StatPersisted) error {
		path, data, stat := bytes.Clone(path), bytes.Clone(data), *st
		nodes = append(nodes, func(l *tree.Loader) error { return l.LoadNode(path, data, acl, &stat) })
		return nil
	}))
	return func(l *tree.Loader) error {
		for id, ms := range snap.Sessions() {
			l.LoadSession(id, ms)
		}
		for _, a := range snap.ACLs() {
			l.LoadACL(a.Key, a.List)
		}
		for _, node := range nodes {
			if err := node(l); err != nil {
				return err
			}
		}
		return l.LoadDone(snap.Zxid)
	}
}

// state is what the servers of a settled ensemble agree on.
type state struct {
	zxid     proto.Zxid
	digest   uint64
	sessions int
}

func (s *server) state() state {
	v := s.p.Tree().View(0)
	defer v.Close()
	return state{v.Zxid(), v.Digest(), len(v.Sessions())}
}

// znodes lists the children of the root, without /zookeeper.
func (s *server) znodes() (paths []string) {
	v := s.p.Tree().View(0)
	defer v.Close()
	v.Children(v.Find("/"), func(n tree.Ref) {
		if path := v.Path(n); path != proto.ZookeeperPath {
			paths = append(paths, path)
		}
	})
	slices.Sort(paths)
	return paths
}

// standalone is a server outside the ensemble, to compare replies with.
type standalone struct {
	*server
	proposals []pipeline.Proposal
}

func (e *ensemble) newStandalone() *standalone {
	s := &standalone{server: e.newServer(4, tree.New())}
	s.p.Start(struct{ pipeline.Replicator }{s}) // and no Reconfigurer
	return s
}

func (s *standalone) Propose(list []pipeline.Proposal) { s.proposals = append(s.proposals, list...) }

func (s *standalone) commit() {
	if len(s.proposals) > 0 {
		s.p.CommitOwn(take(&s.proposals, all))
	}
}
