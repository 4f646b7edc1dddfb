// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"paddock/zk"
	"paddock/zk/recipes"
)

// glance is how long a test looks for something that must not happen.
const glance = 150 * time.Millisecond

// A section runs inside while it holds a recipe.
type section func(ctx context.Context, inside func()) error

func holding(acquire func(context.Context) (*recipes.Hold, error)) section {
	return func(ctx context.Context, inside func()) error {
		h, err := acquire(ctx)
		if err != nil {
			return err
		}
		inside()
		return h.Release(ctx)
	}
}

// handOver passes a recipe from Go to the peer and back. Each side must wait for the
// other. The peer waits as a contender in the znode line.
func handOver(t *testing.T, c *zk.Client, p *peer, kind, path, line string, ours section) {
	ctx := deadline(t)
	must(t, ours(ctx, func() {
		p.do("join", kind, path)
		awaitPeerIn(t, c, line)
		if time.Sleep(glance); p.do("inside") != "false" {
			t.Error("the peer got in beside Go")
		}
	}))
	p.do("await")
	done := make(chan error, 1)
	go func() { done <- ours(ctx, func() {}) }()
	mustWait(t, done)
	p.do("leave")
	must(t, <-done)
}

func awaitPeerIn(t *testing.T, c *zk.Client, line string) {
	for ctx := deadline(t); ; time.Sleep(5 * time.Millisecond) {
		ids, err := recipes.Contenders(ctx, c, line)
		must(t, err)
		if slices.ContainsFunc(ids, func(id string) bool { return id != "go" }) {
			return
		}
	}
}

func mustWait(t *testing.T, done <-chan error) {
	t.Helper()
	select {
	case err := <-done:
		t.Fatalf("Go did not wait for the peer: %v", err)
	case <-time.After(glance):
	}
}

func (p *peer) options() []recipes.Option {
	return []recipes.Option{recipes.WithLayout(p.layout), recipes.WithID("go")}
}

func TestLock(t *testing.T) {
	eachPeer(t, func(t *testing.T, c *zk.Client, p *peer, path string) {
		handOver(t, c, p, "lock", path, path, holding(recipes.NewLock(c, path, p.options()...).Acquire))
	})
}

func TestReadWriteLock(t *testing.T) {
	eachPeer(t, func(t *testing.T, c *zk.Client, p *peer, path string) {
		read := holding(recipes.NewReadLock(c, path, p.options()...).Acquire)
		handOver(t, c, p, "write", path, path, read)
		handOver(t, c, p, "read", path, path, holding(recipes.NewWriteLock(c, path, p.options()...).Acquire))
		must(t, read(deadline(t), func() {
			p.do("join", "read", path)
			p.do("await")
			must(t, read(deadline(t), func() { p.do("leave") }))
		}))
	})
}

func TestMultiLock(t *testing.T) {
	eachPeer(t, func(t *testing.T, c *zk.Client, p *peer, path string) {
		paths := []string{path + "/a", path + "/b"}
		for _, one := range paths {
			handOver(t, c, p, "lock", one, one, holding(recipes.NewMultiLock(c, paths, p.options()...).Acquire))
		}
	})
}

func TestFenceGrowsAfterABrokenLock(t *testing.T) {
	eachPeer(t, func(t *testing.T, c *zk.Client, p *peer, path string) {
		ctx, lock := deadline(t), recipes.NewLock(c, path, p.options()...)
		first, err := lock.Acquire(ctx)
		must(t, err)
		names, err := c.Children(ctx, path)
		must(t, err)
		_, err = c.Multi(ctx, zk.DeleteOp(path+"/"+names[0], zk.AnyVersion), zk.DeleteOp(path, zk.AnyVersion))
		must(t, err)
		becomes(t, func() any { return context.Cause(first.Context()) }, recipes.ErrLost.Error())
		second, err := lock.Acquire(ctx)
		must(t, err)
		if second.Fence() <= first.Fence() {
			t.Errorf("the fencing number %d follows %d", second.Fence(), first.Fence())
		}
	})
}

