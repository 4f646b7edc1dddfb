// SPDX-License-Identifier: Apache-2.0

// Package provenance collects the evidence of whose files these are, from the snapshots and logs of a server or a
// backup, and from a running server (docs/internals/decisions/0024-files-prove-their-ensemble.md).
//
// Package evidence weighs it. The files and the server may be Apache's. The package changes no znode and no file.
package provenance

import (
	"context"
	"time"

	"paddock/internal/ops/evidence"
	"paddock/internal/ops/history/past"
	"paddock/proto"
)

// A Server is the way to ask a running server for its evidence.
type Server struct {
	Addr    string          // its client port; "" if that is not known
	Session proto.SessionID // that the caller has there; 0 without a session
	Sample  func(context.Context) (Sample, error)
	Lineage func(context.Context) evidence.Lineage // the zero value if the server does not tell
}

// Relate relates files to a server. It collects no more evidence than that takes, the cheapest first.
// A damaged file proves nothing, and is no error here.
func Relate(ctx context.Context, files *past.Files, server Server) (evidence.Finding, error) {
	e := evidence.Evidence{Continued: runsAt(ctx, files, server.Addr)}
	if e.Continued {
		return evidence.Compare(e), nil
	}
	s, err := newSearch(ctx, files, server.Session)
	if err != nil {
		return evidence.Finding{}, err
	}
	e, err = s.collect(server)
	if err != nil {
		return evidence.Finding{}, err
	}
	if evidence.Compare(e).Relation == evidence.Unproven {
		e.Files = s.lineage()
		e.Server = server.Lineage(ctx)
	}
	return evidence.Compare(e), nil
}

// sampleAfter gives the server a moment to reach z, since the end of a log may not be committed yet.
func (s Server) sampleAfter(ctx context.Context, z proto.Zxid) (Sample, error) {
	const attempts, pause = 4, 100 * time.Millisecond
	for i := 1; ; i++ {
		sample, err := s.Sample(ctx)
		if err != nil || sample.Zxid >= z || i == attempts {
			return sample, err
		}
		time.Sleep(pause)
	}
}
