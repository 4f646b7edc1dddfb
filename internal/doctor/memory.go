// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"context"
	"errors"
	"time"

	"paddock/internal/replica"
	"paddock/internal/storage"
	"paddock/internal/tree"
	"paddock/internal/vfs"
)

const (
	spareMemory    = 32 << 20 // bytes; more than a tree grows in memoryInterval
	memoryInterval = 5 * time.Millisecond
)

var errMemory = errors.New("too little memory is free to load the tree: run paddock doctor outside the server's container, or on a copy")

// loadTree is like replica.Inspect, but fails with errMemory once half of the available memory is
// gone. If a container runs out, the kernel kills its largest process, which is the server.
func (e *exam) loadTree(s *server, t *tree.Tree) (rec storage.Recovered, differs []any, err error) {
	available := e.memory()
	keep := max(available/2, spareMemory)
	if available-s.snapshotSize < keep {
		return rec, nil, errMemory
	}
	ctx, stop := context.WithCancelCause(e.ctx)
	defer stop(nil)
	var looked time.Time
	src, err := storage.OpenDirs(vfs.Counted(ctx, e.fs, func(bytes int64) {
		e.Progress.Add(bytes)
		if time.Since(looked) >= memoryInterval {
			if e.memory() < keep {
				stop(errMemory)
			}
			looked = time.Now()
		}
	}), s.cfg.DataDir, s.cfg.DataLogDir)
	if err != nil {
		return rec, nil, err
	}
	rec, differs, err = replica.Inspect(src, storage.Latest, t)
	if ctx.Err() != nil { // good files have seemed unreadable
		return storage.Recovered{}, nil, context.Cause(ctx)
	}
	return rec, differs, err
}
