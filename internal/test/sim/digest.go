// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"paddock/internal/consensus/zab"
	"paddock/internal/test/consistency"
	"paddock/proto"
)

// All runs compare digests, and no sound tree may be taken for a wrong one. In some runs one
// server gets a znode that no transaction has made.

const strayPath = "/stray"

// record does the digest's part of a step, as internal/server/ensemble does.
func (s *server) record(o *zab.Out) {
	v := s.service
	if o.Compare || o.Became != nil && o.Became.Stage == zab.Broadcast {
		v.then(func() { v.compare(true) })
	}
	if o.DigestStatus == nil {
		return
	}
	status := *o.DigestStatus
	s.disk.digestStatus = status
	switch {
	case s.r.split != nil:
		s.checkSplit(status)
	case status.Differs && s.r.strayed == nil:
		s.fail("takes its sound tree for a wrong one at %s", short(status.Zxid))
	}
}

// proof returns the data of an UPTODATE. In internal/server/ensemble a new leader waits for its applier
// first. Here it does so only if the trees are split, so that other runs keep their lagging appliers.
func (v *service) proof() []byte {
	if v.s.r.split != nil && (v.queuedPauses > 0 || v.pipe.Suspended()) {
		v.catchUp()
	}
	return v.pipe.DigestChecker().EncodedDigest()
}

func (v *service) compare(always bool) {
	if m, ok := v.pipe.EnforceDigest(); ok && (always || m.Changed(v.match)) {
		v.match = m
		v.post(letter{event: zab.Compared(m)})
	}
}

// strayOne spoils one tree, once, while all serve. It is a learner's, the leader's, or that of the
// next leader before it has predicted a digest.
func (r *run) strayOne() {
	if r.strayed != nil || r.strayNext || r.unsettled() != "" {
		return
	}
	if r.strayNext = r.chance(0.4); r.strayNext {
		r.handOver()
		return
	}
	v := r.some().service
	v.then(v.stray)
}

func (v *service) stray() {
	r := v.s.r
	if r.strayed != nil {
		return
	}
	r.trace("strays", v.s.id)
	r.strayed, r.strayNext, r.strayedAt = v.s, false, v.applied
	w := v.tree.Write(nil)
	defer w.Close()
	w.ApplyOp(&proto.Txn{Zxid: v.applied.zxid}, proto.SubTxn{Type: proto.OpCreate, Body: &proto.CreateTxn{Path: strayPath, ACL: consistency.OpenACL, ParentCversion: -1}})
}

func (v *service) hasStray() bool {
	view := v.tree.View(0)
	defer view.Close()
	return view.Find(strayPath) != 0
}

// checkStray checks that the wrong tree does not spread, and that a learner takes no client once a
// transaction has shown that it is wrong.
func (v *service) checkStray() {
	switch r := v.s.r; {
	case r.strayed == nil || !v.hasStray():
	case r.strayed != v.s:
		v.s.fail("has copied the wrong tree of server %d", r.strayed.id)
	case v.mode == learning && !v.pipe.Suspended() && v.applied.digest != r.strayedAt.digest && !v.pipe.DigestChecker().RefusesClients() && !r.strayLed:
		v.s.fail("serves a tree that differs at %s", short(v.applied.zxid))
	}
}
