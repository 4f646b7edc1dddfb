// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/ops/evidence"
	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/provenance"
	"paddock/internal/ops/progress"
	"paddock/proto"
)

// Passes reports whether the server's files have the last transaction of a backup, which proves that
// they continue it. It reads at most one log and one snapshot, and does not ask the server.
func Passes(ctx context.Context, opt Options, m *manifest.Manifest) (bool, error) {
	r, have := newRun(ctx, opt), endOf(m)
	r.Progress.Start("checking the last transaction", 0, "bytes")
	defer r.Progress.Clear()
	src, err := storage.OpenSource(r.FS, r.DataDir, r.LogDir)
	if err != nil {
		return false, err
	}
	s := r.surveyOfServer(src)
	logs, err := s.list(src)
	if err == nil {
		err = s.scan(logs, have.zxid, have.zxid)
	}
	var facts evidence.Evidence
	if err == nil {
		facts, err = have.collect(s, have.zxid)
	}
	// A run that goes on to copy these files says what is wrong with them.
	provesNothing := past.IsDamage(err) || errors.Is(err, fs.ErrNotExist) || errors.Is(err, storage.ErrNoSnapshot)
	if provesNothing {
		return false, ctx.Err()
	}
	return evidence.Compare(facts).For(evidence.ExtendChain) == evidence.Accept, err
}

// A Start describes the data with which a new backup of the server would begin.
type Start struct {
	Written time.Time      // when the server got its first snapshot, such as by a restore
	Eldest  provenance.Txn // has created the oldest znode; zero if clients have made none
	Lineage evidence.Lineage
	Last    proto.Zxid // where the backup would end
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
	have := endOf(m)
	found := evidence.Compare(have.beside(s.Lineage, s.Last))
	mayCatchUp := s.Last.Epoch() == have.zxid.Epoch() && time.Since(have.marks.loggedAt()) < maxLag
	if found.For(evidence.ExtendChain) == evidence.Wait && mayCatchUp {
		return refusal(found, evidence.ExtendChain)
	}
	return nil
}
