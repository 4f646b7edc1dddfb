// SPDX-License-Identifier: Apache-2.0

package crashtest

import (
	"context"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"paddock/internal/test/servertest"
	"paddock/zk"
)

// killer runs a server in a process of its own and kills it, round after round
// on the same data directory.
type killer struct {
	*testing.T
	rng   *rand.Rand
	w     *Workload
	srv   *servertest.Server
	ended map[string]int // how the lives ended
}

func newKiller(t *testing.T, dataDir string) *killer {
	srv := servertest.New(t, servertest.Options{DataDir: dataDir, Command: servertest.Self()})
	return &killer{T: t, rng: seeded(t), srv: srv, ended: map[string]int{}}
}

// TestKill kills the server's process at random moments: while it starts, while
// it recovers, under concurrent writers, beside snapshots, rolled logs and
// purges, while it shuts down. After each kill two servers must find all that
// was acknowledged: one on a copy of the directory, in this process, where the
// whole tree is at hand, and the next one on the directory itself, as a client
// sees it.
func TestKill(t *testing.T) {
	t.Parallel()
	k := newKiller(t, "")
	k.w = NewWorkload(8, k.rng)
	k.w.Filler = 1000
	n := rounds(t, 5, 1)
	for round := range n {
		if k.life(); t.Failed() {
			t.Fatalf("in round %d", round)
		}
	}
	found := k.copied()
	if t.Failed() {
		return
	}
	addr := k.start()
	k.inspect(addr, found)
	c := k.connect(addr)
	defer c.Close()
	awaitDoomed(t, k.w.Ledger, func() *Dump {
		d, err := DumpClient(t.Context(), c)
		if err != nil {
			t.Fatal(err)
		}
		return d
	})
	t.Logf("%d writes acknowledged in %d lives, killed %v", k.w.Ledger.Acks(), n, k.ended)
}

// life is one round.
func (k *killer) life() {
	before := k.copied()
	if k.Failed() {
		return
	}
	k.srv.Settings = settings(k.rng)
	if k.rng.IntN(8) == 0 { // anywhere between exec and serving
		k.ended["while starting"]++
		if err := k.srv.Launch(); err != nil {
			k.Fatal(err)
		}
		time.Sleep(time.Duration(k.rng.IntN(15_000)) * time.Microsecond)
		k.srv.Kill()
		return
	}
	addr := k.start()
	k.inspect(addr, before)
	if k.Failed() {
		k.srv.Kill()
		return
	}
	acks := 1 + k.rng.IntN(700)
	if k.rng.IntN(5) == 0 {
		acks = 1 + k.rng.IntN(10)
	}
	reached := k.w.Ledger.After(acks)
	ended := k.w.begin(addr)
	select {
	case <-reached:
	case <-time.After(opTimeout):
		k.Errorf("no %d writes in %v", acks, opTimeout)
	case <-ended:
		k.Error("the writers ended before the server")
	}
	switch k.rng.IntN(8) {
	case 0:
		k.ended["while shutting down"]++
		k.srv.Process().Signal(syscall.SIGTERM)
		time.Sleep(time.Duration(k.rng.IntN(5000)) * time.Microsecond)
		k.srv.Kill()
	case 1:
		k.ended["not, but shut down"]++
		if err := k.srv.Stop(); err != nil {
			k.Error(err)
		}
	default:
		k.ended["under load"]++
		time.Sleep(time.Duration(k.rng.IntN(2000)) * time.Microsecond)
		k.srv.Kill()
	}
	awaitWriters(k, k.w, ended)
}

// start runs a server without writers and returns its address.
func (k *killer) start() string {
	if err := k.srv.Start(); err != nil {
		k.Fatalf("the server refuses its own directory: %v", err)
	}
	return k.srv.Addr()
}

// copied recovers a copy of the directory in this process and holds it against
// the ledger.
func (k *killer) copied() *Dump {
	dir := filepath.Join(k.TempDir(), "copy")
	if _, err := os.Stat(k.srv.DataDir); err == nil {
		if err := os.CopyFS(dir, os.DirFS(k.srv.DataDir)); err != nil {
			k.Fatal(err)
		}
	}
	s, err := start(nil, dir, nil, false)
	if err != nil {
		k.Errorf("a copy of the directory is refused: %v", err)
		return nil
	}
	defer os.RemoveAll(dir)
	defer s.Close()
	d := DumpTree(s.Tree())
	report(k, k.w.Ledger.Settle(d))
	return d
}

func (k *killer) connect(addr string) *zk.Client {
	ctx, cancel := context.WithTimeout(context.Background(), opTimeout)
	defer cancel()
	c, err := zk.Connect(ctx, addr, zk.WithSessionTimeout(HeldTimeout))
	if err != nil {
		k.Fatal(err)
	}
	return c
}

// inspect compares what clients see with the tree that the copy gave. Sessions
// may expire meanwhile, so theirs is left out.
func (k *killer) inspect(addr string, want *Dump) {
	c := k.connect(addr)
	defer c.Close()
	got, err := DumpClient(k.Context(), c)
	if err != nil {
		k.Errorf("reading the tree: %v", err)
		return
	}
	for _, d := range []*Dump{got, want} {
		for p := range d.Nodes {
			if p == leaseHome || strings.HasPrefix(p, leaseHome+"/") {
				delete(d.Nodes, p)
			}
		}
	}
	report(k, got.Difference(want))
}
