// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/ops/evidence"
	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/past"
	"paddock/proto"
)

// A plan is what a run will add.
type plan struct {
	Result
	files  []*file // each needs only those before it
	marks  marks   // at Last
	toRead int64   // Bytes without the headers of logs

	// For the manifest.
	keepFor  time.Duration
	subtrees []string
	alive    time.Time
	until    time.Time
}

func (r *run) plan(have end) (*plan, error) {
	s, last, err := r.survey(have.zxid)
	if err != nil {
		return nil, err
	}
	facts, err := have.collect(s, last)
	if err != nil {
		return nil, err
	}
	found := evidence.Compare(facts)
	if err := refusal(found, evidence.ExtendBackup); err != nil {
		return nil, err
	}
	parts, after := s.leadingTo(last)
	snapshots := s.bases(have.zxid, after, last)
	logsJoin := found.Relation == evidence.Same && after <= have.zxid
	p := &plan{Result: Result{Full: !logsJoin, First: have.zxid, Last: last}, keepFor: r.KeepFor}
	p.subtrees = r.subtrees
	if p.Full {
		if have.marks != nil { // only archives cross a gap
			return nil, fmt.Errorf("%w, which ends at %s", ErrGap, have.zxid)
		}
		base, err := r.addBase(p, snapshots, have)
		if err != nil {
			return nil, cmp.Or(r.ctx.Err(), err)
		}
		have = base
	}
	parts = slices.DeleteFunc(parts, func(q part) bool { return q.last <= have.zxid })
	p.addLogs(parts)
	if n := len(snapshots); n > 0 && worthCopying(snapshots[n-1], have, parts) {
		r.addSnapshot(p, snapshots[n-1])
	}
	if p.marks, err = s.marksAt(last); err != nil {
		return nil, cmp.Or(r.ctx.Err(), err)
	}
	p.alive = r.lastAlive(s, p.marks)
	p.until = r.orLastWrite(r.current, s, p.marks)
	if s.lineage.ID != "" {
		p.marks[manifest.LineageMark] = s.lineage.ID
	}
	if len(p.files) > 0 && !r.NoTrial {
		err = r.tryPlan(p, s.snapshots)
	}
	return p, cmp.Or(r.ctx.Err(), err)
}

// lastAlive returns the manifest's Alive, for a backup that ends with these marks.
func (r *run) lastAlive(s *survey, last marks) time.Time {
	alive := r.orLastWrite(r.asked, s, last)
	if r.Alive.After(alive) && !past.InFuture(r.Alive) {
		return r.Alive
	}
	return alive
}

// orLastWrite returns t or, if that is zero, the time of the transaction with these marks.
func (r *run) orLastWrite(t time.Time, s *survey, last marks) time.Time {
	if t.IsZero() {
		t = last.loggedAt()
	}
	if t.IsZero() { // no log has the last transaction
		t = r.Written(s.snapshots[len(s.snapshots)-1].Path)
	}
	return t
}

// survey reads the server's files from the zxid first on, and returns the last committed zxid in them.
func (r *run) survey(first proto.Zxid) (s *survey, last proto.Zxid, err error) {
	src, err := storage.OpenSource(r.FS, r.DataDir, r.LogDir)
	if err != nil {
		return nil, 0, err
	}
	s = r.surveyOfServer(src)
	if s.snapshots, err = src.Snapshots(); len(s.snapshots) == 0 || src.IsFile() {
		logs, _ := src.Logs()
		advice := storage.AdviceWithoutSnapshot(logs)
		return nil, 0, cmp.Or(err, fmt.Errorf("%s is not a directory with snapshots%s", r.DataDir, advice))
	}
	to, err := r.ask(filepath.Dir(s.snapshots[0].Path))
	if err != nil {
		return nil, 0, err
	}
	logs, err := s.list(src)
	if err != nil {
		return nil, 0, err
	}
	limit := to.limit
	first = r.earliest(s.snapshots, first, limit)
	r.Progress.Start("checking logs", 0, "bytes")
	if err := s.scan(logs, first, limit); err != nil {
		if damage, ok := errors.AsType[*storage.CorruptError](err); ok {
			damage.Hint = "nothing was copied; if a snapshot is newer than this log, " +
				"use --newest to back up from the latest snapshot"
		}
		return nil, 0, err
	}
	switch last = s.latest(limit); {
	case last < to.least && to.least < first: // the server is behind the backup, so no log was read
		last = to.least
	case last < to.least:
		err = notLogged(to.least)
	case limit == storage.Latest && len(s.parts) > 0:
		err = syncLog(r.FS, s.parts[len(s.parts)-1].path)
	}
	if err == nil && !s.hasLogs {
		err = r.checkWithoutLogs(s, last, to.reported)
	}
	return s, last, err
}

// bases returns the snapshots that are newer than have, and from which the logs after a zxid lead to last.
func (s *survey) bases(have, after, last proto.Zxid) []storage.File {
	return slices.DeleteFunc(slices.Clone(s.snapshots), func(f storage.File) bool {
		return !f.Usable || f.Zxid <= have || f.Zxid < after || f.Zxid > last
	})
}

