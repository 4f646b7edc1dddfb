// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/anishathalye/porcupine"

	"paddock/internal/test/consistency"
	"paddock/proto"
	"paddock/zk"
)

// registers are a few znodes for which sessions contend during faults, with versions, ephemerals and
// multis. The history must be linearizable.
type registers struct {
	c       *cluster
	clients []*zk.Client
	parent  string
	value   atomic.Int32
	rounds  int
	ops     int
}

const contenders = 5

func newRegisters(c *cluster) *registers {
	c.t.Helper()
	r := &registers{c: c}
	for i := range contenders {
		r.clients = append(r.clients, c.connect(c.servers[i%len(c.servers)].addr(), sessionTimeout))
	}
	return r
}

// during records the sessions' operations while f runs, and checks the history. It includes reads
// after a sync only if the cluster is strict.
func (r *registers) during(reads bool, f func()) {
	r.c.t.Helper()
	r.rounds++
	r.parent = fmt.Sprintf("/registers%d", r.rounds)
	h := consistency.NewHistory()
	ctx, cancel := within()
	defer cancel()
	if err := answered(func() error { _, err := r.clients[0].Create(ctx, r.parent, nil, zk.OpenACL, 0); return err }); err != nil && !errors.Is(err, zk.ErrNodeExists) {
		r.c.t.Fatalf("create %s: %v", r.parent, err)
	}
	for _, cl := range r.clients { // every server must have it before the first operation
		must(r.c.t, answered(func() error { return cl.Sync(ctx, "/") }))
	}
	stop := make(chan struct{})
	var wg sync.WaitGroup
	for i, cl := range r.clients {
		rng := rand.New(rand.NewPCG(uint64(r.rounds), uint64(i)))
		wg.Go(func() {
			// A slow pace keeps the linearizability check short.
			for pace := time.NewTicker(25 * time.Millisecond); ; {
				select {
				case <-stop:
					pace.Stop()
					return
				case <-pace.C:
				}
				if err := r.one(h, i, cl, r.random(rng, cl, reads)); err != nil {
					r.c.t.Errorf("%s, client %d: %v", r.parent, i, err)
					return
				}
			}
		})
	}
	end := sync.OnceFunc(func() { close(stop); wg.Wait() })
	defer end() // even if f fails the test
	f()
	end()
	all := h.Entries()
	r.ops += len(all)
	v := consistency.Linearizable(all, 20*time.Second)
	switch v.CheckResult {
	case porcupine.Illegal:
		file := filepath.Join(r.c.dir, fmt.Sprintf("history%d.html", r.rounds))
		r.c.t.Errorf("%d operations on %s: no order explains them; picture in %s (%v)", len(all), r.parent, file, v.Picture(file))
	case porcupine.Unknown:
		r.c.t.Logf("%d operations on %s: not judged in 20 s", len(all), r.parent)
	}
}

func (r *registers) random(rng *rand.Rand, cl *zk.Client, reads bool) consistency.Op {
	n, version := rng.IntN(consistency.Nodes), int32(-1)
	if rng.IntN(2) == 0 {
		version = int32(rng.IntN(4))
	}
	create := consistency.Op{Type: proto.OpCreate, Node: n, Value: r.value.Add(1)}
	if rng.IntN(2) == 0 {
		create.Session = cl.SessionID()
	}
	set := consistency.Op{Type: proto.OpSetData, Node: n, Version: version, Value: r.value.Add(1)}
	switch k := rng.IntN(10); {
	case k < 2:
		return create
	case k == 2:
		return consistency.Op{Type: proto.OpDelete, Node: n, Version: version}
	case k < 5:
		return set
	case k < 8 && reads:
		return consistency.Op{Type: proto.OpGetData, Node: n}
	}
	steps := []consistency.Op{{Type: proto.OpCheck, Node: rng.IntN(consistency.Nodes), Version: -1}, set}
	if rng.IntN(3) == 0 {
		steps = []consistency.Op{{Type: proto.OpDelete, Node: n, Version: version}, create}
	}
	return consistency.Op{Type: proto.OpMulti, Steps: steps}
}

// one runs and records an operation. An unanswered operation stays open in the history, because the
// model treats a completed one as applied.
func (r *registers) one(h *consistency.History, client int, cl *zk.Client, op consistency.Op) error {
	ctx, cancel := within()
	defer cancel()
	i := h.Call(client, cl.SessionID(), 0, op)
	res, err := r.send(ctx, cl, op)
	if err == nil {
		h.Return(i, res)
		return nil
	}
	if !unknown(err) {
		return fmt.Errorf("%+v: %w", op, err)
	}
	return answered(func() error { return cl.Sync(ctx, "/") })
}

// answered repeats a request until there is an answer.
func answered(request func() error) error {
	for {
		if err := request(); !unknown(err) {
			return err
		}
	}
}

func (r *registers) path(op consistency.Op) string { return fmt.Sprintf("%s/%d", r.parent, op.Node) }

func (r *registers) send(ctx context.Context, cl *zk.Client, op consistency.Op) (res consistency.Result, err error) {
	data, path := fmt.Append(nil, op.Value), r.path(op)
	var st zk.Stat
	switch op.Type {
	case proto.OpCreate:
		_, err = cl.Create(ctx, path, data, zk.OpenACL, flags(op))
	case proto.OpDelete:
		err = cl.Delete(ctx, path, op.Version)
	case proto.OpSetData:
		st, err = cl.Set(ctx, path, data, op.Version)
		res.Version = st.Version
	case proto.OpGetData:
		if err = cl.Sync(ctx, path); err != nil {
			return res, err
		}
		if data, st, err = cl.Get(ctx, path); err == nil {
			_, err = fmt.Sscan(string(data), &res.Value)
		}
		res.Version, res.Owner = st.Version, proto.SessionID(st.EphemeralOwner)
	case proto.OpMulti:
		var ops []zk.Op
		for _, s := range op.Steps {
			data, path := fmt.Append(nil, s.Value), r.path(s)
			switch s.Type {
			case proto.OpCheck:
				ops = append(ops, zk.CheckOp(path, s.Version))
			case proto.OpSetData:
				ops = append(ops, zk.SetOp(path, data, s.Version))
			case proto.OpDelete:
				ops = append(ops, zk.DeleteOp(path, s.Version))
			case proto.OpCreate:
				ops = append(ops, zk.CreateOp(path, data, zk.OpenACL, flags(s)))
			}
		}
		parts, err := cl.Multi(ctx, ops...)
		if err != nil && len(parts) == 0 {
			return res, err
		}
		for _, p := range parts {
			s := consistency.Result{Version: p.Stat.Version}
			errors.As(p.Err, &s.Code)
			res.Steps = append(res.Steps, s)
		}
		return res, nil
	}
	if code := proto.OK; err != nil && !unknown(err) && errors.As(err, &code) && code != proto.OK {
		return consistency.Result{Code: code}, nil // an error code is a valid result
	}
	return res, err
}

func flags(op consistency.Op) zk.CreateFlags {
	if op.Session != 0 {
		return zk.Ephemeral
	}
	return 0
}

func (r *registers) close() {
	for _, cl := range r.clients {
		if err := cl.Close(); err != nil {
			r.c.t.Errorf("session %v: close: %v", cl.SessionID(), err)
		}
	}
	r.c.t.Logf("%d operations of contending sessions in %d histories", r.ops, r.rounds)
}
