// SPDX-License-Identifier: Apache-2.0

package replica

import (
	"errors"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/data/treefile"
	"paddock/proto"
)

// KeeperOptions of a Keeper.
type KeeperOptions struct {
	Logger *slog.Logger
	// SnapExact also takes a snapshot whenever Apache's server would, however large the tree is.
	SnapExact bool
	// QuickReplay is the steps and bytes that a start replays in a moment. Unless SnapExact or the
	// number of log files demands it, no snapshot is written to save less.
	QuickReplay   storage.Backlog
	PurgeInterval time.Duration // 0 is never
	// PurgeAtSnapshots also purges after each snapshot, so that history stays within its room.
	PurgeAtSnapshots bool
	Proof            storage.Proof // of commits, in an ensemble
}

// Keeper writes snapshots beside the log and removes old files. Use NewKeeper.
type Keeper struct {
	opt   KeeperOptions
	store *storage.Store
	tree  *tree.Tree

	stagger float64      // see drawStagger; the log's goroutine owns it
	logRoom atomic.Int64 // see measureRoom

	due  chan struct{} // capacity 1: a snapshot is due
	owed atomic.Int32  // snapshots that Logged has asked for and that are not finished
	stop chan struct{}
	wg   sync.WaitGroup

	snapshotEnded atomic.Bool // since the last call of awaitOwed

	// busy is held while a snapshot is written or old files are removed, and by
	// Hold.
	busy sync.Mutex
	// foreign is set while the tree, or a part of it, came from another server and does not match
	// the log. Automatic snapshots then stop until Snapshot is called. busy guards it, and lost.
	foreign bool
	lost    *loss
	served  atomic.Int64 // see Served
	// written is the zxid of the last snapshot, which the log lacks if a leader sent it. busy guards it.
	written proto.Zxid
	// hurry counts the goroutines that wait for the current snapshot, which then stops
	// yielding to the log.
	hurry atomic.Int32
	// reading is shared while the tree is sent to learners, and exclusive while it is
	// replaced.
	reading sync.RWMutex
}

// NewKeeper begins to keep the snapshots of t in store, until Close.
func NewKeeper(store *storage.Store, t *tree.Tree, opt KeeperOptions) *Keeper {
	k := &Keeper{opt: opt, store: store, tree: t, stagger: drawStagger(), due: make(chan struct{}, 1), stop: make(chan struct{})}
	store.Log().OnFull(k.awaitOwed)
	k.expire()
	k.wg.Add(2)
	go k.snapshots()
	go k.purges()
	return k
}

// awaitOwed waits for a snapshot that is due or in progress. The log's goroutine calls it when the disk is
// full. Every end of a snapshot frees space: a finished snapshot makes older files obsolete, and a failed
// snapshot is removed. So awaitOwed reports whether any snapshot has ended since its last call. Otherwise
// the log would give up if the snapshot ended between the failed write and this call.
func (k *Keeper) awaitOwed() bool {
	k.hurry.Add(1)
	defer k.hurry.Add(-1)
	for k.owed.Load() > 0 {
		select {
		case <-k.stop:
			return false
		case <-time.After(time.Millisecond):
		}
	}
	return k.snapshotEnded.Swap(false)
}

// Snapshot writes a snapshot of the current tree and logs that.
func (k *Keeper) Snapshot() error { return k.snapshot(nil) }

func (k *Keeper) snapshot(covered func(proto.Zxid) error) error {
	defer k.Hold()()
	_, _, err := k.take(k.tree.Snapshot, covered)
	return err
}

// take writes the snapshot that open begins, and logs that. The caller has called Hold.
func (k *Keeper) take(open func() *tree.Snapshot, covered func(proto.Zxid) error) (string, proto.Zxid, error) {
	if k.foreign && covered != nil {
		return "", 0, errForeign
	}
	start := time.Now()
	_, last, _ := k.store.LastSnapshot()
	old, _ := os.Stat(last)
	path, zxid, err := treefile.Write(k.store, open, k.giveWay, covered)
	if err != nil {
		return "", 0, err
	}
	// The tree is the same as before. If no log has its zxid, as after a restore, only the file's time dates it.
	if path == last && old != nil && !k.foreign {
		os.Chtimes(path, old.ModTime(), old.ModTime())
	}
	k.foreign, k.written = false, zxid
	k.store.Meters().Snapshot.Took(time.Since(start))
	k.opt.Logger.Info("snapshot written", "file", path, "zxid", zxid, "took", time.Since(start).Round(time.Millisecond))
	return path, zxid, nil
}

