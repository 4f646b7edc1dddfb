// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"paddock/internal/data/datadir"
	"paddock/internal/observe/meter"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

const (
	versionDir    = datadir.Version2
	logPrefix     = datadir.LogPrefix
	snapPrefix    = datadir.SnapshotPrefix
	tmpSnapPrefix = "tmp-snapshot." // not "snapshot.": Apache takes a complete snapshot.X.tmp for a snapshot
	writeProbe    = ".writable"
)

// DefaultMaxBuffer is the default limit on entries, paths and data. It is twice
// jute.maxbuffer, as in Apache's server.
const DefaultMaxBuffer = 2 * proto.DefaultMaxBuffer

// A Store is one server's data directory. It is safe for concurrent use, but its Log is not.
type Store struct {
	*datadir.Notes // the markers beside the snapshots

	opt     Options
	fs      vfs.FS
	watcher *vfs.Watcher // of a server's fs
	log     *slog.Logger
	snapDir string
	logDir  string
	txns    *Log
	index   logIndex
	files   inventory
	tail    []TailEntry       // see Tail
	skipped []SkippedSnapshot // by the last Recover; for Purge

	// The snapshotter uses these two from one goroutine at a time.
	started    datadir.Started // the marker of this run; zero until a Start has written it
	unreleased []*logFile      // see releaseLog

	acceptLoss func(first, last proto.Zxid) // see Source.AcceptLoss; nil in a server
	listed     *Directory                   // see Source.UseListing; nil in a server

	purging  sync.Mutex   // one Purge at a time
	removals atomic.Int64 // files removed by Purge

	epochsListed atomic.Bool // the names of the epoch files are durable

	kept    atomic.Pointer[[]ReplacedData] // see Kept
	uploads atomic.Int64                   // see StageUpload
	reach   atomic.Pointer[Reach]
	shown   [2]proto.Zxid // the last snapshot that lastShown has read, and the result; purging guards it
	moved   atomic.Int64  // see Moved
}

// Open checks the directories and creates them where that is allowed. It reads
// no log and no snapshot.
func Open(o Options) (*Store, error) {
	o.Meters, o.FS, o.Logger = cmp.Or(o.Meters, new(meter.Set)), cmp.Or(o.FS, vfs.OS), cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	o.LogDir, o.MaxBuffer = cmp.Or(o.LogDir, o.DataDir), cmp.Or(o.MaxBuffer, DefaultMaxBuffer)
	switch o.Compression {
	case "", "gz", "snappy":
	default:
		return nil, fmt.Errorf("storage: unknown snapshot compression %q (want gz, snappy or nothing)", o.Compression)
	}
	watcher := vfs.NewWatcher(max(o.FsyncWarning, time.Second), func(c vfs.Call) {
		o.Logger.Warn("the disk hangs: an I/O system call has not returned yet",
			"call", c.What, "file", c.Name, "for", time.Since(c.Since).Round(time.Millisecond))
	})
	s := &Store{
		opt:     o,
		fs:      watcher.Wrap(o.FS),
		watcher: watcher,
		log:     o.Logger,
		snapDir: filepath.Join(o.DataDir, versionDir),
		logDir:  filepath.Join(o.LogDir, versionDir),
	}
	s.Notes = datadir.NewNotes(s.fs, s.snapDir, s)
	layout := s.checkLayout()
	if layout.Case == datadir.LogDiskMissing { // creating the directory would hide that from the next start
		return nil, fmt.Errorf("storage: %w", layout.Err)
	}
	for _, dir := range []string{s.logDir, s.snapDir} {
		if err := s.prepareDir(dir); err != nil {
			return nil, err
		}
	}
	s.warnMisplaced()
	if layout.Err != nil {
		return nil, fmt.Errorf("storage: %w", layout.Err)
	}
	s.txns = newLog(s)
	return s, nil
}