func TestSemaphore(t *testing.T) {
	eachPeer(t, func(t *testing.T, c *zk.Client, p *peer, path string) {
		guard := path + map[recipes.Layout]string{recipes.Curator: "/locks", recipes.Kazoo: "-__lock__"}[p.layout]
		lease := holding(recipes.NewSemaphore(c, path, 2, p.options()...).Acquire)
		must(t, lease(deadline(t), func() { handOver(t, c, p, "semaphore", path, guard, lease) }))
	})
}

func TestLeaderLatch(t *testing.T) {
	eachPeer(t, func(t *testing.T, c *zk.Client, p *peer, path string) {
		handOver(t, c, p, "latch", path, path, func(ctx context.Context, inside func()) error {
			latch := recipes.NewLeaderLatch(c, path, p.options()...)
			defer latch.Close()
			_, err := latch.Await(ctx)
			if err == nil {
				inside()
			}
			return err
		})
	})
}

func TestLatchLock(t *testing.T) {
	eachPeer(t, func(t *testing.T, c *zk.Client, p *peer, path string) {
		handOver(t, c, p, "latch", path, path, holding(recipes.NewLatchLock(c, path, p.options()...).Acquire))
	})
}

func TestSemaphoreMutex(t *testing.T) {
	eachPeer(t, func(t *testing.T, c *zk.Client, p *peer, path string) {
		guard := path + map[recipes.Layout]string{recipes.Curator: "/locks", recipes.Kazoo: "-__lock__"}[p.layout]
		lease := holding(recipes.NewSemaphore(c, path, 1, p.options()...).Acquire)
		handOver(t, c, p, "semaphore-mutex", path, guard, lease)
	})
}

// Of the peers' recipes, only InterProcessMutex and LeaderSelector respect the default lock.
func TestLockRefusesRecipesThatIgnoreIt(t *testing.T) {
	eachPeer(t, func(t *testing.T, c *zk.Client, p *peer, root string) {
		for _, kind := range []string{"lock", "selector", "latch", "read", "write", "semaphore", "semaphore-mutex"} {
			path, want := root+"/"+kind, recipes.ErrMalformed
			if p.layout == recipes.Curator && (kind == "lock" || kind == "selector") {
				want = recipes.ErrBusy
			}
			p.do("join", kind, path)
			p.do("await")
			if _, err := recipes.NewLock(c, path).TryAcquire(deadline(t)); !errors.Is(err, want) {
				t.Errorf("beside %s: %v, want %v", kind, err, want)
			}
			p.do("leave")
		}
	})
}

func TestLeaderSelector(t *testing.T) {
	resigned := errors.New("resigned")
	eachPeer(t, func(t *testing.T, c *zk.Client, p *peer, path string) {
		handOver(t, c, p, "selector", path, path, func(ctx context.Context, inside func()) error {
			err := recipes.NewLeaderSelector(c, path, p.options()...).Run(ctx, func(context.Context, *recipes.Hold) error {
				inside()
				return resigned
			})
			if err == resigned {
				return nil
			}
			return err
		})
	})
}

func TestBarrier(t *testing.T) {
	eachPeer(t, func(t *testing.T, c *zk.Client, p *peer, path string) {
		ctx, done := deadline(t), make(chan error, 1)
		b := recipes.NewBarrier(c, path, p.options()...)
		must(t, b.Set(ctx))
		p.do("join", "barrier", path) // waits, and then sets the barrier until it leaves
		if time.Sleep(glance); p.do("inside") != "false" {
			t.Error("the peer passed the barrier")
		}
		must(t, b.Remove(ctx))
		p.do("await")
		go func() { done <- b.Wait(ctx) }()
		mustWait(t, done)
		p.do("leave")
		must(t, <-done)
	})
}

func TestDoubleBarrier(t *testing.T) {
	eachPeer(t, func(t *testing.T, c *zk.Client, p *peer, path string) {
		ctx, done := deadline(t), make(chan error, 1)
		b := recipes.NewDoubleBarrier(c, path, 2, p.options()...)
		go func() { done <- b.Enter(ctx) }()
		mustWait(t, done)
		p.do("join", "double-barrier", path)
		p.do("await")
		must(t, <-done)
		go func() { done <- b.Leave(ctx) }()
		mustWait(t, done)
		p.do("leave")
		must(t, <-done)
	})
}
