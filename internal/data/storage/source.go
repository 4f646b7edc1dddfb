// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math"
	"path/filepath"
	"slices"

	"paddock/internal/data/datadir"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// Latest is later than every transaction.
const Latest proto.Zxid = math.MaxInt64

// A Source is a data directory or a single file, opened for reading. It takes no lock and
// changes nothing, so a server may be using the files.
type Source struct {
	store *Store // has no Log
	file  string // "" for a directory
}

// OpenSource opens path, which is a file, a directory with version-2 in it, or a directory
// of files. If logDir is not empty, the logs are in that directory.
func OpenSource(fsys vfs.FS, path, logDir string) (*Source, error) {
	info, err := fsys.Stat(path)
	if err != nil {
		return nil, err
	}
	s := readOnlyStore(fsys)
	if !info.Dir {
		if logDir != "" {
			return nil, fmt.Errorf("%s is not a directory", path)
		}
		s.logDir = filepath.Dir(path)
		return &Source{s, filepath.Clean(path)}, nil
	}
	s.snapDir = filesDir(fsys, path)
	if s.logDir = s.snapDir; logDir != "" {
		s.logDir = filesDir(fsys, logDir)
	}
	return &Source{store: s}, nil
}

func readOnlyStore(fsys vfs.FS) *Store {
	return &Store{fs: fsys, log: slog.New(slog.DiscardHandler), opt: Options{MaxBuffer: AnyLength, AutocreateDB: true}}
}

func filesDir(fsys vfs.FS, dir string) string {
	inner := filepath.Join(dir, versionDir)
	if _, err := fsys.Stat(inner); errors.Is(err, fs.ErrNotExist) {
		return dir
	}
	return inner
}

// AcceptLoss makes Load go on where the logs lack transactions, and call lost with the first and the last of them.
func (s *Source) AcceptLoss(lost func(first, last proto.Zxid)) { s.store.acceptLoss = lost }

// UseListing makes Load use d instead of listing the directory. Load lists it again if it fails on a purged file.
func (s *Source) UseListing(d Directory) {
	if n := len(d.Logs); n > 0 && d.Logs[n-1].Size > 0 { // Load would skip a log listed as empty, even if it has grown since
		s.store.listed = &d
	}
}

// IsFile reports whether s is a single file.
func (s *Source) IsFile() bool { return s.file != "" }

// Logs returns the logs in zxid order. A single file counts whatever its name is.
func (s *Source) Logs() ([]File, error) {
	if s.IsFile() {
		return []File{{Path: s.file}}, nil
	}
	files, _, err := s.store.logs()
	return files, err
}

// Snapshots is like Logs for snapshots.
func (s *Source) Snapshots() ([]File, error) { return s.SnapshotsFrom(0) }

// SnapshotsFrom is like Snapshots, but stops checking at the newest usable snapshot before z.
// Older snapshots are reported as usable without being opened.
func (s *Source) SnapshotsFrom(z proto.Zxid) ([]File, error) {
	if s.IsFile() {
		return []File{{Path: s.file, Zxid: SnapshotZxid(s.file)}}, nil
	}
	files, _, err := s.store.snapshotsFrom(z)
	return files, err
}

// SnapshotZxid returns the zxid in the name of a snapshot file, or 0.
func SnapshotZxid(path string) proto.Zxid {
	z, _, _ := datadir.ZxidOf(filepath.Base(path), snapPrefix)
	return z
}

// Purged reports whether err arose because f has left its directory since it was listed.
// A link that leads nowhere is still there.
func (s *Source) Purged(f File, err error) bool {
	if s.IsFile() || !errors.Is(err, fs.ErrNotExist) {
		return false
	}
	now, err := s.store.fs.ReadDir(filepath.Dir(f.Path))
	return err == nil && !slices.ContainsFunc(now, func(i vfs.Info) bool { return i.Name == f.Name })
}

// Load fills sink as Store.Recover would, but stops after the transaction until, which must
// exist or be Latest. The log of an ensemble's member may end in transactions that are not
// committed. If s is a damaged snapshot file, sink keeps the part before the damage.
func (s *Source) Load(sink Sink, until proto.Zxid) (Recovered, error) {
	load := s.loadDir
	if s.IsFile() {
		load = s.loadFile
	}
	rec, err := load(&untilSink{Sink: sink, until: until}, until)
	if err == nil && until != Latest && rec.LastZxid != until {
		err = fmt.Errorf("%w: %s; the closest earlier zxid in the files is %s", ErrNoSuchZxid, until, rec.LastZxid)
	}
	return rec, err
}

