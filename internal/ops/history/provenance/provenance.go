// SPDX-License-Identifier: Apache-2.0

// Package provenance answers whose files these are: it relates the snapshots and logs of a server or a backup
// to a running server (docs/internals/decisions/0024-files-prove-their-ensemble.md).
//
// Transactions decide, as they do between members, so the files and the server may be Apache's. The ids of
// lineages count only where the content shows nothing. The package changes no znode and no file.
package provenance

import (
	"context"
	"errors"
	"fmt"
	"time"

	"paddock/internal/data/lineage"
	"paddock/internal/ops/history/past"
	"paddock/proto"
)

// A Finding says how files relate to a server. Its relation is one of these:
//
//   - Prefix: the files have the caller's session, so they are the present files of the server's ensemble.
//   - Related: they have a transaction in common with the server, as its backup has.
//   - Diverged: they have one in common, and differ later, as the files of a restored copy do.
//   - Foreign: they differ, and have nothing in common.
//   - Unproven: nothing shows either.
type Finding struct {
	lineage.Relation
	Reason string // of Diverged and Foreign
}

// ErrOther is in the error of a Finding that is Diverged or Foreign.
var ErrOther = errors.New("another ensemble")

// Err says what speaks against taking the files for those of the server. It is nil for Prefix and Related.
func (f Finding) Err(files, server string) error {
	switch f.Relation {
	case lineage.Foreign:
		return fmt.Errorf("%s has the files of %w than that at %s: %s", files, ErrOther, server, f.Reason)
	case lineage.Diverged:
		return fmt.Errorf("%s has the files of %w than that at %s, though the two began with the same data: %s", files, ErrOther, server, f.Reason)
	case lineage.Unproven:
		return fmt.Errorf("%s may have the files of another ensemble than that at %s: the two have no znode in common", files, server)
	}
	return nil
}

// A Server is the way to ask a running server for its evidence.
type Server struct {
	Session proto.SessionID // that the caller has there; 0 without a session
	Sample  func(context.Context) (lineage.Znodes, error)
	Lineage func(context.Context) lineage.Lineage // the zero value if the server does not tell
}

// Compare relates files to a server. A damaged file proves nothing, and is no error here.
func Compare(ctx context.Context, files *past.Files, server Server) (Finding, error) {
	s, err := newSearch(ctx, files, server.Session)
	if err != nil {
		return Finding{}, err
	}
	// This comes before the sample, so that the server cannot be behind its own files.
	s.readEnd()
	if s.sessionLogged {
		return Finding{Relation: lineage.Prefix}, nil
	}
	sample, err := server.sampleAfter(ctx, s.end)
	if err != nil {
		return Finding{}, err
	}
	s.lookFor(sample)
	if err := ctx.Err(); err != nil {
		return Finding{}, err
	}
	switch reason := s.difference(sample); {
	case s.sessionLogged:
		return Finding{Relation: lineage.Prefix}, nil
	case reason != "" && s.common:
		return Finding{lineage.Diverged, reason}, nil
	case reason != "":
		return Finding{lineage.Foreign, reason}, nil
	case s.common:
		return Finding{Relation: lineage.Related}, nil
	}
	return compareLineages(s.lineageID(), server.Lineage(ctx)), nil
}

// sampleAfter gives the server a moment to reach z, since the end of a log may not be committed yet.
func (s Server) sampleAfter(ctx context.Context, z proto.Zxid) (lineage.Znodes, error) {
	const attempts, pause = 4, 100 * time.Millisecond
	for i := 1; ; i++ {
		sample, err := s.Sample(ctx)
		if err != nil || sample.Zxid >= z || i == attempts {
			return sample, err
		}
		time.Sleep(pause)
	}
}

// compareLineages decides for files with the settled id, whose content shows nothing.
func compareLineages(id string, server lineage.Lineage) Finding {
	switch {
	case id == "" || !server.Settled:
	case id == server.ID || id == server.Origin.Continues:
		return Finding{Relation: lineage.Related}
	case server.Origin.Kind == lineage.Empty: // any other origin may be an earlier state of the files
		return Finding{lineage.Foreign, fmt.Sprintf("the files have the lineage %s, and the server has %s", id, server.ID)}
	}
	return Finding{Relation: lineage.Unproven}
}
