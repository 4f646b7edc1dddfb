// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"bufio"
	"errors"
	"io"
	"math"
	"time"

	"paddock/internal/consensus/peernet"
	"paddock/internal/consensus/zab"
	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/data/treefile"
	"paddock/proto"
)

// progressWriter reports to the peer that a learner is still receiving a body.
type progressWriter struct {
	io.Writer
	node *node
	link zab.LinkID
	next time.Duration // when to report again
}

func (t *progressWriter) Write(b []byte) (int, error) {
	n, err := t.Writer.Write(b)
	if now := t.node.now(); err == nil && now >= t.next {
		t.next = now + t.node.opt.Zab.Tick/2
		t.node.events.put(zab.Takes{Link: t.link})
	}
	return n, err
}

// logRange writes transactions of the log, each with its COMMIT.
func (n *node) logRange(link zab.LinkID, b zab.Body) peernet.Item {
	observer := n.view.isObserver(link)
	return peernet.Item{Body: func(to io.Writer) error {
		w := &progressWriter{Writer: to, node: n, link: link}
		var p proto.Packet
		return n.opt.Store.ReadRange(b.After, b.UpTo, func(z proto.Zxid, data []byte) error {
			p = proto.Packet{Type: proto.PacketProposal, Zxid: z, Data: data}
			if observer {
				p.Type = proto.PacketInform
			}
			if _, err := w.Write(peernet.Encode(&p)); err != nil || observer {
				return err
			}
			_, err := w.Write(peernet.Encode(&proto.Packet{Type: proto.PacketCommit, Zxid: z}))
			return err
		})
	}}
}

// snap writes SNAP and the tree. The tree has at least every transaction that was decided when
// snap was called. It has no part of a later transaction than its zxid: a recovery may go on from the
// learner's snapshot alone, and a fuzzy tree does not show that it has half a multi.
func (n *node) snap(link zab.LinkID, p proto.Packet) peernet.Item {
	return peernet.Item{Body: func(to io.Writer) error {
		w := &progressWriter{Writer: to, node: n, link: link}
		n.applier.wait()
		release := n.opt.Snapshotter.Read()
		defer release()
		snap := n.opt.Tree.ExactSnapshot()
		defer snap.Close()
		p.Zxid = snap.Zxid
		began := time.Now()
		if _, err := w.Write(peernet.Encode(&p)); err != nil {
			return err
		}
		out := storage.NewStreamWriter(w)
		if err := treefile.WriteTree(out, snap); err != nil {
			return err
		}
		if err := out.Finish(); err != nil {
			return err
		}
		n.log.Info("the tree was sent to a learner", "zxid", p.Zxid, "took", time.Since(began).Round(time.Millisecond))
		return nil
	}}
}

// restore loads a leader's tree, or truncates the log after the disk operations queued so far.
// Restored reports the result.
func (n *node) restore(r zab.Restore) {
	n.restores.Add(1)
	if r.Link != 0 {
		load := func(in *bufio.Reader) error { return n.loadSnap(in, r.Zxid, r.Wrong) }
		if !n.links.LoadBody(r.Link, load) {
			n.events.put(zab.Restored{Zxid: r.Zxid, Err: errors.New("lost the connection to the leader")})
		}
		return
	}
	n.disk.then(func() {
		last, err := r.Zxid, error(nil)
		if last >= 0 { // a negative zxid means an empty disk
			n.applier.wait()
			last, err = n.opt.Snapshotter.Truncate(r.Zxid)
		}
		kept := storage.Refused(err)
		var tail []zab.Entry
		if err == nil && r.Reload {
			err = n.reload()
			tail = Tail(n.opt.Store)
		}
		n.events.put(zab.Restored{Zxid: last, Shows: n.opt.Tree.Shows(), Err: err, Kept: kept, Tail: tail})
	})
}

// Tail takes the last transactions that the store has found in its last recovery.
func Tail(store *storage.Store) []zab.Entry {
	var tail []zab.Entry
	for _, e := range store.Tail() {
		tail = append(tail, zab.Entry{Zxid: e.Zxid, Data: e.Payload})
	}
	return tail
}

// loaded reports the result of loading a SNAP's body.
func (n *node) loaded(link zab.LinkID, err error) {
	answer := zab.Restored{Shows: n.opt.Tree.Shows(), Err: err}
	if err == nil {
		v := n.opt.Tree.View(0)
		answer.Alone = grewAlone(v)
		answer.Digest = v.Digest()
		answer.Eldest = new(treefile.Eldest).In(v)
		v.Close()
	}
	n.events.put(answer)
}

// grewAlone reports whether the tree has znodes from before the first epoch, which only a
// standalone server can have created.
func grewAlone(v tree.View) (yes bool) {
	v.Children(v.Find("/"), func(r tree.Ref) {
		z := v.Stat(r).Czxid // 0: /zookeeper
		yes = yes || z != 0 && z.Epoch() == 0
	})
	return yes
}

// loadSnap replaces the tree by the one that comes over a link.
func (n *node) loadSnap(in *bufio.Reader, z proto.Zxid, wrong bool) error {
	n.applier.wait()
	load := func(l *tree.Loader) error { return treefile.Receive(in, n.opt.Links.MaxBuffer, z, l) }
	return n.opt.Snapshotter.Install(z, wrong, func() error { return n.opt.Pipeline.Restore(load, true) })
}

// reload replaces the tree by what is on disk.
func (n *node) reload() error {
	n.applier.wait()
	return n.opt.Snapshotter.Reload(n.opt.Pipeline)
}

// probe searches the log on disk for a learner that is far behind. That is too slow for the
// loop.
func (n *node) probe(p zab.Probe) {
	n.helpers.Go(func() {
		v := n.opt.Tree.View(0)
		limit := int64(math.Ceil(n.opt.SizeFactor * float64(treefile.Size(v))))
		v.Close()
		got, err := n.opt.Store.ProbeLog(p.Zxid, max(limit, n.opt.MinLogBytes))
		if err != nil {
			n.log.Warn("failed to read the log for a learner: sending a snapshot instead", "zxid", p.Zxid, "err", err)
		}
		n.events.put(zab.Probed{Link: p.Link, Usable: err == nil && got.Usable, Prev: got.Prev, Next: got.Next, PrevTxn: got.PrevTxn})
	})
}
