// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// Log appends transactions. One goroutine uses it.
//
// The first Append after a start or a Roll creates a file, named by the batch's first
// zxid. An old file is never appended to. A batch after a leader's snapshot starts a new
// file too, so transactions are missing only between files.
//
// A write that finds the disk full is retried if space can be freed (room.go). After any
// other failed write, and after every failed sync, the contents of the disk are unknown.
// The Log is then dead: every later call returns that first error.
type Log struct {
	store   *Store
	resumed bool       // a recovery has set last
	last    proto.Zxid // of the last entry appended or recovered
	err     error      // the first failure; final

	file       *logFile  // nil before the first Append and after a Roll
	dirtySince time.Time // of the first write since the last sync; zero if there is none
	unlisted   bool      // the file's name is not yet durable

	former []*logFile // also get each batch; see former.go

	backlog               Backlog // since the last snapshot
	limitTxns, limitBytes int64   // when to take one; 0 = never
	syncs                 SyncStats

	opened    time.Time
	busySince atomic.Int64 // ns from opened to the Append or Sync in progress; 0 if there is none

	closed  atomic.Bool    // snapshots need not leave space for the log
	closing sync.WaitGroup // rolled files that are being closed

	retry spaceRetry  // for writes that find the disk full
	full  func() bool // see OnFull; may be nil

	mu            sync.Mutex
	flushed       flushed    // for readers in other goroutines
	appending     proto.Zxid // the last zxid passed to Append
	rollRequested bool       // see Store.AbandonLog
}

// flushed describes the durable end of the log.
type flushed struct {
	last proto.Zxid
	path string   // of the newest file; "" if none was created since the start or the last Truncate
	end  int64    // of its durable entries
	file *logFile // the one at path
}

// SyncStats counts syncs of the log. It may be read by any goroutine.
type SyncStats struct {
	Count, Slow atomic.Int64 // slow: longer than FsyncWarning
}

func newLog(s *Store) *Log {
	l := &Log{store: s, retry: s.newSpaceRetry(), opened: time.Now()}
	l.drawLimits()
	return l
}

// Log returns the store's log.
func (s *Store) Log() *Log { return s.txns }

// Stats returns the counters of syncs.
func (l *Log) Stats() *SyncStats { return &l.syncs }

// LastZxid returns the zxid of the last entry appended, or recovered before.
func (l *Log) LastZxid() proto.Zxid { return l.last }

// Blocked returns how long the Append or Sync in progress has taken, or 0. Any goroutine may
// call it.
func (l *Log) Blocked() time.Duration {
	if since := l.busySince.Load(); since != 0 {
		return time.Since(l.opened) - time.Duration(since)
	}
	return 0
}

func (l *Log) beginIO() { l.busySince.Store(max(1, int64(time.Since(l.opened)))) }

// OnFull sets a function that the Log's goroutine calls when the disk is full and no file
// can be removed. It may wait for space, and reports whether to retry.
func (l *Log) OnFull(more func() bool) { l.full = more }

// makeRoom reports whether to retry a write that failed with err.
func (l *Log) makeRoom(err error) bool {
	return l.retry.shouldRetry(err) || vfs.NoRoom(err) && l.full != nil && l.full()
}

// AppendSync appends b and makes it durable.
func (l *Log) AppendSync(b *Batch) error {
	if err := l.Append(b); err != nil {
		return err
	}
	return l.Sync()
}

// Append writes b at the end of the log. It is durable only after Sync. Zxids must rise.
func (l *Log) Append(b *Batch) error {
	if l.err != nil || b.Count == 0 {
		return l.err
	}
	if b.First <= l.last {
		return l.fail(fmt.Errorf("storage: transaction %s is out of order: the log already ends at %s",
			b.First, l.last))
	}
	l.beginIO()
	defer l.busySince.Store(0)
	abandoned := l.beginAppend(b.Last)
	if l.file != nil && !l.isContinuedBy(b.First) {
		l.rollFile()
	} else if abandoned {
		l.retireFile()
	}
	if err := l.ensureFile(b.First); err != nil {
		return err
	}
	if l.dirtySince.IsZero() {
		l.dirtySince = time.Now()
	}

	f := l.file
	end := f.end + int64(len(b.Buf))
	for at := f.end; at < end; {
		piece := nextPiece(b.Buf[at-f.end:], at)
		f.pad.reserve(end)
		if n, err := f.WriteAt(piece, at); err != nil || n < len(piece) {
			if err := l.prepareRetry(cmp.Or(err, io.ErrShortWrite)); err != nil {
				return l.fail(err)
			}
			at = f.end
			continue
		}
		at += int64(len(piece))
		if at < end && l.store.opt.ForceSync {
			if err := f.Datasync(); err != nil {
				return l.fail(l.explain("sync", err))
			}
		}
	}
	l.appendToFormer(b.Buf)
	l.store.index.note(f.path, position{b.First, f.end})
	f.end, l.last = end, b.Last
	l.backlog.add(b.backlog)
	return nil
}

// nextPiece returns how much of the entries to write at an offset before a sync. A large batch is flushed in pieces,
// so that a power failure damages no more than recovery accepts as a torn tail. Pieces end at page boundaries and
// share no sector.
func nextPiece(entries []byte, at int64) []byte {
	end := (at + flushBytes) / pageSize * pageSize
	return entries[:min(end-at, int64(len(entries)))]
}

