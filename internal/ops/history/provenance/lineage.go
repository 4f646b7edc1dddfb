// SPDX-License-Identifier: Apache-2.0

package provenance

import (
	"context"
	"encoding/json"

	"paddock/internal/consensus/diag"
	"paddock/internal/data/lineage"
	"paddock/internal/data/storage"
	"paddock/internal/ops/evidence"
	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/probe/words"
	"paddock/proto"
)

// This file is the only collector that knows how members record their history.

type (
	// A Txn identifies a transaction by its zxid and its time.
	Txn = lineage.Txn
	// A Sample is the transactions that have created and set a few znodes of a running server.
	Sample = lineage.Znodes
)

const maxSampled = lineage.MaxZnodes

// timeOf returns the time of a logged transaction without decoding it. ok is false if the entry is too short.
func timeOf(e storage.Entry) (ms int64, ok bool) {
	t, ok := lineage.TxnOf(e.Zxid, e.Payload)
	return t.Time, ok
}

// lineageOf returns the zero value unless a quorum has agreed on the id.
func lineageOf(note *lineage.Lineage) evidence.Lineage {
	if note == nil || !note.Settled {
		return evidence.Lineage{}
	}
	l := evidence.Lineage{ID: note.ID, BeganEmpty: note.Origin.Kind == lineage.Empty}
	if note.Origin.Continues != "" {
		l.Predecessors = []string{note.Origin.Continues}
	}
	return l
}

// LineageOfFiles returns the lineage of a member's files. A note that cannot be read proves nothing.
func LineageOfFiles(src *storage.Source) evidence.Lineage {
	dir, _ := src.Notes().ReadLineage()
	return lineageOf(dir.File)
}

// RestoresOfFiles returns the zxids of the snapshots that an offline restore has written, or an online restore of a
// standalone server.
func RestoresOfFiles(src *storage.Source) []proto.Zxid {
	zxids := src.Notes().Restores()
	if dir, _ := src.Notes().ReadLineage(); dir.File != nil && dir.File.Origin.Kind == lineage.Restored {
		zxids = append(zxids, dir.File.Origin.Zxid)
	}
	return zxids
}

// LineageOfBackup returns the lineage of the member that the last run has copied. m may be nil.
func LineageOfBackup(m *manifest.Manifest) evidence.Lineage {
	if m == nil {
		return evidence.Lineage{}
	}
	return evidence.Lineage{ID: m.Marks[manifest.LineageMark]}
}

// lineageAt returns the lineage of a member that allows the word diag.
func lineageAt(ctx context.Context, w words.Client, addr string) evidence.Lineage {
	if srvr, _ := w.Srvr(ctx, addr); !srvr.Paddock || srvr.Mode == "standalone" {
		return evidence.Lineage{}
	}
	text, _ := w.Ask(ctx, addr, "diag")
	var d diag.Diagnostics
	if json.Unmarshal([]byte(text), &d) != nil || d.Lineage == nil {
		return evidence.Lineage{}
	}
	return lineageOf(&d.Lineage.Lineage)
}