// Hold stops snapshots and purging until release is called.
func (k *Keeper) Hold() (release func()) {
	k.hurry.Add(1)
	k.busy.Lock()
	k.hurry.Add(-1)
	return k.busy.Unlock
}

// LockForReplace is like Hold, and also keeps the tree from being sent to learners.
func (k *Keeper) LockForReplace() (release func()) {
	free := k.Hold()
	k.reading.Lock()
	return func() {
		k.reading.Unlock()
		free()
	}
}

// Read keeps the tree from being replaced until release is called.
func (k *Keeper) Read() (release func()) {
	k.reading.RLock()
	return k.reading.RUnlock
}

// giveWay pauses a snapshot for up to d, to leave the disk to the log.
func (k *Keeper) giveWay(d time.Duration) { time.Sleep(k.patience(d)) }

// patience bounds a pause, so that a snapshot ends on a slow disk too. There is no pause while
// a goroutine waits for the snapshot.
func (k *Keeper) patience(d time.Duration) time.Duration {
	if k.hurry.Load() > 0 {
		return 0
	}
	return min(d, 20*time.Millisecond)
}

// Close stops the keeper after the snapshot in progress.
func (k *Keeper) Close() {
	k.hurry.Add(1)
	close(k.stop)
	k.wg.Wait()
}

func (k *Keeper) snapshots() {
	defer k.wg.Done()
	for {
		select {
		case <-k.stop:
			return
		case <-k.due:
		}
		err := k.snapshot(k.covered)
		switch {
		case errors.Is(err, errAhead), errors.Is(err, errForeign):
			k.opt.Logger.Info("snapshot given up, the log is kept", "why", err)
		case err != nil:
			// Nothing is lost, and the next snapshot may succeed.
			k.opt.Logger.Error("snapshot failed, the log is kept", "err", err)
		}
		k.snapshotEnded.Store(true)
		k.owed.Add(-1)
		if k.opt.PurgeAtSnapshots && k.opt.PurgeInterval > 0 {
			k.purge()
		}
		k.measureRoom()
	}
}

var (
	errAhead   = errors.New("the disk does not have all of it in the log yet")
	errForeign = errors.New("the tree is the leader's, and the log is not")
)

// covered waits until the log is durable up to z, unless a goroutine waits for the keeper. In
// an ensemble the tree may be ahead of this server's log. A snapshot must not be, or the log
// could not continue it.
func (k *Keeper) covered(z proto.Zxid) error {
	for k.store.Log().Durable() < z {
		if k.hurry.Load() > 0 {
			return errAhead
		}
		time.Sleep(time.Millisecond)
	}
	return nil
}

func (k *Keeper) purges() {
	defer k.wg.Done()
	var due <-chan time.Time
	if k.opt.PurgeInterval > 0 {
		tick := time.NewTicker(k.opt.PurgeInterval)
		defer tick.Stop()
		due = tick.C
		k.purge()
	}
	expiry := time.NewTicker(storage.KeepFor / 100)
	defer expiry.Stop()
	for {
		select {
		case <-k.stop:
			return
		case <-due:
			k.purge()
		case <-expiry.C:
			k.expire()
		}
	}
}

func (k *Keeper) expire() {
	defer k.measureRoom()
	if err := k.store.ExpireKept(time.Now()); err != nil {
		k.opt.Logger.Error("replaced data could not be removed", "err", err)
	}
	if k.busy.TryLock() { // otherwise, and on a failure, the last result stays
		defer k.busy.Unlock()
		k.store.NoteReach(time.Now())
	}
}

func (k *Keeper) purge() {
	defer k.Hold()()
	removed, err := k.store.Trim(time.Now())
	if err != nil {
		k.opt.Logger.Error("old snapshots and logs could not be removed", "err", err)
	} else if len(removed) > 0 {
		k.opt.Logger.Info("old snapshots and logs removed", "files", len(removed))
	}
}
