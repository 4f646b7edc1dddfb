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
// that a log fits its snapshot and its own digests.
func (r *run) try(dataDir, logDir string, without []storage.File, last proto.Zxid) error {
	if r.NoTrial {
		return nil
	}
	r.Progress.Start("trying a restore", 0, "bytes")
	s, err := r.trialFiles(dataDir, logDir, without).Tree(r.ctx, past.AtZxid(last))
	if err == nil {
		s.Close()
	}
	return r.judgeTrial(err)
}

// tryPlan tries a full backup in full. For an increment it only recomputes the tree's digest, which finds the same
// contradictions without the server's memory.
func (r *run) tryPlan(p *plan, snapshots []storage.File) error {
	without := p.unused(snapshots)
	if p.Full {
		return r.try(r.DataDir, r.LogDir, without, p.Last)
	}
	r.Progress.Start("checking the digest", 0, "bytes")
	err := r.trialFiles(r.DataDir, r.LogDir, without).CheckDigest(r.ctx, past.AtZxid(p.Last))
	return r.judgeTrial(err)
}

func (r *run) trialFiles(dataDir, logDir string, without []storage.File) *past.Files {
	hidden := map[string]int64{}
	for _, f := range without {
		hidden[f.Name] = 0
	}
	disk := vfs.Partial(r.pace, hidden)
	return &past.Files{DataDir: dataDir, LogDir: logDir, Disk: disk, Trusted: true, Memory: r.Memory,
		TempFits: r.tempFits}
}

// judgeTrial fails only for a contradiction: the other failures concern files that the backup does not need,
// or this machine.
func (r *run) judgeTrial(err error) error {
	if errors.Is(err, past.ErrDigest) {
		return fmt.Errorf("a restore would fail, so nothing was copied: %w; "+
			"--newest begins at a later snapshot, if there is one, and --no-trial copies the files anyway", err)
	}
	if err != nil {
		r.warn("no restore was tried, so run paddock backup verify: %v", err)
	}
	return r.ctx.Err()
}
