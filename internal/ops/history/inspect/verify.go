// SPDX-License-Identifier: Apache-2.0

package inspect

import (
	"cmp"
	"context"
	"fmt"

	"paddock/internal/data/storage"
	"paddock/internal/ops/history/past"
)

// VerifyLogs checks every log.
func VerifyLogs(ctx context.Context, files *past.Files) ([]storage.LogCheck, error) {
	src, err := files.Source(ctx)
	if err != nil {
		return nil, err
	}
	checks, err := src.CheckLogs()
	if len(checks) == 0 || ctx.Err() != nil {
		none := noLogs(files)
		return nil, cmp.Or(ctx.Err(), err, none)
	}
	return checks, nil
}

// A TreeCheck is the result of loading a snapshot, or a directory's snapshot and logs.
type TreeCheck struct {
	Name    string
	IsDir   bool
	Summary *past.Summary // nil if the tree cannot be loaded
	Err     error
}

// VerifySnapshots checks every snapshot. For a directory it also checks the tree that a server
// would start with.
func VerifySnapshots(ctx context.Context, files *past.Files) (checks []TreeCheck, err error) {
	src, err := files.Source(ctx)
	if err != nil {
		return nil, err
	}
	snapshots, err := src.Snapshots()
	if len(snapshots) == 0 {
		return nil, cmp.Or(err, fmt.Errorf("%s has no snapshots", files))
	}
	for _, f := range snapshots {
		if c := checkTree(ctx, &past.Files{DataDir: f.Path, Disk: files.Disk}, false); !src.Purged(f, c.Err) {
			checks = append(checks, c)
		}
	}
	if !src.IsFile() {
		checks = append(checks, checkTree(ctx, files, true))
	}
	if ctx.Err() != nil { // good files have seemed damaged
		return nil, ctx.Err()
	}
	return checks, nil
}

func checkTree(ctx context.Context, files *past.Files, isDir bool) TreeCheck {
	s, err := load(ctx, files, past.Moment{}, false)
	if err != nil {
		return TreeCheck{files.String(), isDir, nil, err}
	}
	defer s.Close()
	return TreeCheck{files.String(), isDir, new(s.Summary()), s.flaw}
}
