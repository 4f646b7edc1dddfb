// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"slices"
	"strings"
	"time"

	"paddock/internal/data/change"
	"paddock/internal/observe/meter"
	"paddock/internal/observe/usage"
	"paddock/internal/security/acl"
	"paddock/proto"
)

// This file updates the metrics. It reads the clock once per batch, never per write.

// Meters returns the server's metrics.
func (p *Pipeline) Meters() *meter.Set { return p.opt.Meters }

// Proposals returns how many transactions this server has proposed, and how many of these
// are no longer in flight.
func (p *Pipeline) Proposals() (made, ended int64) {
	t := &p.proposals
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.added, t.added - int64(len(t.proposed))
}

// DropProbability returns the share of new connections that the throttle drops at random.
func (p *Pipeline) DropProbability() float64 {
	_, drop := p.admission.limits.Load().bucket.state()
	return drop
}

func (p *Pipeline) measureHandshake(c *Client, frame []byte) {
	m := &p.opt.Meters.Clients
	deficit, _ := p.admission.limits.Load().bucket.state()
	m.TokenDeficit.Add(deficit)
	m.BytesReceived.Add(int64(4 + len(frame)))
	if c.connectRequest.SessionID != 0 {
		m.Resumes.Add(1)
	}
}

// measureQueue records the length of the queue that a read is about to join.
func (p *Pipeline) measureQueue(c *Client) {
	m := &p.opt.Meters.Reads
	m.SessionQueue.Add(int(c.queue.length.Load()) + 1)
	m.SessionReads.Add(int(c.queue.ready.Load()) + 1)
}

// measureSubmitted timestamps the requests, and records how long the writes waited to be submitted.
func (p *Pipeline) measureSubmitted(list []*queuedRequest) {
	now, waited := p.now(), meter.Run{To: &p.opt.Meters.Writes.Queue}
	for _, r := range list {
		r.submitted = now
		if r.write != nil {
			r.handedOff = now
			waited.Took(now - r.received)
		}
	}
	waited.Flush()
}

// measurePrepared records a batch that is about to be proposed, and returns the time.
func (p *Pipeline) measurePrepared(list []*queuedRequest, began time.Duration) time.Duration {
	m, now, closes := &p.opt.Meters.Writes, p.now(), 0
	for _, r := range list {
		r.handedOff = now
		if r.op == proto.OpCloseSession {
			closes++
		}
	}
	m.PrepareBatch.Add(len(list))
	m.Prepare.TookEach(now-began, len(list))
	m.CloseSession.TookEach(now-began, closes)
	return now
}

func (p *Pipeline) overQuota(path string, ids []acl.ID) {
	p.opt.Meters.Writes.OverQuota.Of(meter.Namespace(path)).Add(1)
	// A forwarded write has no client here, but its identities include the address.
	if i := slices.IndexFunc(ids, func(id acl.ID) bool { return id.Scheme == "ip" }); i >= 0 {
		p.recordRefusal(usage.HardQuota, strings.Clone(ids[i].ID), "")
	}
}

// measureChange records the bytes that a transaction writes.
func (p *Pipeline) measureChange(t *proto.Txn) {
	for c := range change.All(t) {
		if c.Op != change.SetACL {
			p.applying.written.Add(&p.opt.Meters.Writes.Bytes, c.Path, len(c.Data))
		}
	}
}

// measureCommit records a batch whose responses have just been flushed. The arguments are the times at which Commit
// requested the tree's lock, acquired it and released it.
func (p *Pipeline) measureCommit(began, locked, applied time.Duration) {
	a, m, now := &p.applying, &p.opt.Meters.Writes, p.now()
	local := p.measureCompleted(began, now)
	p.logSlowWrites(began, applied, now)
	m.Apply.TookEach(applied-began, local)
	m.Reply.TookEach(now-applied, local)
	m.LocalWait.TookEach(locked-began, local)
	m.RemoteWait.TookEach(locked-began, len(a.items)-local)
	m.Execute.TookTogether(applied-locked, len(a.items))
	m.Locked.Took(applied - locked)
	m.Commit.Took(now - began)
	m.ApplyBatch.Add(len(a.items))
	m.InFlight.Add(int(p.admission.outstanding.n.Load()))
	a.age.Flush()
	a.written.Flush()
	a.viewer.report(&p.shared)
	p.opt.Meters.Reads.ByApplier.Add(a.viewer.dequeued)
	a.viewer.dequeued = 0
}

// writeBurst counts writes that have the same timestamps.
type writeBurst struct {
	received, handedOff time.Duration
	writes              int
}

// recordBurst saves the timestamps of a completed write for measureCompleted, while the request is in the CPU cache.
func (a *applyState) recordBurst(r *queuedRequest) {
	if r.client == nil {
		return
	}
	if n := len(a.bursts); n > 0 && a.bursts[n-1].received == r.received && a.bursts[n-1].handedOff == r.handedOff {
		a.bursts[n-1].writes++
	} else {
		a.bursts = append(a.bursts, writeBurst{r.received, r.handedOff, 1})
	}
}

// measureCompleted records the latencies of the batch's writes by this server's clients, and returns their number.
func (p *Pipeline) measureCompleted(committed, now time.Duration) (n int) {
	a, m := &p.applying, &p.opt.Meters.Writes
	for _, b := range a.bursts {
		n += b.writes
		m.Replicate.TookEach(committed-max(b.handedOff, b.received), b.writes)
		m.Latency.TookEach(now-b.received, b.writes)
	}
	a.bursts = a.bursts[:0]
	return n
}
