// SPDX-License-Identifier: Apache-2.0

// Package backup implements `paddock backup`, and `paddock restore` of the whole tree (docs/operate/storage.md).
//
// A backup is a directory of Apache's snapshots and logs, and a manifest. It is copied from the files of a server,
// which may be running and does no work for it. It holds only committed transactions. Each run
// adds files and then replaces the manifest, so a run that fails leaves the earlier ones usable.
package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/probe/words"
	"paddock/internal/ops/progress"
	"paddock/internal/sys/memlimit"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// Options describe one run.
type Options struct {
	FS              vfs.FS // of the server's files and of the backup
	DataDir, LogDir string // LogDir "" is DataDir

	// Srvr returns the server's answer to srvr, or ErrNoAddress. Beside the answer of a server that has
	// other files, it returns evidence.ErrOther. It may be nil.
	Srvr        func() (words.Srvr, error)
	Uncommitted bool                        // copy a member's whole log, even if it does not answer
	Written     func(path string) time.Time // dates the server's files; nil goes by the operating system

	NoTrial  bool              // do not build the tree, which takes as much memory as the server has
	Memory   memlimit.Guard    // of the trial
	Newest   bool              // begin a full backup at the newest snapshot
	Fast     bool              // do not pause for the server
	Progress progress.Reporter // may be nil

	// Package chains sets these.
	KeepFor time.Duration // how long old chains stay; 0 keeps all
	Since   time.Time     // a full backup begins at the last snapshot written before it, or else at the oldest
	Alive   time.Time     // the LastAlive of the server's previous run

	source   *manifest.Manifest // From sets it if the files are a backup themselves
	subtrees []string           // From sets it if the files have a record of acl.subtrees
}

// From makes files the source. It refuses a backup with a flaw, and a data directory that is known to lack its logs.
func (o *Options) From(ctx context.Context, files *past.Files) error {
	o.FS, o.DataDir, o.LogDir, o.Written, o.Progress = cmp.Or(files.Disk, vfs.OS), files.DataDir, files.LogDir, files.Written, files.Progress
	src, err := storage.OpenSource(o.FS, o.DataDir, o.LogDir)
	if err != nil {
		return err
	}
	logs, _ := src.Logs() // a run reports the error
	if note, _ := files.Note(); len(logs) == 0 && o.LogDir == "" && note.LogDir != note.DataDir {
		return fmt.Errorf("%s has no logs, since its server writes them to %s: write DATADIR,DATALOGDIR", o.DataDir, note.LogDir)
	}
	report, err := files.Check(ctx)
	if err != nil {
		return err
	}
	o.source = report.Manifest
	o.subtrees, _ = files.RecordedSubtrees(ctx) // without a record, the backup says that the list is unknown
	return report.Err()
}

// Result describes what a run has added.
type Result struct {
	Full         bool       // it begins with a snapshot
	First, Last  proto.Zxid // the moments that it covers
	Snapshots    int
	Transactions int
	Bytes        int64
	Warnings     []string
}

// A run is one call of ToDir, ToStream or ToStore.
type run struct {
	Options
	ctx  context.Context
	pace vfs.FS // its reads pause, show progress, and fail when ctx ends

	asked    time.Time // just before the server was asked; zero if it is stopped
	current  time.Time // the files had every transaction then; zero if the server's peers may have had more
	warnings []string
}

func (r *run) warn(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(r.warnings, text) {
		r.warnings = append(r.warnings, text)
	}
}

func newRun(ctx context.Context, opt Options) *run {
	opt.Progress = progress.Or(opt.Progress)
	if opt.Srvr == nil {
		opt.Srvr = func() (words.Srvr, error) { return words.Srvr{}, ErrNoAddress }
	}
	if opt.Written == nil {
		opt.Written = new(past.Files).Written
	}
	return &run{Options: opt, ctx: ctx, pace: vfs.Counted(ctx, opt.FS, opt.pacer())}
}

// ToDir adds to the backup in dir what it lacks, or returns ErrGap. The caller holds a Claim on it.
func ToDir(ctx context.Context, opt Options, dir string) (Result, error) {
	defer progress.Or(opt.Progress).Clear()
	r := newRun(ctx, opt)
	old, err := r.readBackup(dir)
	if err != nil {
		return Result{}, err
	}
	p, err := r.openPlan(endOf(old))
	if err != nil {
		return Result{}, err
	}
	defer p.close()
	return p.Result, r.writeDir(dir, p.files, p.manifest(old))
}

// ToStore continues a backup that is elsewhere, and has the manifest old; nil begins a new one. The caller has made
// sure by Passes that it is the server's. ToStore calls put for each new file, and returns the manifest that the
// caller stores last, as manifest.Name. A read of content fails at its end if the server's file has changed.
func ToStore(ctx context.Context, opt Options, old *manifest.Manifest,
	put func(f manifest.File, content io.Reader) error) (Result, *manifest.Manifest, error) {
	defer progress.Or(opt.Progress).Clear()
	p, err := newRun(ctx, opt).openPlan(endOf(old))
	if err != nil {
		return Result{}, nil, err
	}
	defer p.close()
	for _, f := range p.files {
		if err := put(f.File, f.checked()); err != nil {
			return Result{}, nil, err
		}
	}
	return p.Result, p.manifest(old), nil
}

// ToStream writes a backup as a tar archive. If after is not nil, the archive continues a backup that ends there.
func ToStream(ctx context.Context, opt Options, w io.Writer, after *proto.Zxid) (Result, error) {
	defer progress.Or(opt.Progress).Clear()
	have := end{zxid: none}
	if after != nil {
		have.zxid = *after
	}
	p, err := newRun(ctx, opt).openPlan(have)
	if err != nil {
		return Result{}, err
	}
	defer p.close()
	m := p.manifest(nil)
	if !p.Full {
		m.After = new(manifest.Zxid(have.zxid))
	}
	return p.Result, writeArchive(w, p.files, m)
}

// openPlan makes a plan and computes its checksums. It starts again if the
// server purges a file meanwhile, has not logged a committed transaction yet, or lags.
func (r *run) openPlan(have end) (*plan, error) {
	const attempts, delay = 5, 50 * time.Millisecond
	for i := 1; ; i++ {
		p, err := r.plan(have)
		if err == nil {
			err = r.open(p)
		}
		if err == nil {
			r.Progress.Start("copying", p.toRead, "bytes")
			for _, text := range r.warnings {
				if !slices.Contains(p.Warnings, text) {
					p.Warnings = append(p.Warnings, text)
				}
			}
			return p, nil
		}
		if i == attempts || !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, errNotLogged) && !errors.Is(err, ErrLags) {
			return nil, err
		}
		time.Sleep(time.Duration(i) * delay)
	}
}
