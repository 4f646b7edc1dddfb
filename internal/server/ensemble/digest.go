// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"errors"
	"io"

	"paddock/internal/consensus/peernet"
	"paddock/internal/consensus/zab"
	"paddock/internal/request/pipeline"
	"paddock/proto"
)

// The driver carries comparisons of the digest from the pipeline to the peer, and the peer's
// zab.DigestStatus to the disk.

// beginDigestStatus is called before the pipeline starts.
func (n *node) beginDigestStatus() {
	s := n.opt.State.DigestStatus
	n.digestStatus.Store(&s)
	if s.Differs {
		n.opt.Pipeline.DigestChecker().AssumeMismatch()
		n.log.Warn("the digests disagreed on this server before its start: "+s.Problem(), "epoch", s.Epoch, "zxid", s.Zxid)
	}
}

// applyAndCompare applies decided transactions.
func (n *node) applyAndCompare(list []pipeline.Entry) {
	n.apply(list)
	n.compare(false)
}

// compare tells the peer how the tree compares, if that has changed or always is set. The applier
// calls it.
func (n *node) compare(always bool) {
	if m, ok := n.opt.Pipeline.EnforceDigest(); ok && (always || m.Changed(n.match)) {
		n.match = m
		n.events.put(zab.Compared(m))
	}
}

// record does the digest's part of a step. It follows Out.Became.
func (n *node) record(o *zab.Out) {
	beginsToServe := o.Became != nil && o.Became.Stage == zab.Broadcast
	if o.Compare || beginsToServe {
		n.applier.then(0, func() { n.compare(true) })
	}
	s := o.DigestStatus
	if s == nil {
		return
	}
	n.digestStatus.Store(s)
	note := zab.EncodeDigestStatus(*s)
	n.disk.then(func() {
		if err := n.opt.Store.WriteDigestNote(note); err != nil {
			n.log.Error("failed to save the digest check's state: it will be lost on restart", "err", err)
		}
	})
}

// upToDate adds the tree's digest to an UPTODATE. A new leader first applies its history, as the
// learner does.
func (n *node) upToDate(p proto.Packet) peernet.Item {
	frame := func() peernet.Frame {
		p.Data = n.opt.Pipeline.DigestChecker().EncodedDigest()
		return peernet.Encode(&p)
	}
	// Read the counter first: the applier decrements it only after pausing, so no pause can be missed.
	if n.queuedPauses.Load() == 0 && !n.opt.Pipeline.Suspended() {
		return peernet.Item{Frame: frame()}
	}
	return peernet.Item{Body: func(w io.Writer) error {
		n.applier.wait()
		_, err := w.Write(frame())
		return err
	}}
}

// DigestStatus returns what is known of this server's tree.
func (n *node) DigestStatus() zab.DigestStatus { return *n.digestStatus.Load() }

// InDoubt reports whether the digests suggest that this server's tree is wrong.
func (n *node) InDoubt() bool { return n.DigestStatus().InDoubt() }

// shut returns why the digest keeps clients away, or nil.
func (n *node) shut() error {
	if !n.opt.Pipeline.DigestChecker().RefusesClients() {
		return nil
	}
	if problem := n.DigestStatus().Problem(); problem != "" {
		return errors.New(problem)
	}
	if n.opt.Pipeline.Suspended() { // a fuzzy tree differs while it catches up
		return nil
	}
	return errors.New(zab.DigestStatus{Differs: true}.Problem())
}