// Watcher returns what knows of hanging calls to the store's files. It can watch other files too.
func (s *Store) Watcher() *vfs.Watcher { return s.watcher }

// LogDir returns the version-2 directory that holds logs.
func (s *Store) LogDir() string { return s.logDir }

// checkLayout judges only where the files lie, which concerns the tools as it does a server.
func (s *Store) checkLayout() datadir.Decision {
	snapshots := datadir.InspectPlace(s.fs, filepath.Dir(s.snapDir))
	logs := datadir.InspectPlace(s.fs, filepath.Dir(s.logDir))
	return datadir.CheckLayout(snapshots, logs)
}

// warnMisplaced warns about a log or snapshot next to version-2 instead of in it. Such
// files are not read, so a server whose dataDir names version-2 itself starts empty.
func (s *Store) warnMisplaced() {
	for _, f := range []struct{ dir, prefix string }{{s.snapDir, snapPrefix}, {s.logDir, logPrefix}} {
		outer := filepath.Dir(f.dir)
		if outer == s.snapDir || outer == s.logDir {
			continue
		}
		if files, _, err := s.list(outer, f.prefix); err == nil && len(files) > 0 {
			s.log.Warn("ignoring this data file: dataDir and dataLogDir must point to the parent of version-2", "file", files[0].Path, "read", f.dir)
		}
	}
}

// prepareDir makes sure that dir exists and can be written to.
func (s *Store) prepareDir(dir string) error {
	st, err := s.fs.Stat(dir)
	switch {
	case err == nil && !st.Dir:
		return fmt.Errorf("storage: %s is not a directory", dir)
	case errors.Is(err, fs.ErrNotExist):
		if !s.opt.AutocreateDir {
			return fmt.Errorf("storage: %s: %w", dir, ErrNoDir)
		}
		if err := s.makeDir(dir); errors.Is(err, fs.ErrExist) {
			return fmt.Errorf("storage: %s: %w: %w (a dangling symlink?)", dir, ErrNotMade, err)
		} else if err != nil {
			return fmt.Errorf("storage: %s: %w: %w", dir, ErrNotMade, err)
		}
	case err != nil:
		return fmt.Errorf("storage: %w", err)
	}
	return s.probeDir(dir)
}

// probeDir checks that a file can be created in dir.
func (s *Store) probeDir(dir string) error {
	probe := filepath.Join(dir, writeProbe)
	h, err := s.fs.OpenFile(probe, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		if errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) {
			return fmt.Errorf("storage: %s: %w: %w", dir, ErrUnwritable, err)
		}
		if vfs.NoRoom(err) { // the first write reports it, if nothing can be removed
			return nil
		}
		return fmt.Errorf("storage: %w", err)
	}
	h.Close()
	return s.fs.Remove(probe)
}

// makeDir durably creates dir and its missing parents.
func (s *Store) makeDir(dir string) error {
	top := filepath.Dir(dir) // will be the lowest directory that exists
	for {
		if _, err := s.fs.Stat(top); err == nil || top == filepath.Dir(top) {
			break
		}
		top = filepath.Dir(top)
	}
	if err := s.fs.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for d := dir; d != top; {
		d = filepath.Dir(d)
		if err := s.fs.SyncDir(d); err != nil {
			return err
		}
	}
	return nil
}

func hexName(prefix string, z proto.Zxid) string {
	return prefix + "." + strconv.FormatUint(uint64(z), 16)
}

// File is one log or snapshot as the directory lists it.
type File struct {
	Name   string
	Path   string
	Zxid   proto.Zxid // from the name
	Size   int64
	Ext    string // what follows the zxid in the name, with its dot
	Usable bool   // a snapshot passes the quick check; a log holds a transaction
}

func isUsable(f File) bool { return f.Usable }

