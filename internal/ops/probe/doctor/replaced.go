// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"cmp"
	"slices"
	"time"

	"paddock/internal/consensus/diag"
	"paddock/internal/consensus/digestcheck"
	"paddock/internal/consensus/zab"
	"paddock/internal/data/datadir"
	"paddock/internal/data/storage"
)

// checkGivenUp reports a tree that differs and data that the server has given up. A running server
// knows best. Without its answer the files tell.
func (e *exam) checkGivenUp(s *server) {
	if d := s.diag; d != nil {
		e.checkDigestStatus(s, d.DigestStatus)
		e.checkRepairs(s, d.Repairs)
	}
	kept, err := e.kept(s)
	if err != nil {
		e.unchecked(s, plain(err), "logs")
	}
	for _, k := range kept {
		e.checkKept(s, k)
	}
	if s.cfg == nil {
		return
	}
	src, err := storage.OpenDirs(e.fs, s.cfg.DataDir, s.cfg.DataLogDir)
	if err != nil {
		return // checkFiles reports it
	}
	if status, err := zab.ParseDigestStatus(src.Notes().ReadDigestNote()); err != nil {
		e.unchecked(s, plain(err), "digests")
	} else if s.diag == nil && s.cfg.Distributed() && s.cfg.DigestEnforced {
		e.checkDigestStatus(s, status)
	}
}

func keepsFailing(r storage.RepairStatus) bool { return r.Failures > 1 }

func (e *exam) checkRepairs(s *server, r storage.RepairStatus) {
	switch {
	case keepsFailing(r) && !s.staysOut(): // a member that stays out is usually being wiped
		e.find(warning, "logs", s, "its data files were deleted or replaced, and it has failed to repair them %d times", r.Failures).
			advise(`Keep the server running, because a restart can lose writes. ` +
				`Fix the error that its log shows after "cannot repair the data files". ` +
				`If you renamed a directory, see docs/operate/storage.md#a-renamed-directory.`)
	case r.PreviousExists:
		e.find(note, "logs", s, "its data directory was switched to another directory while it was running").
			advise(storage.AdviceSwitched + ".")
	}
}

func (e *exam) checkDigestStatus(s *server, st zab.DigestStatus) {
	switch {
	case st.Differs && st.Out():
		e.find(failure, "digests", s, "%s", st.Problem()).
			advise("Check its memory and its disk. Then stop it, move its version-2 directories away and start it again.")
	case st.SuspectsGap():
		e.find(failure, "digests", s, "%s", st.Problem()).advise(digestcheck.AdviceGap + ".")
	case st.Differs:
		e.find(failure, "digests", s, "%s", st.Problem()).
			advise("Start all voters, so that a quorum can determine the correct data. If the mismatch persists: " + adviceDigests)
	case st.Copied:
		e.find(note, "digests", s, "its tree once differed (digest mismatch), and it has resynced from the leader").
			advise("After another mismatch it will refuse to serve. Find the cause, and then remove " + datadir.Version2 + "/" + datadir.DigestNote + " while it is stopped.")
	}
}

// agreesAgain reports whether a later comparison has cleared a server whose tree differed, and notes
// that. The sound members are in this state after a wrong leader.
func (e *exam) agreesAgain(s *server) bool {
	if s.diag == nil || s.diag.DigestStatus.Differs || s.diag.DigestStatus.Zxid <= 0 {
		return false
	}
	e.find(note, "digests", s, "it had a digest mismatch with a previous leader, but matches the current one").
		advise("Look for the cause on the server that had to resync.")
	return true
}

func (e *exam) checkKept(s *server, k storage.ReplacedData) {
	if k.Why == storage.WhyDamaged {
		e.find(warning, "logs", s, "at %s the server truncated its log at a corrupt block, after zxid %s", k.Time.Format(time.RFC3339), k.Zxid).
			advise("Unless the power had failed, check the disk: a standalone server may have lost acknowledged writes. " +
				"A copy of the log is kept in " + datadir.ReplacedDir + " for up to a day.")
	}
	if !k.Committed {
		return
	}
	level, how := warning, "For the command that restores it, see the server's log."
	if s.cfg != nil {
		how = "To restore it on all servers, run this " + storage.WhereToRestore + ": " + k.Command()
	}
	if k.Why == storage.WhyDiffered {
		how = "That data is probably incorrect or incomplete, so compare it first. " + how
	}
	if e.restoreExplains(k) { // an operator has asked for it
		level, k.Why = note, storage.WhyRestored
	}
	f := e.find(level, "logs", s, "at %s the server gave up its data up to zxid %s: %s", k.Time.Format(time.RFC3339), k.Zxid, k.Why)
	f.advise("If that was unintended, act within a day, before the saved copy is deleted. " + how)
}

// restoreExplains reports whether a restore has replaced k. Only the server that took the backup in
// knows of it. Its followers then give up the same history, or the part of it that they have.
func (e *exam) restoreExplains(k storage.ReplacedData) bool {
	explains := func(r storage.ReplacedData) bool {
		return r.Why == storage.WhyRestored && k.Zxid <= r.Zxid && r.Time.Sub(k.Time) <= maxClockOffset
	}
	return k.Why != storage.WhyDiffered && slices.ContainsFunc(e.servers, func(s *server) bool {
		kept, _ := e.kept(s) // checkGivenUp reports a failure
		return slices.ContainsFunc(kept, explains)
	})
}

// kept returns the histories that s has given up. Its files also say where they are.
func (e *exam) kept(s *server) ([]storage.ReplacedData, error) {
	if s.cfg == nil {
		return cmp.Or(s.diag, new(diag.Diagnostics)).Replaced, nil
	}
	src, err := storage.OpenDirs(e.fs, s.cfg.DataDir, s.cfg.DataLogDir)
	if err != nil {
		return nil, nil // checkFiles reports it
	}
	return src.Kept()
}