// beginAppend reports whether the batch that ends at last must start a new file. Each batch either does
// that, or is included in the zxid that Store.AbandonLog returns.
func (l *Log) beginAppend(last proto.Zxid) (roll bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	roll = l.rollRequested
	l.appending, l.rollRequested = last, false
	return roll
}

// lastAppended returns the last zxid passed to Append. Any goroutine may call it.
func (l *Log) lastAppended() proto.Zxid {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.appending
}

// Sync makes all appended entries durable, unless ForceSync is off.
func (l *Log) Sync() error {
	if l.err != nil || l.dirtySince.IsZero() {
		return l.err
	}
	l.beginIO()
	defer l.busySince.Store(0)
	f, s := l.file, l.store
	if s.opt.ForceSync {
		err := f.Datasync()
		if err == nil {
			err = f.pad.failure()
		}
		if err == nil && l.unlisted {
			err = s.fs.SyncDir(s.logDir)
		}
		if err != nil {
			return l.fail(l.explain("sync", err))
		}
		l.countSync(time.Since(l.dirtySince))
	}
	l.dirtySince, l.unlisted = time.Time{}, false
	l.publish(flushed{l.last, f.path, f.end, f})
	if limit := s.opt.TxnLogSizeLimit; limit > 0 && f.end > limit {
		l.rollFile()
	}
	return nil
}

// prepareRetry returns nil if a batch whose write failed with cause may be written
// again. It has then freed space and durably truncated the file to its last entry, so a
// crash during the retry leaves nothing of the first attempt.
func (l *Log) prepareRetry(cause error) error {
	if !l.makeRoom(cause) {
		return l.retry.explain(l.explain("write", cause))
	}
	f := l.file
	f.pad.stop()
	err := f.pad.failure()
	if err == nil {
		err = f.Truncate(f.end)
	}
	if err == nil && l.store.opt.ForceSync {
		err = f.Sync()
	}
	if err != nil {
		return l.explain("sync", err)
	}
	f.pad = startPadder(l.store, f.path, f.end)
	return nil
}

func (l *Log) publish(f flushed) {
	l.mu.Lock()
	l.flushed = f
	l.mu.Unlock()
}

// Durable returns the zxid of the last synced entry. Any goroutine may call it.
func (l *Log) Durable() proto.Zxid { return l.durable().last }

func (l *Log) durable() flushed {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.flushed
}

func (l *Log) countSync(d time.Duration) {
	l.syncs.Count.Add(1)
	l.store.Meters().Fsync.Took(d)
	if limit := l.store.opt.FsyncWarning; limit > 0 && d > limit {
		l.syncs.Slow.Add(1)
		l.store.log.Warn("syncing the transaction log is slow; clients wait for it",
			"took", d, "file", l.file.path, "bytes", l.file.end)
	}
}

// WantsSnapshot reports whether enough was logged since the last Roll. The caller then
// calls Roll and starts a snapshot. Each limit is random, between half and all of
// SnapCount or SnapSizeLimit, so that an ensemble's servers do not write snapshots at the
// same time.
func (l *Log) WantsSnapshot() bool { return l.exceeds(l.backlog.Txns) }

// Long is like WantsSnapshot, but counts steps in place of transactions.
func (l *Log) Long() bool { return l.exceeds(l.backlog.Steps) }

func (l *Log) exceeds(count int64) bool {
	return l.limitTxns > 0 && count > l.limitTxns || l.limitBytes > 0 && l.backlog.Bytes > l.limitBytes
}

// SinceSnapshot returns what was logged since the last Roll, including what recovery found
// after the last snapshot.
func (l *Log) SinceSnapshot() Backlog { return l.backlog }

func (l *Log) drawLimits() {
	l.backlog = Backlog{}
	draw := func(limit int64) int64 {
		if limit <= 0 {
			return 0
		}
		half := max(limit, 2) / 2
		return half + rand.Int64N(half)
	}
	l.limitTxns = draw(int64(l.store.opt.SnapCount))
	l.limitBytes = draw(l.store.opt.SnapSizeLimit)
}

var errLogClosed = errors.New("storage: the log is closed")

// fail records err as the Log's final error, unless it has one already.
func (l *Log) fail(err error) error {
	l.err = cmp.Or(l.err, err)
	return l.err
}

func (l *Log) explain(op string, err error) error {
	return l.explainAt(op, l.file.path, l.file.end, err)
}

func (l *Log) explainAt(op, path string, end int64, err error) error {
	return fmt.Errorf("storage: %s of the transaction log %s at offset %d failed, no more writes are accepted: %w",
		op, path, end, withFree(l.store.fs, l.store.logDir, err))
}

// withFree adds the free space, if known, to a disk-full error.
func withFree(fsys vfs.FS, dir string, err error) error {
	if !vfs.NoRoom(err) {
		return err
	}
	free, e := fsys.Free(dir)
	if e != nil || errors.Is(err, syscall.EDQUOT) { // a quota does not show in the free space
		return fmt.Errorf("%w (free up disk space in %s and restart the server)", err, dir)
	}
	return fmt.Errorf("%w (%d KiB are free for this server in %s; free up disk space and restart the server)", err, free>>10, dir)
}
