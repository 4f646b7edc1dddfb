// SPDX-License-Identifier: Apache-2.0

// Package backup implements `paddock backup`, and `paddock restore` of the whole tree (docs/data/storage.md).
//
// A backup is a directory of Apache's snapshots and logs. It is copied from the files of a server,
// which may be running and does no work for it. It holds only committed transactions. Each run
// adds files and changes none, so a run that fails leaves the earlier ones usable.
package backup

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/ops/progress"
	"paddock/internal/ops/words"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// Options describe one run.
type Options struct {
	FS              vfs.FS // of the server's files and of the backup
	DataDir, LogDir string // LogDir "" is DataDir

	// Srvr returns the server's answer to srvr. Only a member of an ensemble is asked.
	Srvr        func() (words.Srvr, error)
	Uncommitted bool // do not ask: copy a member's whole log

	Newest   bool              // begin at the newest snapshot, and not at the oldest
	Fast     bool              // do not pause for the server
	Progress progress.Reporter // may be nil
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

// A run is one call of ToDir or ToStream.
type run struct {
	Options
	ctx  context.Context
	pace vfs.FS // its reads pause, show progress, and fail when ctx ends
}

func newRun(ctx context.Context, opt Options) *run {
	opt.Progress = progress.Or(opt.Progress)
	return &run{opt, ctx, vfs.Counted(ctx, opt.FS, opt.pacer())}
}

// ToDir adds to the backup in dir what it lacks. The caller holds a Claim on it.
func ToDir(ctx context.Context, opt Options, dir string) (Result, error) {
	defer progress.Or(opt.Progress).Clear()
	r := newRun(ctx, opt)
	have, err := r.readEnd(dir)
	if err != nil {
		return Result{}, err
	}
	p, err := r.openPlan(have)
	if err != nil {
		return Result{}, err
	}
	defer p.close()
	return p.Result, writeDir(opt.FS, dir, p.files)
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
	return p.Result, writeArchive(w, p.files)
}

// openPlan makes a plan and opens its files, which keeps them from a purge. It starts again if the
// server purges a file before that, or has not logged a committed transaction yet.
func (r *run) openPlan(have end) (*plan, error) {
	const attempts, delay = 5, 50 * time.Millisecond
	for i := 1; ; i++ {
		p, err := r.plan(have)
		if err == nil {
			err = p.open(r.pace)
		}
		if err == nil {
			r.Progress.Start("copying", p.toRead, "bytes")
			return p, nil
		}
		if i == attempts || !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, errNotLogged) {
			return nil, err
		}
		time.Sleep(time.Duration(i) * delay)
	}
}

// A file is one that a run adds: a snapshot, or a part of a log.
type file struct {
	name     string
	source   string
	from, to int64 // offsets in source; from is 0 only for a snapshot

	// plan.open sets these.
	handle  vfs.File
	content io.Reader
	size    int64
	written time.Time // dates a snapshot whose transaction is in no log
}

func (p *plan) open(fsys vfs.FS) (err error) {
	for _, f := range p.files {
		if f.handle, err = vfs.Open(fsys, f.source); err != nil {
			p.close()
			return err
		}
		if f.from == 0 {
			f.content, f.size = f.handle, f.to
		} else {
			f.content, f.size = storage.LogPart(f.handle, f.from, f.to)
		}
		p.Bytes += f.size
		p.toRead += f.to - f.from
		f.written = time.Now()
		if info, err := os.Stat(f.source); err == nil {
			f.written = info.ModTime()
		}
	}
	return nil
}

func (p *plan) close() {
	for _, f := range p.files {
		if f.handle != nil {
			f.handle.Close()
		}
	}
}

func (f *file) copyTo(w io.Writer) error {
	steps := bufio.NewWriterSize(w, int(min(f.size, step)))
	n, err := io.Copy(steps, io.LimitReader(f.content, f.size))
	err = cmp.Or(err, steps.Flush())
	if more, _ := f.content.Read([]byte{0}); err == nil && n+int64(more) != f.size {
		return fmt.Errorf("%s has changed during the backup: run it again", f.source)
	}
	return err
}
