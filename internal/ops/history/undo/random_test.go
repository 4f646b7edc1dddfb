// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"

	"paddock/internal/data/tree"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/test/testutil"
	"paddock/proto"
	"paddock/zk"
)

// A witness makes random changes, and notes what a client sees after each. It reads no files.
type witness struct {
	*site
	rng      *rand.Rand
	live     map[string]subtree.Node
	last     map[string]subtree.Node // also of deleted znodes
	counters map[string]int32        // the highest
	guarded  map[string]bool         // created with an ACL that refuses creates
}

func counterOf(n subtree.Node) int32 { return (n.Stat.Cversion + n.Stat.NumChildren) / 2 }

func (w *witness) look() {
	w.live = w.read(w.root)
	for _, n := range w.live {
		w.note(&n)
	}
}

func (w *witness) lookAt(path string) {
	w.must(subtree.Walk(w.ctx, w.c, path, subtree.Reading{Data: true, ACL: true, Levels: 1}, w.note))
}

func (w *witness) note(n *subtree.Node) error {
	w.live[n.Path], w.last[n.Path], w.counters[n.Path] = *n, *n, max(w.counters[n.Path], counterOf(*n))
	return nil
}

func (w *witness) change(steps int) {
	acls := [][]zk.ACL{zk.OpenACL, own(zk.PermAll), append(own(zk.PermAll), zk.ReadACL...)}
	for range steps {
		paths := slices.Sorted(maps.Keys(w.live))
		at, acl := paths[w.rng.IntN(len(paths))], acls[w.rng.IntN(len(acls))]
		child, data := fmt.Sprintf("%s/%c", at, 'a'+w.rng.IntN(3)), fmt.Sprint(w.rng.IntN(4))
		switch n := w.rng.IntN(12); {
		case n < 4 && w.live[child].Path == "":
			w.lookAt(w.do(zk.CreateOp(child, []byte(data), acl, 0)).Path)
		case n == 4:
			w.lookAt(w.do(numbered(at)).Path)
		case n == 5:
			w.do(remove(w.do(zk.CreateOp(child, nil, acl, zk.Ephemeral|zk.Sequential)).Path))
		case n == 6:
			w.do(zk.SetACLOp(at, acl, zk.AnyVersion))
		case n > 9 && at != w.root:
			var ops []zk.Op
			for _, path := range slices.Backward(paths) {
				if tree.Contains(at, path) {
					ops = append(ops, remove(path))
					delete(w.live, path)
				}
			}
			_, err := w.c.Multi(w.ctx, ops...)
			w.must(err)
			continue
		default:
			w.do(set(at, data))
		}
		w.lookAt(at)
	}
}

// finish interrupts a first run at a random write. A second must finish, and leave nothing for a third.
func (w *witness) finish(target func() *Target) {
	opt := Options{MaxRequest: []int{1, 300, 1000, subtree.MaxRequest}[w.rng.IntN(4)]}
	w.digests = ann
	ctx, cancel := context.WithCancel(w.ctx)
	defer cancel()
	var left atomic.Int64
	c := w.connect("ann:secret", zk.WithHooks(zk.Hooks{Call: func(_ context.Context, op proto.OpCode, _ string) func(zk.CallInfo) {
		if op != proto.OpSync && op != proto.OpExists && left.Add(-1) == 0 {
			cancel()
		}
		return func(info zk.CallInfo) {
			const envelope = 21
			if opt.MaxRequest >= 1000 && info.Sent > opt.MaxRequest+envelope {
				w.Errorf("a request has %d bytes, and the limit is %d", info.Sent, opt.MaxRequest)
			}
		}
	}}))
	p, err := NewPlan(ctx, w.session(c), target(), opt)
	w.must(err)
	w.noteGuards(p)
	left.Store(int64(w.rng.IntN(p.Transactions() + 1)))
	if err := p.Apply(ctx); err != nil {
		w.expectError(err, "canceled; run the command again")
	}
	p = w.plan(target(), opt)
	w.noteGuards(p)
	w.must(p.Apply(w.ctx))
	if n := w.plan(target(), opt).Transactions(); n != 0 {
		w.Errorf("a third run takes %d transactions", n)
	}
}

func (w *witness) noteGuards(p *Plan) {
	for _, j := range p.jobs {
		if j.Create {
			w.guarded[j.path] = p.MaxRequest < subtree.MaxRequest && j.Behind > 0 && extends(j.Interim, noCreate(j.ACL))
		}
	}
}

func (w *witness) compare(want map[string]subtree.Node) {
	before := w.live
	w.look()
	if got, want := slices.Sorted(maps.Keys(w.live)), slices.Sorted(maps.Keys(want)); !slices.Equal(got, want) {
		w.Fatalf("znodes %q, want %q", got, want)
	}
	for path, got := range w.live {
		want := want[path]
		old, existed := before[path]
		same := bytes.Equal(got.Data, want.Data) && slices.Equal(got.ACL, want.ACL)
		if existed {
			same = same && got.Stat.Czxid == old.Stat.Czxid && got.Stat.Version >= want.Stat.Version && got.Stat.Aversion >= want.Stat.Aversion
		} else {
			if w.guarded[path] {
				want.Stat.Aversion = max(want.Stat.Aversion, 1)
			}
			same = same && (got.Data == nil) == (want.Data == nil) &&
				got.Stat.Version == want.Stat.Version && got.Stat.Aversion == want.Stat.Aversion
		}
		if !same || counterOf(got) < w.counters[path] {
			w.Errorf("got %+v\nwant %+v, with a counter of at least %d", got, want, w.counters[path])
		}
	}
}

func TestRandomHistories(t *testing.T) {
	seed := testutil.Seed(t)
	for round := range uint64(8) {
		command := []string{"undo", "restore"}[round%2]
		t.Run(command, func(t *testing.T) {
			onAnyServer(t, func(t *testing.T) {
				w := &witness{newSite(t), rand.New(rand.NewPCG(seed, round)), nil,
					map[string]subtree.Node{}, map[string]int32{}, map[string]bool{}}
				w.look()
				w.change(w.rng.IntN(60))
				w.do(create(w.root+"/first", ""))
				clear(w.last)
				clear(w.counters)
				w.look()
				moment, then := w.now(), w.live
				w.do(remove(w.root + "/first"))
				w.look()
				w.change(60)
				if command == "undo" {
					w.finish(func() *Target { return w.deleted(w.root, moment) })
					w.compare(maps.Clone(w.last))
				} else {
					w.finish(func() *Target { return w.at(w.root, moment) })
					w.compare(then)
				}
			})
		})
	}
}