// list returns the logs, and lists the snapshots after them: a snapshot that marks a gap is older than the log after the gap.
func (s *survey) list(src *storage.Source) (logs []storage.File, err error) {
	if logs, err = src.Logs(); err != nil {
		return nil, err
	}
	if s.snapshots, err = src.Snapshots(); len(s.snapshots) == 0 {
		return nil, cmp.Or(err, storage.ErrNoSnapshot)
	}
	s.hasLogs = len(logs) > 0
	return logs, nil
}

// earliest returns the zxid before which no log is needed. The backup ends at have.
func (r *run) earliest(snapshots []storage.File, have, limit proto.Zxid) proto.Zxid {
	for _, f := range slices.Backward(snapshots) {
		wanted := r.Newest || have == none && r.Written(f.Path).Before(r.Since)
		if wanted && f.Usable && f.Zxid <= limit && (f.Zxid <= have || r.isIntact(f)) {
			return max(have, f.Zxid)
		}
	}
	if have == none {
		return snapshots[0].Zxid
	}
	return have
}

// isIntact checks a snapshot, and warns if it is not.
func (r *run) isIntact(f storage.File) bool {
	r.Progress.Start("checking "+f.Name, f.Size, "bytes")
	_, err := storage.CheckSnapshot(r.pace, f)
	if err != nil {
		r.warn("a snapshot is left out: %v", err)
	}
	return err == nil
}

// addBase begins p with the oldest intact snapshot, and returns the end of the backup with it.
func (r *run) addBase(p *plan, snapshots []storage.File, have end) (end, error) {
	for _, f := range snapshots {
		shows, ok := r.addSnapshot(p, f)
		if !ok {
			continue
		}
		if p.First = shows; have.zxid != none {
			cause := "the transaction logs have a gap since the last backup"
			if r.Newest {
				cause = "--newest skips the transaction logs since the last backup, or they have a gap"
			}
			p.Warnings = append(p.Warnings, fmt.Sprintf("%s, so there are no restore points between %s and %s",
				cause, have.zxid, p.First))
		}
		return end{zxid: f.Zxid}, nil
	}
	switch {
	case len(snapshots) > 0:
		return end{}, fmt.Errorf("no intact snapshot from which to replay the logs up to %s: %s",
			p.Last, p.Warnings[len(p.Warnings)-1])
	case have.zxid != none:
		return end{}, otherHistory("no transaction log or snapshot covers the range from %s to %s", have.zxid, p.Last)
	}
	return end{}, fmt.Errorf("no snapshot from which to replay the logs up to %s: "+
		"paddock log verify shows what is missing", p.Last)
}

// addSnapshot checks f, and adds it or a warning to p.
func (r *run) addSnapshot(p *plan, f storage.File) (shows proto.Zxid, ok bool) {
	r.Progress.Start("checking "+f.Name, f.Size, "bytes")
	facts, err := storage.CheckSnapshot(r.pace, f)
	if err == nil && facts.Shows > p.Last {
		err = fmt.Errorf("%s includes zxid %s, which is after the last committed transaction in the logs",
			f.Path, facts.Shows)
	}
	if err != nil {
		p.Warnings = append(p.Warnings, "a snapshot is left out: "+err.Error())
		return 0, false
	}
	p.Snapshots++
	p.files = append(p.files, &file{source: f.Path, to: facts.Size,
		File: manifest.File{Name: f.Name, First: manifest.Zxid(f.Zxid), Last: manifest.Zxid(facts.Shows)}})
	return facts.Shows, true
}

// unused returns the server's snapshots that are newer than the one from which a restore will begin.
func (p *plan) unused(snapshots []storage.File) []storage.File {
	base := p.First
	for _, f := range p.files {
		if !f.IsLog() {
			base = proto.Zxid(f.First)
		}
	}
	i := len(snapshots)
	for i > 1 && snapshots[i-1].Zxid > base {
		i--
	}
	return snapshots[i:]
}

func (p *plan) addLogs(parts []part) {
	var f *file
	for _, q := range parts {
		if f == nil || f.source != q.path || f.to != q.from {
			f = &file{source: q.path, from: q.from, File: manifest.File{Name: fmt.Sprintf("log.%x", int64(q.first)), First: manifest.Zxid(q.first)}}
			p.files = append(p.files, f)
		}
		f.to, f.Last = q.to, manifest.Zxid(q.last)
		p.Transactions += int(q.last-q.first) + 1
	}
}

// worthCopying reports whether a snapshot saves a restore more bytes of log than its own size. That
// bounds the time of a restore, and at most doubles what an increment adds.
//
// A snapshot after an election is always worth it: zxids do not show that the last log of an epoch is missing.
func worthCopying(f storage.File, have end, parts []part) bool {
	saved := have.logBytes
	for _, q := range parts {
		if q.last > f.Zxid {
			break
		}
		if q.first.Epoch() != have.zxid.Epoch() {
			return true
		}
		saved += q.to - q.from
	}
	return saved > f.Size
}