func (s *Source) loadFile(sink Sink, _ proto.Zxid) (Recovered, error) {
	z := SnapshotZxid(s.file)
	info, err := ReadSnapshot(s.store.fs, s.file, AnyLength, sink)
	if err == nil {
		err = sink.LoadDone(z, info.Digest)
	}
	return Recovered{Snapshot: s.file, SnapshotZxid: z, LastZxid: z, ContentZxid: info.ContentZxid(z)}, err
}

// loadDir starts again if it fails and a purge has removed files meanwhile.
func (s *Source) loadDir(sink Sink, until proto.Zxid) (Recovered, error) {
	const attempts = 5
	for i := 1; ; i++ {
		r := &recovery{store: s.store, sink: sink, until: until}
		err := r.readOnly()
		if err == nil || i == attempts || !s.lostAny(r.plan) {
			r.out.Skipped = slices.DeleteFunc(r.out.Skipped, func(f SkippedSnapshot) bool { return errors.Is(f.Err, ErrAhead) })
			return r.out, err
		}
		s.store.listed = nil
		sink.Reset()
	}
}

func (s *Source) lostAny(p Plan) bool {
	return slices.ContainsFunc(slices.Concat(p.Load, p.Skip, p.Logs), func(f File) bool {
		_, err := s.store.fs.Stat(f.Path)
		return s.Purged(f, err)
	})
}

// readOnly is run without its changes to the directory.
func (r *recovery) readOnly() error {
	err := r.makePlan()
	switch {
	case r.plan.Nothing && r.until != Latest:
		return fmt.Errorf("%w in %s is at or before zxid %s%s",
			ErrNoSnapshot, r.store.snapDir, r.until, AdviceWithoutSnapshot(r.plan.Logs))
	case r.plan.Nothing:
		return fmt.Errorf("%w in %s%s", ErrNoSnapshot, r.store.snapDir, AdviceWithoutSnapshot(r.plan.Logs))
	case err != nil:
		return err
	}
	if err := r.load(); err != nil {
		return err
	}
	return r.replay(func(path string, each func(Entry) error) (LogEnd, error) {
		if r.out.LastZxid == r.until {
			return LogEnd{}, nil
		}
		end, err := ScanLog(r.store.fs, path, upTo(r.until, each), nil)
		if err == errReached {
			end.Entries++ // the one that ended the scan
			err = nil
		}
		return end, err
	})
}

// AdviceWithoutSnapshot returns the end of a message about logs that lack a snapshot, or "" if they need one.
func AdviceWithoutSnapshot(logs []File) string {
	if len(logs) == 0 || logs[0].Zxid.Counter() != 1 || logs[0].Zxid.Epoch() > 1 {
		return ""
	}
	return " (the logs begin with the first transaction, so the missing snapshot can be rebuilt: " +
		"start a server on this directory with snapshot.trust.empty=true)"
}

// ErrAhead means that a snapshot was still being written at the transaction up to which it is loaded.
var ErrAhead = errors.New("the snapshot shows later transactions than the one asked for")

// untilSink refuses a snapshot that shows a transaction after until. A snapshot is fuzzy, so
// its name does not tell.
type untilSink struct {
	Sink
	until proto.Zxid
	shows proto.Zxid // the highest in the znodes so far
}

func (s *untilSink) Reset() {
	s.shows = 0
	s.Sink.Reset()
}

func (s *untilSink) LoadNode(path, data []byte, aclKey int64, st *proto.StatPersisted) error {
	if string(path) != proto.ConfigPath { // it changes without a transaction
		s.shows = max(s.shows, st.Mzxid, st.Pzxid)
	}
	return s.Sink.LoadNode(path, data, aclKey, st)
}

func (s *untilSink) LoadDone(zxid proto.Zxid, digest *SnapDigest) error {
	if max(zxid, s.shows) > s.until || digest != nil && digest.Zxid > s.until {
		return ErrAhead
	}
	return s.Sink.LoadDone(zxid, digest)
}
