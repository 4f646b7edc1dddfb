// SPDX-License-Identifier: Apache-2.0

// Package past reads earlier states of the tree, and the changes between them, from the
// snapshots and logs of a server or a backup (docs/recovery/history.md#history).
//
// It changes and locks nothing, so a server may be using the files. If they cannot answer
// exactly, the caller gets an error, a Gap or a warning.
package past

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"paddock/internal/config"
	"paddock/internal/data/storage"
	"paddock/internal/ops/progress"
	"paddock/internal/sys/memlimit"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// Files are the snapshots and logs of one server or backup. Each call lists them anew.
type Files struct {
	DataDir, LogDir string         // LogDir is "" if the logs are in DataDir
	Config          *config.Config // nil unless they were named by a zoo.cfg
	Disk            vfs.FS         // nil is the operating system's
	Trusted         bool           // they are not compared with a manifest
	AcceptLoss      bool           // Source loads a tree though transactions are missing, and warns of them
	Beyond          proto.Zxid     // the highest zxid in the backup chains that continue these files; 0 if none is known

	Progress progress.Reporter // may be nil
	Warn     func(string)      // receives the limits of an answer, each once; may be nil
	Memory   memlimit.Guard    // of all that is loaded from the files

	TempFits func(size int) bool // the spool.File.Fits of a digest's temporary file; may be nil

	warned  []string
	checked checked
	gaps    map[election]bool // the results of digestShowsGap, which take a replay
}

// Warnf passes a warning to f.Warn, unless it has had it before.
func (f *Files) Warnf(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); f.Warn != nil && !slices.Contains(f.warned, text) {
		f.warned = append(f.warned, text)
		progress.Or(f.Progress).Clear()
		f.Warn(text)
	}
}

// ForgetWarnings lets Warnf repeat the warnings so far, for a caller that has discarded them.
func (f *Files) ForgetWarnings() { f.warned = nil }

// MaxBuffer returns the jute.maxbuffer of the server that wrote the files, or 0 without its configuration.
func (f *Files) MaxBuffer() int {
	if f.Config == nil {
		return 0
	}
	return int(f.Config.JuteMaxBuffer)
}

// A listing is the files as one call sees them.
type listing struct {
	*Files
	ctx             context.Context
	snapshots, logs []storage.File    // ascending
	all             storage.Directory // includes unusable snapshots
}

// Source opens the files for reads that count as progress, and fail when ctx ends. It shows a
// backup as it is, and warns of its flaws.
func (f *Files) Source(ctx context.Context) (*storage.Source, error) {
	if err := f.warnOfFlaws(ctx); err != nil {
		return nil, err
	}
	src, err := storage.OpenSource(f.FS(ctx), f.DataDir, f.LogDir)
	if err == nil && f.AcceptLoss {
		src.AcceptLoss(func(first, last proto.Zxid) {
			f.Warnf("the transactions from %s to %s are given up, unless the snapshot shows them", first, last)
		})
	}
	return src, err
}

// FS returns the file system of Source.
func (f *Files) FS(ctx context.Context) vfs.FS {
	return vfs.Counted(ctx, f.disk(), progress.Or(f.Progress).Add)
}

func (f *Files) disk() vfs.FS { return cmp.Or(f.Disk, vfs.OS) }

func (f *Files) list(ctx context.Context) (*listing, error) { return f.listFrom(ctx, AtZxid(0)) }

// listFrom is like list, but does not validate snapshots older than those needed for m and later moments.
func (f *Files) listFrom(ctx context.Context, m Moment) (*listing, error) {
	if _, err := f.Check(ctx); err != nil {
		return nil, err
	}
	l := &listing{Files: f, ctx: ctx}
	src, err := storage.OpenSource(f.intact(f.disk(), ""), f.DataDir, f.LogDir) // listing is no progress
	if err != nil {
		return nil, err
	}
	var first proto.Zxid
	if m != AtZxid(0) {
		l.logs, _ = src.Logs() // a failure repeats below
		if logs := l.logsFrom(m); len(logs) > 0 {
			first = logs[0].Zxid
		}
	}
	// Snapshots come first: beside a running server, the logs then reach as far as they do.
	if l.all.Snapshots, err = src.SnapshotsFrom(first); err != nil {
		return nil, err
	}
	l.snapshots = slices.DeleteFunc(slices.Clone(l.all.Snapshots), func(s storage.File) bool { return !s.Usable })
	if l.logs, err = src.Logs(); err != nil {
		return nil, err
	}
	l.all.Logs = l.logs
	if len(l.logs)+len(l.snapshots) == 0 {
		if err := f.checked.Err(); err != nil {
			return nil, err
		}
		return nil, f.errEmpty()
	}
	if len(l.logs) == 0 && !f.checked.isBackup {
		f.Warnf("%s has no logs (if they are elsewhere, write DATADIR,DATALOGDIR)", cmp.Or(f.LogDir, f.DataDir))
	}
	return l, nil
}

func (f *Files) errEmpty() error { return fmt.Errorf("%s has no snapshots and no logs", f.DataDir) }
