// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"cmp"
	"context"
	"slices"
	"time"

	"paddock/internal/ops/evidence"
	"paddock/internal/ops/history/backup"
	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/provenance"
	"paddock/internal/sys/vfs"
)

// ownLine returns the line whose last transaction the server's files have, or nil. A znode or a lineage in common
// is too little for that: a restored copy has them too, and would add its data to the chains of the original.
func (t *target) ownLine(ctx context.Context, server backup.Options) (*line, error) {
	candidates := slices.Clone(t.lines)
	slices.SortFunc(candidates, func(a, b *line) int {
		blankLast := firstIf(!a.blank(), !b.blank())
		newestFirst := cmp.Compare(b.newest().name, a.newest().name)
		return cmp.Or(blankLast, newestFirst)
	})
	for _, l := range candidates {
		if passes, err := l.passedBy(ctx, server); err != nil {
			return nil, err
		} else if passes {
			return l, nil
		}
	}
	return nil, nil
}

func (l *line) passedBy(ctx context.Context, server backup.Options) (bool, error) {
	if l.head == nil {
		return false, nil
	}
	return backup.Passes(ctx, server, l.head.Manifest)
}

// firstIf compares two items so that one with a property comes before one without.
func firstIf(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// notesOnOthers returns the notes that join to own what its ensemble has left in other lines. Two members
// that make their first runs at once begin two lines, and so does a member that has lagged.
func (t *target) notesOnOthers(ctx context.Context, server backup.Options, own *line) (notes []string, err error) {
	for _, h := range t.others(own) {
		l := h.last()
		passes, err := l.passedBy(ctx, server)
		switch {
		case err != nil:
			return nil, err
		case !passes:
		case !l.blank():
			notes = append(notes, follows+l.head.name)
		case l.head.Time.Before(own.head.Time): // it may be another ensemble's, but has missed a round of runs
			notes = append(notes, claim{replaces, l.head.name, time.Now()}.note())
		}
	}
	return notes, nil
}

// A descent is how the server's data relates to the histories in a target, where no log joins them.
type descent struct {
	backup.Start
	server backup.Options
	own    *line // that the server has written before its gap; nil if there is none
}

// claims returns those of a new line of the server. It downloads the last chain of each history.
func (d descent) claims(ctx context.Context, t *target) (claims []claim, err error) {
	var parents, former []*history
	for _, h := range t.unarchived() {
		found, err := d.relateTo(ctx, h.last())
		if err != nil && !isArchived(err) {
			return nil, err
		}
		switch {
		case found.For(evidence.JoinHistory) == evidence.Accept:
			parents = append(parents, h)
		case d.wrote(h.last()):
			former = append(former, h)
		case err == nil && found.For(evidence.ReplaceHistory) == evidence.Accept:
			claims = append(claims, claim{replaces, h.last().newest().name, time.Now()})
		}
	}
	parent := d.likeliest(parents)
	if parent == nil {
		parent = d.likeliest(former) // all its znodes have been deleted since, or replaced by a restore
	} else {
		for _, h := range former { // a restore has brought the parent's data into this ensemble
			claims = append(claims, claim{replaces, h.last().newest().name, time.Now()})
		}
	}
	if parent != nil {
		claims = append(claims, claim{continues, parent.last().newest().name, d.since(parent)})
	}
	return claims, nil
}

// relateTo relates the last chain of l to the server, and downloads it if its znodes can decide.
func (d descent) relateTo(ctx context.Context, l *line) (evidence.Finding, error) {
	e := evidence.Evidence{Files: l.lineage(), Server: d.Lineage}
	switch {
	case l.blank():
		e.Blank = true
	case d.Eldest.Zxid == 0:
		// An empty server replaces nothing that may have data: it is the usual sign of a loss.
		e.Disjoint = provenance.NoZnodeInCommon
	case l.head != nil && !d.recovered(l):
		files, err := (&Source{Progress: d.server.Progress}).open(ctx, l.head)
		if err != nil {
			return evidence.Finding{}, err
		}
		disk := vfs.Counted(ctx, cmp.Or(files.Disk, vfs.OS), func(int64) {})
		// Damage hides at most a znode in common. Readers then ask which history is meant.
		_ = provenance.FindEldest(&e, disk, files.DataDir, d.Eldest)
	}
	return evidence.Compare(e), ctx.Err()
}

// wrote reports whether the server's ensemble has written l, as far as the logs or the lineages show.
func (d descent) wrote(l *line) bool { return l == d.own || d.Lineage.Is(l.lineage()) }

// recovered reports whether an operator has made the server go on in place of the ensemble of l.
func (d descent) recovered(l *line) bool { return d.Lineage.Succeeds(l.lineage()) }

func (l *line) lineage() evidence.Lineage {
	if l.head == nil {
		return evidence.Lineage{}
	}
	return provenance.LineageOfBackup(l.head.Manifest)
}

// since returns the time after which a run of h shows that its ensemble lives on beside the server.
func (d descent) since(h *history) time.Time {
	if d.recovered(h.last()) { // a recovery keeps the old snapshots
		return time.Now()
	}
	return d.Written
}

// likeliest returns the history that the server continues, or nil if each has been alive since the server
// has its data. An original and its copy share their znodes, but the zxids of the copy are higher.
func (d descent) likeliest(candidates []*history) *history {
	livesOn := func(h *history) bool { return h.lastAlive().After(d.since(h)) }
	ended := slices.DeleteFunc(slices.Clone(candidates), livesOn)
	if len(ended) == 0 {
		return nil
	}
	return slices.MinFunc(ended, func(a, b *history) int {
		x, y, last := a.last(), b.last(), manifest.Zxid(d.Last)
		ownFirst := firstIf(d.wrote(x), d.wrote(y))
		reachedFirst := firstIf(x.head.Last <= last, y.head.Last <= last)
		furthestFirst := cmp.Compare(y.head.Last, x.head.Last)
		return cmp.Or(ownFirst, reachedFirst, furthestFirst)
	})
}

// lags returns an error if the server is a member that is only behind a line of its ensemble.
func (d descent) lags(t *target) error {
	for _, l := range t.lines {
		if l.head == nil {
			continue
		}
		if err := d.Lags(l.head.Manifest); err != nil {
			return err
		}
	}
	return nil
}
