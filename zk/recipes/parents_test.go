// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"paddock/zk"
)

// The server deletes an emptied container, whatever its data is.
func TestOnlyTheOwnDirectoryIsAContainer(t *testing.T) {
	const dir = "/orders/id/own"
	release := func(w *world) func(*Hold, error) {
		return func(h *Hold, err error) {
			w.must(err)
			w.must(h.Release(w.ctx))
		}
	}
	leave := func(w *world) func(interface{ Close(context.Context) error }, error) {
		return func(n interface{ Close(context.Context) error }, err error) {
			w.must(err)
			w.must(n.Close(w.ctx))
		}
	}
	for name, use := range map[string]func(*world){
		"lock":      func(w *world) { release(w)(NewLock(w.admin, dir).Acquire(w.ctx)) },
		"semaphore": func(w *world) { release(w)(NewSemaphore(w.admin, dir, 2).Acquire(w.ctx)) },
		"ephemeral": func(w *world) { leave(w)(KeepEphemeral(w.ctx, w.connector(), dir, nil)) },
		"group":     func(w *world) { leave(w)(JoinGroup(w.ctx, w.connector(), dir, Member{ID: "a"})) },
		"registry": func(w *world) {
			leave(w)(NewRegistry(w.connector(), "/orders/id").Register(w.ctx, Instance{Name: "own"}))
		},
		"permanent instance": func(w *world) {
			r := NewRegistry(w.connector(), "/orders/id")
			w.must(r.RegisterPermanent(w.ctx, Instance{Name: "own", ID: "a"}))
			w.must(r.Unregister(w.ctx, "own", "a"))
		},
		"barrier": func(w *world) {
			w.must(NewBarrier(w.admin, dir).Set(w.ctx))
			w.must(NewBarrier(w.admin, dir).Remove(w.ctx))
		},
		"value": func(w *world) {
			w.must(NewValue(w.admin, dir).Set(w.ctx, nil))
			w.must(w.admin.DeleteAll(w.ctx, dir))
		},
	} {
		t.Run(name, func(t *testing.T) {
			calm(t, func(w *world) {
				use(w)
				w.store("/orders/id", "17")
				w.settle()
				w.server.Advance(time.Hour)
				w.shows(results(w.dump("/orders"), w.dump("/orders/id")), "[[id=17] []]")
			})
		})
	}
}

func TestParentACL(t *testing.T) {
	calm(t, func(w *world) {
		conn, in := w.connector(), Instance{Name: "billing", ID: "one"}
		_, err := NewRegistry(conn, "/services", WithACL(zk.ReadACL)).Register(w.ctx, in)
		w.failsWith(err, zk.ErrNoAuth)
		w.shows(strings.Count(err.Error(), "WithParentACL"), "1")

		_, err = NewRegistry(conn, "/services", WithACL(zk.ReadACL), WithParentACL(zk.OpenACL)).Register(w.ctx, in)
		w.must(err)
		_, err = w.admin.Set(w.ctx, "/services/billing/one", nil, zk.AnyVersion)
		w.failsWith(err, zk.ErrNoAuth)
	})
}

// A missing chroot is more often a wrong address or a wiped server than a wish.
func TestNoRecipeCreatesTheChroot(t *testing.T) {
	failure := func(_ any, err error) error { return err }
	for _, path := range []string{"/", "/a", "/a/b"} {
		for _, layout := range []Layout{Curator, Kazoo} {
			calm(t, func(w *world) {
				conn := NewConnector(func(ctx context.Context) (*zk.Client, error) {
					return zk.Connect(ctx, w.server.Addr()+"/app", zk.WithDialer(w.server.Dial))
				})
				defer conn.Close()
				c, in := w.current(conn), WithLayout(layout)
				for name, err := range map[string]error{
					"put":             NewQueue(c, path, in).Put(w.ctx, nil),
					"put, lock path":  NewQueue(c, "/q", in, WithLockPath(path)).Put(w.ctx, nil),
					"take":            failure(NewQueue(c, path, in).Take(w.ctx)),
					"take, lock path": failure(NewQueue(c, "/q", in, WithLockPath(path)).Take(w.ctx)),
					"value":           NewValue(c, path, in).Set(w.ctx, nil),
					"counter":         failure(NewCounter(c, path, in).Add(w.ctx, 1)),
					"barrier":         NewBarrier(c, path, in).Set(w.ctx),
					"double barrier":  NewDoubleBarrier(c, path, 1, in).Enter(w.ctx),
					"lock":            failure(NewLock(c, path, in).Acquire(w.ctx)),
					"semaphore":       failure(NewSemaphore(c, path, 1, in).Acquire(w.ctx)),
					"election":        failure(JoinElection(w.ctx, conn, path, in)),
					"ephemeral":       failure(KeepEphemeral(w.ctx, conn, path, nil, in)),
					"group":           failure(JoinGroup(w.ctx, conn, path, Member{ID: "a"}, in)),
					"registry":        NewRegistry(conn, path).RegisterPermanent(w.ctx, Instance{Name: "a", ID: "a"}),
				} {
					if !errors.Is(err, zk.ErrNoNode) || strings.Count(fmt.Sprint(err), "the chroot /app does not exist") != 1 {
						w.t.Errorf("%s at %s in layout %d: %v", name, path, layout, err)
					}
				}
				w.shows(results(w.admin.Children(w.ctx, "/")), "[[zookeeper] <nil>]")

				w.store("/app", "")
				w.must(NewQueue(c, path, in).Put(w.ctx, nil))
				w.must(NewBarrier(c, path, in).Set(w.ctx))
			})
		}
	}
}
