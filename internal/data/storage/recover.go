// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"paddock/internal/data/datadir"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// Recover loads the newest readable snapshot and replays the log after it. On an error
// nothing on disk has changed. Call it before using the Log. The Log's goroutine may call
// it again while no snapshot or purge runs; the Log then continues in a new file. After
// the Log has failed, Recover returns that error.
func (s *Store) Recover(sink Sink) (Recovered, error) {
	begin := time.Now()
	if err := s.txns.closeFiles(); err != nil {
		return Recovered{}, err
	}
	r := recovery{store: s, sink: sink, until: Latest}
	err := r.run()
	r.out.Took = time.Since(begin)
	if err != nil {
		return r.out, err
	}
	s.Meters().Recovery.Took(r.out.Took)
	return r.out, s.txns.resume(r.out.LastZxid, r.check.backlog)
}

// recovery is one run of Recover.
type recovery struct {
	store *Store
	sink  Sink
	until proto.Zxid // later snapshots are ignored
	plan  Plan
	out   Recovered

	incomplete string // the path of a snapshot to ignore and remove; see hidesLogs

	check  *replayCheck
	torn   *tornLog
	padded []tornLog // intact logs that end in padding
	tail   *tail
	txn    proto.Txn
}

// tornLog is a file to truncate, unless a later one has entries.
type tornLog struct {
	path string
	end  LogEnd
}

func (r *recovery) run() error {
	r.store.removeTemporaries()
	if err := r.makePlan(); err != nil {
		return err
	}
	if r.plan.Empty {
		return r.startEmpty()
	}
	began := time.Now()
	if err := r.load(); err != nil {
		return err
	}
	loaded := time.Now()
	if err := r.replay(r.store.readLog); err != nil {
		return err
	}
	m := r.store.Meters()
	m.Load.Took(loaded.Sub(began))
	m.Replay.Took(time.Since(loaded))
	m.Replayed.Add(r.out.Txns)
	r.keepTail()
	r.store.skipped = r.out.Skipped
	if err := r.tidy(); err != nil {
		return err
	}
	return r.syncRecovered()
}

func (r *recovery) makePlan() error {
	s := r.store
	// Snapshots come first: beside a running server, the logs then reach as far as they do.
	snapshots, foreignSnapshots, err := s.snapshots()
	if err != nil {
		return err
	}
	snapshots = slices.DeleteFunc(snapshots, func(f File) bool { return f.Zxid > r.until })
	logs, foreignLogs, err := s.logs()
	if err != nil {
		return err
	}
	if s.hidesLogs(snapshots, logs) {
		r.incomplete = snapshots[len(snapshots)-1].Path
		snapshots = snapshots[:len(snapshots)-1]
	}
	r.out.Logs = logs
	r.out.Ignored = append(foreignLogs, foreignSnapshots...)
	for _, path := range r.out.Ignored {
		s.log.Warn("not a log or snapshot of this server: ignored", "file", path)
	}
	if !slices.ContainsFunc(snapshots, isUsable) {
		s.markUsableLogs(logs)
	}
	may := s.opt.AutocreateDB
	if !may {
		if may, err = vfs.Exists(s.fs, s.initializePath()); err != nil {
			return fmt.Errorf("storage: %w", err)
		}
	}
	r.plan, err = PlanRecovery(Directory{Logs: logs, Snapshots: snapshots, TrustEmpty: s.opt.TrustEmpty, MayCreate: may})
	r.check = newReplayCheck(s, r.plan.Logs, snapshots)
	if _, ok := r.sink.(Retainer); ok {
		r.check.decode = proto.AliasTxn
	}
	r.tail = s.newTail(zxidsOf(s.sinceRepair(snapshots)))
	for _, f := range r.plan.Skip {
		r.skip(f, errIncomplete)
	}
	return err
}

func (s *Store) initializePath() string { return datadir.InitializePath(filepath.Dir(s.logDir)) }

// MarkNew lets the next Recover accept an empty directory even if AutocreateDB is off.
func (s *Store) MarkNew() error { return vfs.WriteFileAtomic(s.fs, s.initializePath(), nil) }

// markUsableLogs marks the logs that hold a transaction. A log whose first entry is
// unreadable counts as holding one.
func (s *Store) markUsableLogs(logs []File) {
	stop := errors.New("one is enough")
	for i := range logs {
		end, err := ReadLog(s.fs, logs[i].Path, s.opt.MaxBuffer, func(Entry) error { return stop })
		logs[i].Usable = err != nil || end.Torn != "" && !end.shortHeader
	}
}

func (r *recovery) startEmpty() error {
	r.out.Empty, r.out.NeedsSnapshot = true, true
	if !r.plan.Trusted {
		r.out.Untrusted, r.out.LastZxid = true, -1
	}
	if err := r.store.fs.Remove(r.store.initializePath()); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("storage: %w", err)
	}
	if err := datadir.RemoveStarted(r.store.fs, r.store.snapDir); err != nil {
		return fmt.Errorf("storage: %w", err)
	}
	return r.tidy()
}

