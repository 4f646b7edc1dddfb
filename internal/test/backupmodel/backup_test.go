// SPDX-License-Identifier: Apache-2.0

package backupmodel

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"paddock/internal/ops/history/backup"
	"paddock/internal/ops/history/chains"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/store"
	"paddock/internal/ops/probe/words"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
)

// The values of --keep-for. Minutes stand for days, because running servers make virtual time cost something.
const (
	shortKeep = 7 * time.Minute
	longKeep  = 14 * time.Minute
)

func (w *world) backUp(c *cluster) { w.runBackup(c, &killer{}) }

// backUpAndDie kills the run before one of its calls that change the destination, if it makes so many.
func (w *world) backUpAndDie(c *cluster) {
	calls := directoryCalls
	if w.bucket {
		calls = bucketCalls
	}
	pick(w, []func(*cluster){w.write, w.write, w.wait})(c)
	w.pause(tick)
	w.runBackup(c, &killer{call: pick(w, calls), after: w.rand.IntN(1 << w.rand.IntN(4))})
}

// runBackup does what paddock backup does.
func (w *world) runBackup(c *cluster, k *killer) {
	s := c.servers[0]
	if !c.lost {
		s = pick(w, c.running())
	}
	opt := w.optionsFor(s)
	opt.FS = mortalFS{opt.FS, k}
	var target store.Store = store.Dir(w.destination)
	if w.bucket {
		target = bucket{target, k}
	}
	r := &run{cluster: c, began: time.Now(), keepFor: opt.KeepFor, stopped: c.lost, gaps: c.gaps}
	var report chains.Report
	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		report, err = chains.Run(w.Context(), target, opt)
	}()
	<-done
	r.ended = time.Now()
	dateFiles(w, w.destination)
	w.changed = true
	w.note("  server=%d bucket=%t keep-for=%v newest=%t error=%v", s.ID, w.bucket, opt.KeepFor, opt.Newest, err)
	w.noteReport(report)

	switch {
	case k.dead:
		w.note("  killed at %s %d", k.call, k.made)
		w.counts[killedAt+k.call]++
	case err == nil:
		r.chain = w.lastChainOf(report)
	case c.lost && w.successorOf(c) != nil:
		return // the job of a stopped server must fail once another has continued its series
	case w.second != nil && !opt.Unattended && errors.Is(err, backup.ErrOtherHistory):
		return // a plain run begins no second series
	default:
		w.Fatalf("the backup of %s failed: %v", c.name, err)
	}
	w.addRun(r)
}

func (w *world) optionsFor(s *servertest.Server) chains.Options {
	var opt chains.Options
	files, err := past.Open(s.DataDir)
	w.must(err)
	w.must(opt.From(w.Context(), files))
	opt.Fast, opt.Newest = true, w.oneIn(8)
	opt.Memory.Available = plenty
	opt.Srvr = func() (words.Srvr, error) {
		client := words.Client{Timeout: servertest.Patience, Dial: testnet.NetDial(w.T)}
		return client.Srvr(w.Context(), s.Addr())
	}
	if w.rand.Float64() >= w.plainShare {
		opt.Unattended, opt.KeepFor = true, pick(w, []time.Duration{shortKeep, shortKeep, longKeep})
	}
	return opt
}

func (w *world) noteReport(report chains.Report) {
	for _, text := range report.Warnings {
		w.note("  warning: %s", text)
	}
	for _, added := range report.Added {
		w.note("  full=%t first=%s last=%s chain=%s", added.Full, added.First, added.Last, added.Chain)
	}
	for _, chain := range report.Removed {
		w.note("  removed=%s", chain)
	}
}

// lastChainOf returns the name of the chain that a successful run prints last.
func (w *world) lastChainOf(report chains.Report) (name string) {
	if len(report.Added) == 0 {
		w.Fatal("the backup succeeded, but reports no chain")
	}
	for _, added := range report.Added {
		switch {
		case !added.Full:
			w.counts[increment]++
		case len(w.runs) > 0:
			w.counts[laterChain]++
		}
		name = filepath.Base(added.Chain)
		if added.Chain == w.destination {
			name = "000000"
		}
	}
	w.counts[expiry] += len(report.Removed)
	return name
}

// The calls that change a destination. A directory's markers and removals bypass vfs.FS, so runs die at those
// only in a bucket.
var (
	directoryCalls = []string{"create", "write", "rename"}
	bucketCalls    = []string{"put", "delete"}
)

// A killer ends the goroutine of a run. The zero value never does.
type killer struct {
	call  string // the kind of call at which the run dies
	after int    // how many of that kind succeed
	made  int
	dead  bool
}

// before does not return if the run dies here. The deferred calls of a dead run die too, so they clean nothing up.
func (k *killer) before(call string) {
	if call == k.call && !k.dead {
		k.made++
		k.dead = k.made > k.after
	}
	if k.dead {
		runtime.Goexit()
	}
}

type mortalFS struct {
	vfs.FS
	killer *killer
}

func (m mortalFS) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	if flag&os.O_CREATE == 0 {
		return m.FS.OpenFile(name, flag, perm)
	}
	m.killer.before("create")
	f, err := m.FS.OpenFile(name, flag, perm)
	if err != nil {
		return nil, err
	}
	return mortalFile{f, m.killer}, nil
}

func (m mortalFS) Rename(from, to string) error {
	m.killer.before("rename")
	return m.FS.Rename(from, to)
}

func (m mortalFS) Remove(name string) error {
	m.killer.before("remove")
	return m.FS.Remove(name)
}

type mortalFile struct {
	vfs.File
	killer *killer
}

// Write dies halfway.
func (m mortalFile) Write(b []byte) (int, error) {
	half, err := m.File.Write(b[:len(b)/2])
	if err != nil {
		return half, err
	}
	m.killer.before("write")
	rest, err := m.File.Write(b[half:])
	return half + rest, err
}

// A bucket hides that a store is a directory, so runs write objects as they do to S3.
// Restores read it as a downloaded copy of a bucket.
type bucket struct {
	store.Store
	killer *killer
}

func (b bucket) Put(ctx context.Context, name string, data []byte, replaces string) (string, error) {
	b.killer.before("put")
	return b.Store.Put(ctx, name, data, replaces)
}

func (b bucket) Delete(ctx context.Context, name string) error {
	b.killer.before("delete")
	return b.Store.Delete(ctx, name)
}
