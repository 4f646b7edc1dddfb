// SPDX-License-Identifier: Apache-2.0

package replica

import (
	"cmp"
	"errors"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/data/treefile"
	"paddock/internal/sys/userdir"
	"paddock/proto"
)

// SnapshotterOptions of a Snapshotter.
type SnapshotterOptions struct {
	Logger *slog.Logger
	// SnapExact also takes a snapshot whenever Apache's server would, however large the tree is.
	SnapExact bool
	// QuickReplay is the steps and bytes that a start replays in a moment. Unless SnapExact or the
	// last snapshot's age demands it, no snapshot is written to save less.
	QuickReplay   storage.Backlog
	PurgeInterval time.Duration // 0 is never
	// PurgeAtSnapshots also purges after each snapshot, so that history stays within its room.
	PurgeAtSnapshots bool
	Proof            storage.Proof // of commits, in an ensemble
	CheckInterval    time.Duration // between checks of the files; 0 is defaultCheckInterval
	MaxLogDelay      time.Duration // of each batch, while a snapshot must make room; see awaitRunningSnapshot
}

// Snapshotter writes snapshots beside the log and removes old files. Use NewSnapshotter.
type Snapshotter struct {
	opt   SnapshotterOptions
	store *storage.Store
	tree  *tree.Tree

	stagger  float64      // see drawStagger; the log's goroutine owns it
	warnedAt int64        // rolledAt at the last call of warnOfThrottling; the log's goroutine owns it
	rolledAt atomic.Int64 // the last zxid of the most recently rolled log
	// rolledBytes is the size of the logs that were rolled since the running snapshot began. A low snapCount
	// can roll several before one of them reaches the allowance.
	rolledBytes atomic.Int64

	lastAttempt atomic.Pointer[time.Time]         // to write a snapshot; see isOld
	allowance   atomic.Pointer[storage.Allowance] // see measureDisks

	due  chan struct{} // capacity 1: a snapshot is due
	owed atomic.Int32  // snapshots that are due and not finished
	stop chan struct{}
	wg   sync.WaitGroup

	loaded   proto.Zxid     // of the tree that the server has read from its files
	serving  sync.Once      // see Serving
	starting sync.WaitGroup // see AwaitStart
	// keptOldDate says that the start has neither written a snapshot nor given the newest one a new time. If that
	// file is old, a cleanup job may delete it, so the first write makes a snapshot due.
	keptOldDate atomic.Bool

	repairOpt    atomic.Pointer[RepairOptions] // nil until EnableRepair
	repairStatus atomic.Pointer[storage.RepairStatus]
	repairs      repairState

	snapshotEnded atomic.Bool // since the last call of awaitOwed
	needsLog      atomic.Bool // a snapshot waits in covered

	// busy is a lock, held while a snapshot is written or old files are removed, and by Hold. Its holder
	// may sleep, and virtual time would not pass while another goroutine waits for a sync.Mutex.
	busy chan struct{}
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

// NewSnapshotter begins to keep the snapshots of t in store, until Close.
func NewSnapshotter(store *storage.Store, t *tree.Tree, opt SnapshotterOptions) *Snapshotter {
	opt.CheckInterval = cmp.Or(opt.CheckInterval, defaultCheckInterval)
	s := &Snapshotter{opt: opt, store: store, tree: t, stagger: drawStagger(), due: make(chan struct{}, 1), stop: make(chan struct{})}
	s.busy = make(chan struct{}, 1)
	s.loaded = s.applied()
	store.Log().OnFull(s.awaitOwed)
	s.loadAge()
	s.expire()
	s.measureDisks()
	s.wg.Add(2)
	go s.snapshots()
	go s.purges()
	return s
}

// awaitOwed waits for a snapshot that is due or in progress. The log's goroutine calls it when the disk is
// full. Every end of a snapshot frees space: a finished snapshot makes older files obsolete, and a failed
// snapshot is removed. So awaitOwed reports whether any snapshot has ended since its last call. Otherwise
// the log would give up if the snapshot ended between the failed write and this call.
func (s *Snapshotter) awaitOwed() bool {
	s.hurry.Add(1)
	defer s.hurry.Add(-1)
	for s.owed.Load() > 0 {
		select {
		case <-s.stop:
			return false
		case <-time.After(time.Millisecond):
		}
	}
	return s.snapshotEnded.Swap(false)
}

// Snapshot writes a snapshot of the current tree and logs that.
func (s *Snapshotter) Snapshot() error { return s.snapshot(nil) }

func (s *Snapshotter) snapshot(covered func(proto.Zxid) error) error {
	defer s.Hold()()
	_, _, err := s.take(s.tree.Snapshot, covered)
	return err
}

// take writes the snapshot that open begins, and logs that. The caller has called Hold.
func (s *Snapshotter) take(open func() *tree.Snapshot, covered func(proto.Zxid) error) (string, proto.Zxid, error) {
	if s.foreign && covered != nil {
		return "", 0, errForeign
	}
	s.resetAge()
	start := time.Now()
	_, last, _ := s.store.LastSnapshot()
	old, _ := os.Stat(last)
	path, zxid, err := treefile.Write(s.store, open, s.giveWay, covered)
	if err != nil {
		return "", 0, err
	}
	// The tree is the same as before. If no log has its zxid, as after a restore, only the file's time dates it.
	if path == last && old != nil && !s.foreign {
		userdir.SetTime(path, old.ModTime())
	}
	s.foreign, s.written = false, zxid
	s.store.Meters().Snapshot.Took(time.Since(start))
	s.opt.Logger.Info("snapshot written", "file", path, "zxid", zxid, "took", time.Since(start).Round(time.Millisecond))
	return path, zxid, nil
}

// Hold stops snapshots and purging until release is called.
func (s *Snapshotter) Hold() (release func()) {
	s.hurry.Add(1)
	s.busy <- struct{}{}
	s.hurry.Add(-1)
	return s.release
}

// tryHold is like Hold, but does not wait. If it reports true, the caller must call release.
func (s *Snapshotter) tryHold() bool {
	select {
	case s.busy <- struct{}{}:
		return true
	default:
		return false
	}
}

func (s *Snapshotter) release() { <-s.busy }

// LockForReplace is like Hold, and also keeps the tree from being sent to learners.
func (s *Snapshotter) LockForReplace() (release func()) {
	free := s.Hold()
	s.reading.Lock()
	return func() {
		s.reading.Unlock()
		free()
	}
}

// Read keeps the tree from being replaced until release is called.
func (s *Snapshotter) Read() (release func()) {
	s.reading.RLock()
	return s.reading.RUnlock
}

// giveWay pauses a snapshot for up to d, to leave the disk to the log.
func (s *Snapshotter) giveWay(d time.Duration) { time.Sleep(s.patience(d)) }

// patience bounds a pause, so that a snapshot ends on a slow disk too. There is no pause while
// a goroutine waits for the snapshot.
func (s *Snapshotter) patience(d time.Duration) time.Duration {
	if s.hurry.Load() > 0 {
		return 0
	}
	return min(d, 20*time.Millisecond)
}

// Close stops the snapshotter after the snapshot in progress, and checks the files once more. Close the log first.
func (s *Snapshotter) Close() {
	s.hurry.Add(1)
	close(s.stop)
	s.AwaitStart()
	s.wg.Wait()
	s.checkFiles(true)
}

func (s *Snapshotter) snapshots() {
	defer s.wg.Done()
	check := time.NewTimer(s.opt.CheckInterval)
	defer check.Stop()
	for {
		select {
		case <-s.stop:
			return
		case <-check.C:
			check.Reset(s.checkFiles(false))
			s.measureDisks() // other programs use them too
			continue
		case <-s.due:
		}
		s.rolledBytes.Store(0)
		s.awaitApplied(proto.Zxid(s.rolledAt.Load()))
		s.endOwed(s.snapshot(s.covered))
		if s.opt.PurgeAtSnapshots && s.opt.PurgeInterval > 0 {
			s.purge()
		}
		s.measureDisks()
	}
}

// endOwed ends a snapshot that owed counts, and logs its error.
func (s *Snapshotter) endOwed(err error) {
	switch {
	case errors.Is(err, errAhead), errors.Is(err, errForeign), errors.Is(err, tree.ErrReplaced),
		errors.Is(err, errInDoubt), errors.Is(err, errUnknownLogs):
		s.opt.Logger.Info("snapshot abandoned; the transaction log is kept", "why", err)
	case err != nil:
		// Nothing is lost, and the next snapshot may succeed.
		s.opt.Logger.Error("snapshot failed, the log is kept", "err", err)
	}
	s.snapshotEnded.Store(true)
	s.owed.Add(-1)
}

var (
	errAhead   = errors.New("it includes transactions that are not yet synced to the log")
	errForeign = errors.New("a snapshot sync from the leader is in progress")
)

// covered waits until the log is durable up to z, unless a goroutine waits for the snapshotter. In
// an ensemble the tree may be ahead of this server's log. A snapshot must not be, or the log
// could not continue it.
func (s *Snapshotter) covered(z proto.Zxid) error {
	defer s.needsLog.Store(false)
	for s.store.Log().Durable() < z {
		if s.hurry.Load() > 0 {
			return errAhead
		}
		s.needsLog.Store(true)
		time.Sleep(time.Millisecond)
	}
	return nil
}

func (s *Snapshotter) purges() {
	defer s.wg.Done()
	var due <-chan time.Time
	if s.opt.PurgeInterval > 0 {
		tick := time.NewTicker(s.opt.PurgeInterval)
		defer tick.Stop()
		due = tick.C
		s.purge()
	}
	expiry := time.NewTicker(storage.KeepFor / 100)
	defer expiry.Stop()
	for {
		select {
		case <-s.stop:
			return
		case <-due:
			s.purge()
		case <-expiry.C:
			s.expire()
		}
	}
}

func (s *Snapshotter) expire() {
	if err := s.store.ExpireKept(time.Now()); err != nil {
		s.opt.Logger.Error("failed to delete expired copies of data that a restore or resync replaced", "err", err)
	}
	if s.tryHold() { // otherwise, and on a failure, the last result stays
		defer s.release()
		s.store.NoteReach(time.Now())
	}
}

func (s *Snapshotter) purge() {
	defer s.Hold()()
	removed, err := s.store.Trim(time.Now())
	if err != nil {
		s.opt.Logger.Error("old snapshots and logs could not be removed", "err", err)
	} else if len(removed) > 0 {
		s.opt.Logger.Info("old snapshots and logs removed", "files", len(removed))
	}
}
