// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"paddock/zk"
)

// connector returns a Connector whose sessions have faults.
func (w *world) connector() *Connector {
	conn := NewConnector(func(context.Context) (*zk.Client, error) { return w.connect(), nil })
	w.t.Cleanup(func() {
		w.heal()
		conn.Close()
	})
	return conn
}

// current returns the client of conn.
func (w *world) current(conn *Connector) *zk.Client {
	c, err := conn.Client(w.ctx)
	w.must(err)
	return c
}

// within returns a context that ends after d.
func (w *world) within(d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(w.ctx, d)
	w.t.Cleanup(cancel)
	return ctx
}

// store creates or sets a znode, without faults.
func (w *world) store(path, data string) {
	_, err := newBase(w.admin, path, []Option{WithLayout(Kazoo)}).create(w.ctx, path, []byte(data), 0)
	if errors.Is(err, zk.ErrNodeExists) {
		_, err = w.admin.Set(w.ctx, path, []byte(data), zk.AnyVersion)
	}
	w.must(err)
}

func (w *world) erase(path string) { w.must(w.admin.Delete(w.ctx, path, zk.AnyVersion)) }

// dump returns the children of dir as sorted "name=data".
func (w *world) dump(dir string) (all []string) {
	names, err := w.admin.Children(w.ctx, dir)
	w.must(ignore(err, zk.ErrNoNode))
	slices.Sort(names)
	for _, name := range names {
		data, _, err := w.admin.Get(w.ctx, dir+"/"+name)
		if w.must(ignore(err, zk.ErrNoNode)); err == nil {
			all = append(all, name+"="+string(data))
		}
	}
	return all
}

// shows checks how got is printed.
func (w *world) shows(got any, want string) {
	w.t.Helper()
	if fmt.Sprint(got) != want {
		w.t.Errorf("got %q, want %q", fmt.Sprint(got), want)
	}
}

func (w *world) failsWith(err, want error) {
	w.t.Helper()
	if !errors.Is(err, want) {
		w.t.Errorf("the error is %v, want %v", err, want)
	}
}

// converges waits until the result of get is printed as want.
func (w *world) converges(get func() any, want string) {
	w.t.Helper()
	deadline := time.Now().Add(5 * time.Minute)
	for pause := 10 * time.Millisecond; fmt.Sprint(get()) != want; pause *= 2 {
		if time.Now().Add(pause).After(deadline) {
			w.t.Fatalf("still %q, want %q", fmt.Sprint(get()), want)
		}
		time.Sleep(pause)
	}
}

// lists waits until the dump of dir is want.
func (w *world) lists(dir, want string) {
	w.t.Helper()
	w.converges(func() any { return w.dump(dir) }, want)
}

// results collects the results of a call, for shows.
func results(values ...any) []any { return values }
