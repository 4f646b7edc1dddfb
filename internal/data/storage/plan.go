// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"fmt"
	"slices"

	"paddock/proto"
)

// Directory is the input of PlanRecovery.
type Directory struct {
	Logs      []File // ascending; Usable matters only if no snapshot is usable
	Snapshots []File // ascending

	TrustEmpty bool // logs without a snapshot are replayed from nothing
	MayCreate  bool // an empty directory is an empty database
}

// Plan is what a recovery will do, before anything is read in full or changed.
type Plan struct {
	Load    []File // snapshots to try, in this order, until one can be read
	Skip    []File // incomplete snapshots; the log must cover them
	Logs    []File // all logs, ascending; From chooses
	Remove  []File // empty newest logs, which a crashed server created and never wrote
	Nothing bool   // there is no snapshot
	Empty   bool   // there is no log either
	Trusted bool   // an empty database counts as valid state
}

// maxCandidates is how many snapshots are tried, as in Apache.
const maxCandidates = 100

// PlanRecovery decides what to load and to replay
// (docs/protocol/recovery.md#loading), or returns why the directory cannot be used.
func PlanRecovery(d Directory) (Plan, error) {
	p := Plan{Logs: d.Logs, Trusted: true}
	for n := len(p.Logs); n > 0 && p.Logs[n-1].Size == 0; n-- {
		p.Remove = append(p.Remove, p.Logs[n-1])
		p.Logs = p.Logs[:n-1]
	}
	for i := len(d.Snapshots) - 1; i >= 0; i-- {
		switch f := d.Snapshots[i]; {
		case f.Usable && len(p.Load) < maxCandidates:
			p.Load = append(p.Load, f)
		case !f.Usable && f.Size > 0 && len(p.Load) == 0:
			p.Skip = append(p.Skip, f)
		}
	}
	if len(p.Load) > 0 {
		return p, nil
	}
	p.Nothing = true
	logged := slices.ContainsFunc(p.Logs, isUsable)
	switch {
	case logged && !d.TrustEmpty:
		return p, fmt.Errorf("storage: %w, but %s holds transactions (restore a snapshot; if these logs are of a 3.4 server that never wrote one, start once with zookeeper.snapshot.trust.empty=true)",
			ErrNoSnapshot, p.Logs[len(p.Logs)-1].Path)
	case !logged && len(p.Skip) > 0:
		// Apache's server starts with an empty database here and loses the data.
		return p, fmt.Errorf("storage: %w: %s is incomplete and there is no log (restore it, or remove it to start with an empty database)",
			ErrNoSnapshot, p.Skip[0].Path)
	case !logged:
		p.Empty, p.Trusted = true, d.MayCreate
	}
	return p, nil
}

// From returns the logs that may hold transactions after z: the newest that begins at or
// before z, and all later ones.
func (p Plan) From(z proto.Zxid) []File {
	first := 0
	for i, l := range p.Logs {
		if l.Zxid <= z {
			first = i
		}
	}
	return p.Logs[first:]
}
