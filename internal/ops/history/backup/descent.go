// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"paddock/internal/data/lineage"
	"paddock/internal/data/storage"
	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/provenance"
	"paddock/internal/ops/progress"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// Passes reports whether the server's files have the last transaction of a backup, which proves that
// they continue it. It reads at most one log and one snapshot, and does not ask the server.
func Passes(ctx context.Context, opt Options, m *manifest.Manifest) (bool, error) {
	r, have := newRun(ctx, opt), endOf(m, nil)
	src, err := storage.OpenSource(r.FS, r.DataDir, r.LogDir)
	if err != nil {
		return false, err
	}
	s := &survey{fs: r.pace}
	logs, err := s.list(src)
	if err == nil {
		err = s.scan(logs, have.zxid, have.zxid)
	}
	var passes bool
	if err == nil {
		passes, err = have.isIn(s)
	}
	// A run that goes on to copy these files says what is wrong with them.
	provesNothing := past.IsDamage(err) || errors.Is(err, fs.ErrNotExist) || errors.Is(err, storage.ErrNoSnapshot)
	if provesNothing || errors.Is(err, ErrOtherHistory) {
		return false, ctx.Err()
	}
	return passes, err
}

// A Start describes the data with which a new backup of the server would begin.
type Start struct {
	Written time.Time       // when the server got its first snapshot, such as by a restore
	Eldest  lineage.Txn     // has created the oldest znode; zero if clients have made none
	Lineage lineage.Lineage // of a member, if it is settled
	Last    proto.Zxid      // where the backup would end
}

// StartOf reads the server's files as a full backup would, and copies nothing.
func StartOf(ctx context.Context, opt Options) (Start, error) {
	defer progress.Or(opt.Progress).Clear()
	r := newRun(ctx, opt)
	s, last, err := r.survey(none)
	if err != nil {
		return Start{}, cmp.Or(ctx.Err(), err)
	}
	parts, after := s.leadingTo(last)
	var logs []string
	for _, p := range parts {
		logs = append(logs, p.path)
	}
	start := Start{Lineage: s.lineage, Last: last}
	for _, f := range s.bases(none, after, last) {
		eldest, err := provenance.Eldest(r.pace, f.Path, logs...)
		if err == nil { // a run leaves a damaged snapshot out too
			start.Eldest, start.Written = eldest, r.Written(f.Path)
			break
		}
	}
	return start, ctx.Err()
}

// maxLag is how long after a transaction a serving member may still lack it.
const maxLag = time.Minute

// Lags returns an error if the server is a member that has not got the end of its own ensemble's backup yet.
// A copy of the members' disks has their lineage too. But it has another epoch, or stays behind.
func (s Start) Lags(m *manifest.Manifest) error {
	have := endOf(m, nil)
	behind := s.Lineage.ID != "" && s.Lineage.ID == have.marks[manifest.LineageMark] && s.Last < have.zxid
	if behind && s.Last.Epoch() == have.zxid.Epoch() && time.Since(have.marks.loggedAt()) < maxLag {
		return lags(have.zxid, s.Last)
	}
	return nil
}

func lags(backup, member proto.Zxid) error {
	return fmt.Errorf("%w: the backup ends at %s, and the member at %s", ErrLags, backup, member)
}

// checkAcrossGap makes sure that the server's snapshot at path has the backup's history, though no log joins them.
func (r *run) checkAcrossGap(path string, have end) error {
	eldest, err := provenance.Eldest(r.pace, path)
	if err != nil {
		return err
	}
	files, err := have.open()
	if err != nil {
		return err
	}
	r.Progress.Start("comparing with the backup", 0, "bytes")
	relation, err := provenance.Descent(vfs.Counted(r.ctx, cmp.Or(files.Disk, vfs.OS), r.pacer()), files.DataDir, eldest)
	if err == nil && relation == lineage.Foreign {
		err = otherHistory("no log leads on from %s, and the server has none of the backup's znodes", have.zxid)
	}
	return err
}
