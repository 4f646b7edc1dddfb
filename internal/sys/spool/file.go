// SPDX-License-Identifier: Apache-2.0

// Package spool keeps the data of a large job in a temporary file, so that the job's memory stays small.
//
// A small job never touches the disk. A job without a usable directory for temporary files stays in
// memory. A job ends with memlimit.ErrFull before memory runs out, since that directory may be a tmpfs.
// Only the owner can read the file, and it goes with the process. Nothing here is safe for concurrent use.
package spool

import (
	"fmt"
	"os"

	"paddock/internal/sys/memlimit"
	"paddock/internal/sys/vfs"
)

// inMemory is how many bytes a File holds before it needs the disk.
const inMemory = 1 << 20

// A File stores blocks of bytes. The zero value is empty.
type File struct {
	Fits func(size int) bool // reports whether the disk may take another block; nil allows all

	guard  memlimit.Guard
	held   int // bytes in memory
	disk   *os.File
	size   int64 // of disk
	noDisk bool
}

// A Block is the place of some bytes in a File.
type Block struct {
	held   []byte
	offset int64
	size   int
}

// Put stores a copy of b.
func (f *File) Put(b []byte) (Block, error) {
	if err := f.guard.Take(len(b)); err != nil {
		return Block{}, err
	}
	if f.disk == nil && !f.noDisk && f.held+len(b) > inMemory {
		var err error
		f.disk, err = vfs.Scratch()
		f.noDisk = err != nil
	}
	if f.disk == nil || f.Fits != nil && !f.Fits(len(b)) {
		f.held += len(b)
		return Block{held: append([]byte{}, b...)}, nil
	}
	if _, err := f.disk.WriteAt(b, f.size); err != nil {
		return Block{}, fmt.Errorf("cannot write a temporary file: %w (set TMPDIR to use another directory)", err)
	}
	f.size += int64(len(b))
	return Block{offset: f.size - int64(len(b)), size: len(b)}, nil
}

// Get returns the bytes of a block. The caller must not change them.
func (f *File) Get(at Block) ([]byte, error) {
	if at.size == 0 {
		return at.held, nil
	}
	b := make([]byte, at.size)
	if _, err := f.disk.ReadAt(b, at.offset); err != nil {
		return nil, fmt.Errorf("cannot read a temporary file: %w", err)
	}
	return b, nil
}

// Close frees the file.
func (f *File) Close() {
	if f.disk != nil {
		f.disk.Close()
	}
}