func (r *recovery) skip(f File, err error) {
	r.check.skip(f, err)
	r.out.Skipped = r.check.skipped
	r.store.log.Warn("a snapshot can't be read: trying an older one and more of the log", "file", f.Path, "error", err)
}

// expectLog is how many bytes of log are assumed to create znodes, unless the snapshot is
// larger. The rest probably rewrites the same znodes.
const expectLog = 64 << 20

// load reads the newest snapshot that can be read.
func (r *recovery) load() error {
	if r.plan.Nothing {
		r.out.NeedsSnapshot = true
		return nil
	}
	for _, f := range r.plan.Load {
		if e, ok := r.sink.(Expecter); ok {
			e.Expect(f.Size + min(sizeOf(r.plan.From(f.Zxid)), max(f.Size, expectLog)))
		}
		info, err := ReadSnapshot(r.store.countedFS(), f.Path, r.store.opt.MaxBuffer, r.sink)
		if err == nil {
			err = r.sink.LoadDone(f.Zxid, info.Digest)
		}
		if long := new(TooLongError); errors.As(err, &long) { // an older snapshot or the log would have the same record
			return fmt.Errorf("storage: %w", r.longest(long, r.plan.From(f.Zxid)))
		}
		if err != nil {
			r.sink.Reset()
			r.skip(f, err)
			continue
		}
		r.out.Snapshot, r.out.SnapshotZxid = f.Path, f.Zxid
		r.out.ContentZxid = info.ContentZxid(f.Zxid)
		r.out.LastZxid = f.Zxid
		r.check.setBase(f.Zxid, r.out.ContentZxid)
		return nil
	}
	err := r.out.Skipped[0].Err
	return fmt.Errorf("storage: %w: none of the %d in %s can be loaded; the newest: %w",
		ErrNoSnapshot, len(r.out.Skipped), r.store.snapDir, err)
}

func (s *Store) readLog(path string, each func(Entry) error) (LogEnd, error) {
	return ReadLog(s.countedFS(), path, s.opt.MaxBuffer, s.index.noting(path, each))
}

// replay reads the logs after the snapshot.
func (r *recovery) replay(read func(path string, each func(Entry) error) (LogEnd, error)) error {
	s := r.store
	files := r.check.files()
	for i, f := range files {
		newest := i == len(files)-1
		end, err := read(f.Path, func(e Entry) error { return r.entry(f.Path, e) })
		if long := new(TooLongError); errors.As(err, &long) {
			err = r.longest(long, files[i+1:])
		}
		if err != nil {
			return fmt.Errorf("storage: %w", err)
		}
		switch {
		case (end.emptyFile || end.shortHeader) && !newest:
			return fmt.Errorf("storage: %w", missingHeader(f.Path))
		case end.shortHeader:
			// A crash interrupted its creation, so nothing in it was acknowledged.
			r.plan.Remove = append(r.plan.Remove, f)
			continue
		}
		if r.torn != nil && (end.Entries > 0 || end.Torn != "") {
			if err := r.check.damage(r.torn.end); err != nil {
				return fmt.Errorf("storage: %w", err)
			}
		}
		r.check.lastLog = f.Path
		if end.Entries > 0 {
			r.torn = nil
		}
		if end.Torn != "" {
			r.torn = &tornLog{f.Path, end}
		} else if end.Size > end.Offset {
			r.padded = append(r.padded, tornLog{f.Path, end})
		}
	}
	if err := r.check.covered(); err != nil {
		return err
	}
	if r.out.LastZxid < r.out.ContentZxid {
		s.log.Warn("the snapshot contains transactions that the log has lost",
			"snapshot", r.out.Snapshot, "contains", r.out.ContentZxid, "log", r.out.LastZxid)
	}
	return nil
}

// longest returns long, or the error for a longer record in the logs after it. The
// operator then has to raise the setting only once.
func (r *recovery) longest(long *TooLongError, after []File) error {
	for _, f := range after {
		_, err := ReadLog(r.store.fs, f.Path, r.store.opt.MaxBuffer, func(Entry) error { return nil })
		if other := new(TooLongError); errors.As(err, &other) && other.Size > long.Size {
			long = other
		}
	}
	return long
}

var errIncomplete = fmt.Errorf("the file is incomplete: %w", io.ErrUnexpectedEOF)

// entry replays one entry unless the snapshot has it.
func (r *recovery) entry(path string, e Entry) error {
	c := r.check
	if duplicate, err := c.duplicate(path, e); duplicate || err != nil {
		return err
	}
	r.tail.add(e)
	if c.inBase(e) {
		return nil
	}
	if retainer, ok := r.sink.(Retainer); ok {
		e.Payload = retainer.Retain(e.Payload)
	}
	var err error
	if r.txn, err = c.accept(path, e); err != nil {
		return err
	}
	if err := r.sink.Replay(&r.txn); err != nil {
		return fmt.Errorf("%s: replaying transaction %s at offset %d: %w", path, e.Zxid, e.Offset, err)
	}
	r.out.LastZxid, r.out.Txns = c.last, int(c.backlog.Txns)
	return nil
}
