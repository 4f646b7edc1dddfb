// SPDX-License-Identifier: Apache-2.0

package stream

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"time"

	"paddock/internal/data/change"
	"paddock/internal/ops/recall"
	"paddock/internal/ops/subtree"
	"paddock/internal/web/console/api"
	"paddock/proto"
	"paddock/zk"
)

const (
	noHistory = "the console runs without --from, so it does not know the changes in between"

	lookEvery  = time.Second      // at the logs, for the changes that fire no watch
	retryEvery = 30 * time.Second // to read the logs again after they have failed
	maxPending = 10_000           // events whose znodes are not read yet
	readBatch  = 16               // znodes that are read at once; each may have 1 MiB
)

// addWatch is like [zk.Client.AddWatch], but says what an old server lacks.
func addWatch(ctx context.Context, e *api.Ensemble, c *zk.Client, path string, mode zk.Mode) (*zk.Watcher, error) {
	if e.Before(c, 6) {
		return nil, api.Errorf(http.StatusNotImplemented, "Unimplemented", "the server has no persistent watches").WithHint("Use ZooKeeper 3.6 or later.")
	}
	return c.AddWatch(ctx, path, mode)
}

// run feeds from the logs while it can, and otherwise from the server. It ends with an error.
func (f *feed) run(ctx context.Context) error {
	mode := zk.Persistent
	if f.recursive {
		mode = zk.Recursive
	}
	w, err := addWatch(ctx, f.ensemble, f.client, f.path, mode)
	if err != nil {
		return err
	}
	defer w.Close()
	if f.ensemble.From == "" {
		f.restart(0, noHistory, "", nil)
		return f.readServer(ctx, w, nil)
	}
	for first := true; ; first = false {
		follower, start, err := f.openLogs(ctx)
		exact := err == nil
		if exact {
			f.restart(start, "", "the files have the changes again", nil)
			err = f.readLogs(ctx, w, follower)
		}
		if exact || first {
			why := "history does not reach the present: " + err.Error()
			f.restart(0, why, why, nil)
		}
		if err := f.readServer(ctx, w, time.After(retryEvery)); err != nil {
			return err
		}
	}
}

func (f *feed) openLogs(ctx context.Context) (*recall.Follower, proto.Zxid, error) {
	start, err := f.now(ctx)
	if err != nil {
		return nil, 0, err
	}
	history, err := f.history(ctx)
	if err != nil {
		return nil, 0, err
	}
	follower := history.Follow(ctx, f.path, f.recursive, start)
	return follower, start, follower.Prepare()
}

// readLogs takes an event only as a sign that the logs have grown. It ends with an error.
func (f *feed) readLogs(ctx context.Context, w *zk.Watcher, follower *recall.Follower) error {
	tick := time.NewTicker(lookEvery)
	defer tick.Stop()
	for {
		select {
		case _, ok := <-w.Events():
			if !ok {
				return zk.ErrSessionExpired
			}
			for ok {
				_, ok = poll(w)
			}
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		}
		z, err := f.now(ctx)
		if err != nil {
			return err
		}
		err = follower.Advance(z, func(steps []recall.Step) error {
			f.publish(framesOf(steps), steps[len(steps)-1].Zxid)
			return nil
		})
		if err != nil {
			return err
		}
		f.publish(nil, z)
	}
}

// poll returns an event if one is waiting.
func poll(w *zk.Watcher) (e zk.Event, ok bool) {
	select {
	case e, ok = <-w.Events():
	default:
	}
	return e, ok
}

// readServer reads the znode of each event, so it misses a value that is soon replaced. It returns nil at until.
func (f *feed) readServer(ctx context.Context, w *zk.Watcher, until <-chan time.Time) error {
	var pending []zk.Event
	ahead := map[string]proto.Zxid{} // znodes that were read after a change whose event is still to come
	for {
		e, ok := poll(w)
		switch {
		case ok:
		case len(pending) > 0:
			n := min(len(pending), readBatch)
			frames, err := f.read(ctx, pending[:n], ahead)
			if err != nil && !errors.Is(err, zk.ErrConnectionLoss) { // the new connection restarts the feed
				return err
			}
			f.publish(frames, 0)
			pending = pending[n:]
			continue
		default:
			select {
			case e, ok = <-w.Events():
			case <-until:
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		lost := ""
		switch {
		case !ok || e.State.Final():
			return cmp.Or(e.Err, error(zk.ErrSessionExpired))
		case e.Type == zk.EventSession && e.State != zk.Disconnected:
			lost = "the console had lost its connection to the server"
		case e.Type == zk.EventSession || e.Type == zk.EventChildrenChanged:
		case len(pending) == maxPending:
			lost = "the znodes changed faster than the console could read them"
		case len(pending) > 0 && e.Type == zk.EventDataChanged && pending[len(pending)-1].Type == e.Type && pending[len(pending)-1].Path == e.Path:
			pending[len(pending)-1] = e
		default:
			pending = append(pending, e)
		}
		if lost != "" {
			pending, ahead = nil, map[string]proto.Zxid{}
			f.restart(0, f.inexact, lost, nil) // only this goroutine writes f.inexact
		}
	}
}

// read returns the frames for events. It leaves out what an earlier frame has shown.
func (f *feed) read(ctx context.Context, events []zk.Event, ahead map[string]proto.Zxid) (frames []*frame, err error) {
	nodes := make([]subtree.Node, len(events))
	err = subtree.Each(len(events), func(i int) (err error) {
		if n := &nodes[i]; events[i].Type != zk.EventDeleted {
			n.Data, n.Stat, err = f.client.Get(ctx, events[i].Path)
			if errors.Is(err, zk.ErrNoNode) || errors.Is(err, zk.ErrNoAuth) {
				n.Denied, err = err, nil
			}
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	for i, e := range events {
		n, shown := nodes[i], ahead[e.Path]
		op, z := change.SetData, n.Stat.Mzxid
		switch e.Type {
		case zk.EventCreated:
			op = change.Create
		case zk.EventDeleted:
			op, z = change.Delete, e.Zxid // -1 from a server before 3.9
		}
		if n.Denied == nil && (z > shown || z < 0) {
			frames, shown = append(frames, newFrame(op, e.Path, n.Data, position{zxid: z}, inexactID(max(z, 0)))), z
		}
		if ahead[e.Path] = shown; shown <= e.Zxid {
			delete(ahead, e.Path)
		}
	}
	return frames, nil
}
