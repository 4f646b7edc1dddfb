// SPDX-License-Identifier: Apache-2.0

package digestcheck

import (
	"fmt"

	"paddock/proto"
)

// Status is what a server knows of its tree. It travels with the server's votes, and a note keeps
// it across restarts. The field excused of paddock e7dcb21 is ignored: MayLead derives that fact.
type Status struct {
	Epoch   int64      `json:"epoch"`
	Zxid    proto.Zxid `json:"zxid"` // where the tree differs, or up to where it is the leader's; -1 if that is unknown
	Differs bool       `json:"differs,omitempty"`

	// Led says that the server has stepped down because a quorum differed from its tree. The flag
	// stays until a quorum has the server's tree, or the server has copied another.
	Led bool `json:"led,omitempty"`
	// Outvoted says that the leader's tree has won, and that this server has not copied it yet.
	Outvoted bool `json:"outvoted,omitempty"`
	// Copied says that the server has once copied a tree, for a difference that arose in service.
	Copied bool `json:"copied,omitempty"`
	// BroughtAlong says that the tree has differed ever since it came from another program, or from incomplete logs.
	BroughtAlong bool `json:"brought_along,omitempty"`
}

// WithGapBefore returns the initial status of a server that seems to lack transactions before the log that
// begins at z. An earlier doubt takes precedence. BroughtAlong keeps two such servers from deposing a healthy leader.
func (s Status) WithGapBefore(z proto.Zxid) Status {
	if s.InDoubt() {
		return s
	}
	return Status{Zxid: z, Differs: true, BroughtAlong: true, Copied: s.Copied}
}

// SuspectsGap reports whether s comes from WithGapBefore. The first comparison with a leader ends that, by setting Epoch.
func (s Status) SuspectsGap() bool { return s.Differs && s.BroughtAlong && s.Epoch == 0 && s.Zxid > 0 }

// AdviceGap tells the operator what to do while Status.SuspectsGap is true for this server or for a voter that it needs.
const AdviceGap = "Start all voters, and do not wipe any. A voter with intact logs can lead only if it has the " +
	"latest writes. If none has them, restore the missing transaction log on an affected server and restart that " +
	"server, or accept the loss by restarting it with digest.enforce=false. If no voter with intact logs appears " +
	"within syncLimit, a majority that is missing the log will serve incomplete data. " +
	"See docs/operate/ensembles.md#a-missing-transaction-log"

// A claim is what speaks for a server's tree. A greater claim is a better one.
type claim int

const (
	outvoted claim = iota // the leader's tree has won
	yields                // the tree has never agreed with a leader's, or a quorum has differed from it
	objects               // the tree has agreed before and differs now, so the leader may be the wrong one
	sound                 // nothing is known against the tree
)

func (s Status) claim() claim {
	switch {
	case !s.InDoubt():
		return sound
	case s.Outvoted:
		return outvoted
	case s.Led, s.BroughtAlong:
		return yields
	}
	return objects
}

// InDoubt reports whether the tree may be wrong.
func (s Status) InDoubt() bool { return s.Differs || s.Led }

// Out reports whether the server waits for an operator. A second difference points to its memory or
// its disk, which another copy would not mend.
func (s Status) Out() bool { return s.Outvoted && s.Copied }

// NeedsNote reports whether a restart must not forget s.
func (s Status) NeedsNote() bool { return s.InDoubt() || s.Copied || s.BroughtAlong }

// Problem describes a difference for the operator, or returns "".
func (s Status) Problem() string {
	switch {
	case !s.Differs:
		return ""
	case s.SuspectsGap():
		return fmt.Sprintf("its digests suggest that the transaction log before log.%x is missing or incomplete, "+
			"so it is waiting to resync from a healthy leader", uint64(s.Zxid))
	case s.Out():
		return "its data differs from the quorum's again after a resync (repeated digest mismatch), so it stays out of the ensemble"
	case s.BroughtAlong:
		return "its data differed from the leader's on joining (digest mismatch after " +
			"a migration or a lost transaction log), so it is resyncing from the leader"
	case s.Outvoted:
		return "its data differs from the quorum's (digest mismatch), so it is resyncing from the leader"
	case s.Led:
		return "its data differed from that of most members (digest mismatch), so it stepped down as leader"
	}
	return "its data differs from the leader's (digest mismatch), and no quorum has confirmed either copy yet"
}
