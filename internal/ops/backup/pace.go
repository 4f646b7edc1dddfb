// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"context"
	"io/fs"
	"time"

	"paddock/internal/ops/progress"
	"paddock/internal/sys/vfs"
)

// A backup shares the processors, and perhaps the disk, with the server. So it works in steps, as
// the server's own snapshots do, and pauses after each for a multiple of the time that it took.
const (
	step        = 256 << 10
	pauseFactor = 3
	maxPause    = 20 * time.Millisecond // so that a slow destination is not made much slower
)

// A pacer is a file system whose reads pause, show progress, and fail when ctx ends.
type pacer struct {
	vfs.FS
	ctx  context.Context
	fast bool
	line progress.Reporter

	resumed time.Time // the end of the last pause
	bytes   int       // read since then
}

func (p *pacer) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	f, err := p.FS.OpenFile(name, flag, perm)
	if err != nil {
		return nil, err
	}
	return pacedFile{f, p}, nil
}

// after takes the results of a read and returns them.
func (p *pacer) after(n int, err error) (int, error) {
	p.line.Add(int64(n))
	if p.bytes += n; p.bytes >= step/2 && !p.fast { // a buffer of one step is rarely filled whole
		time.Sleep(min(pauseFactor*time.Since(p.resumed), maxPause))
		p.resumed, p.bytes = time.Now(), 0
	}
	if p.ctx.Err() != nil {
		return 0, p.ctx.Err()
	}
	return n, err
}

type pacedFile struct {
	vfs.File
	pacer *pacer
}

func (f pacedFile) Read(b []byte) (int, error) { return f.pacer.after(f.File.Read(b)) }

func (f pacedFile) ReadAt(b []byte, at int64) (int, error) {
	return f.pacer.after(f.File.ReadAt(b, at))
}
