// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"errors"
	"fmt"

	"paddock/internal/data/storage"
	"paddock/internal/ops/history/past"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// try builds the tree at last as a restore would, without some snapshots. Checksums do not show
// that a log fits its snapshot and its own digests. Only a contradiction is an error: the other
// failures concern files that the backup does not need, or this machine.
func (r *run) try(dataDir, logDir string, without []storage.File, last proto.Zxid) error {
	if r.NoTrial {
		return nil
	}
	hidden := map[string]int64{}
	for _, f := range without {
		hidden[f.Name] = 0
	}
	r.Progress.Start("trying a restore", 0, "bytes")
	files := past.Files{DataDir: dataDir, LogDir: logDir, Disk: vfs.Partial(r.pace, hidden), Trusted: true, Memory: r.Memory}
	switch s, err := files.Tree(r.ctx, past.AtZxid(last)); {
	case err == nil:
		s.Close()
	case errors.Is(err, past.ErrDigest):
		return fmt.Errorf("a restore would fail, so nothing was copied: %w; --newest begins at a later snapshot, if there is one, and --no-trial copies the files anyway", err)
	default:
		r.warn("no restore was tried, so run paddock backup verify: %v", err)
	}
	return r.ctx.Err()
}
