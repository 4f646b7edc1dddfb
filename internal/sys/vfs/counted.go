// SPDX-License-Identifier: Apache-2.0

package vfs

import (
	"context"
	"io/fs"
)

// Counted returns an FS that passes the size of each read to count. Its reads fail once ctx has
// ended. So a tool can show its progress, and be interrupted.
func Counted(ctx context.Context, f FS, count func(bytes int64)) FS { return &countedFS{f, ctx, count} }

type countedFS struct {
	FS
	ctx   context.Context
	count func(int64)
}

func (c *countedFS) OpenFile(name string, flag int, perm fs.FileMode) (File, error) {
	f, err := c.FS.OpenFile(name, flag, perm)
	if err != nil {
		return nil, err
	}
	return countedFile{f, c}, nil
}

type countedFile struct {
	File
	fs *countedFS
}

// countedRead bounds a read, because a compressed file may turn it into a thousand times as many bytes.
const countedRead = 16 << 10

func (f countedFile) Read(p []byte) (int, error) {
	return f.done(f.File.Read(p[:min(len(p), countedRead)]))
}

func (f countedFile) ReadAt(p []byte, off int64) (int, error) { return f.done(f.File.ReadAt(p, off)) }

func (f countedFile) done(n int, err error) (int, error) {
	if err := f.fs.ctx.Err(); err != nil {
		return 0, err
	}
	f.fs.count(int64(n))
	return n, err
}