// list returns the files with a prefix, in zxid order. foreign holds the paths that have
// the prefix but no valid zxid.
func (s *Store) list(dir, prefix string) (files []File, foreign []string, err error) {
	infos, err := s.fs.ReadDir(dir)
	if err != nil {
		return nil, nil, fmt.Errorf("storage: %w", err)
	}
	for _, i := range infos {
		if i.Dir || !strings.HasPrefix(i.Name, prefix+".") {
			continue
		}
		z, ext, ok := datadir.ZxidOf(i.Name, prefix)
		if !ok {
			foreign = append(foreign, filepath.Join(dir, i.Name))
			continue
		}
		files = append(files, File{Name: i.Name, Path: filepath.Join(dir, i.Name), Zxid: z, Size: i.Size, Ext: ext})
	}
	slices.SortFunc(files, func(a, b File) int {
		return cmp.Or(cmp.Compare(a.Zxid, b.Zxid), strings.Compare(a.Name, b.Name))
	})
	return files, foreign, nil
}

// logs returns the log files in ascending order. Apache takes log.1.bak for a
// second log of zxid 1; here it is a foreign file if there is a log.1, and the
// log of that zxid only if there is none.
func (s *Store) logs() (files []File, foreign []string, err error) {
	if s.listed != nil {
		return s.listed.Logs, nil, nil
	}
	all, foreign, err := s.list(s.logDir, logPrefix)
	if err != nil {
		return nil, nil, err
	}
	for _, f := range all {
		if n := len(files); n > 0 && files[n-1].Zxid == f.Zxid {
			foreign = append(foreign, f.Path)
			continue
		}
		files = append(files, f)
	}
	return files, foreign, nil
}

// LastSnapshot returns the newest snapshot that passes the quick check. Without one, zxid is -1.
func (s *Store) LastSnapshot() (zxid proto.Zxid, path string, err error) {
	files, _, err := s.snapshots()
	for _, f := range slices.Backward(files) {
		if f.Usable {
			return f.Zxid, f.Path, nil
		}
	}
	return -1, "", err
}

// snapshots returns the snapshot files in zxid order, with Usable set by the quick check.
func (s *Store) snapshots() (files []File, foreign []string, err error) {
	if s.listed != nil {
		return slices.Clone(s.listed.Snapshots), nil, nil
	}
	return s.snapshotsFrom(0)
}

func (s *Store) snapshotsFrom(z proto.Zxid) (files []File, foreign []string, err error) {
	files, foreign, err = s.list(s.snapDir, snapPrefix)
	if err != nil {
		return nil, nil, err
	}
	for i := range slices.Backward(files) {
		if i+1 < len(files) && files[i+1].Usable && files[i+1].Zxid < z {
			files[i].Usable = true
			continue
		}
		files[i].Usable, err = plausible(s.fs, files[i])
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, nil, fmt.Errorf("storage: %w", err)
		}
	}
	return files, foreign, nil
}

func tmpName(z proto.Zxid) string { return tmpSnapPrefix + hexName("", z)[1:] }

// removeTemporaries deletes what a crash left of unfinished snapshots.
func (s *Store) removeTemporaries() {
	infos, _ := s.fs.ReadDir(s.snapDir) // the recovery reports a failure
	for _, i := range infos {
		if strings.HasPrefix(i.Name, tmpSnapPrefix) && !s.isUpload(i.Name) {
			s.fs.Remove(filepath.Join(s.snapDir, i.Name))
		}
	}
}

// Close closes the Log. Only synced entries are certain to be durable.
func (s *Store) Close() error { return s.txns.Close() }

// Moved counts the bytes of recoveries, snapshots and copies. It rises while these make progress.
func (s *Store) Moved() int64 { return s.moved.Load() }

func (s *Store) countedFS() vfs.FS {
	return vfs.Counted(context.Background(), s.fs, func(n int64) { s.moved.Add(n) })
}

// Meters returns the instruments of the log and the snapshots.
func (s *Store) Meters() *meter.Disk { return &s.opt.Meters.Disk }
