// SPDX-License-Identifier: Apache-2.0

package server

import (
	"fmt"
	"log/slog"

	"paddock/internal/config"
	"paddock/internal/data/datadir"
	"paddock/internal/data/treefile"
	"paddock/internal/sys/vfs"
)

// This file has the two decisions of a start. The first sees the names of the files, and the second their content.

// Decide says whether the server of cfg may start on directories with the given facts, and makes cfg obey
// the decision. It rewrites myid, to see whether that is possible.
func Decide(cfg *config.Config, facts datadir.Facts, log *slog.Logger) (datadir.Decision, error) {
	managed := cfg.Ensemble.DesiredMembers != nil
	if managed && cfg.Distributed() {
		facts.MyIDFixed = datadir.ProbeMyID(vfs.OS, cfg.DataDir)
	}
	d := datadir.Decide(facts, cfg.Start())
	if err := d.LaunchErr(); err != nil {
		return d, err
	}
	cfg.Obey(d)
	switch {
	case d.Members == datadir.Unguarded:
		log.Warn(facts.MyIDFixed.Error())
	case d.Members == datadir.Fixed && managed:
		log.Warn("members.managed has no effect, so the membership changes only through reconfig: " +
			facts.MyIDFixed.Error())
	}
	return d, nil
}

// load fills the tree from the data directory, and decides whether the server may go on with what was there.
func (s *Server) load(disk vfs.FS) (start datadir.Decision, err error) {
	facts := datadir.Inspect(disk, s.cfg.DataDir, s.cfg.DataLogDir)
	if err := s.store.CheckOldLogs(); err != nil {
		return start, err
	}
	load := treefile.RecoverAlone
	if s.cfg.Distributed() {
		load = treefile.Recover
	}
	if s.Recovered, err = load(s.store, s.tree, s.log); err != nil {
		return start, err
	}
	if err := s.Recovered.CheckMissingLog(); err != nil && s.cfg.DigestEnforced {
		v := s.tree.View(0)
		defer v.Close()
		return start, fmt.Errorf("%w%s", err, treefile.EncodingHint(v))
	}
	if err := s.store.CheckMixedFiles(s.Recovered); err != nil && s.cfg.DigestEnforced {
		return start, err
	}
	// The store has read the files, and has used up the file initialize. The decision must agree with what it has found.
	facts.Empty = s.Recovered.Empty
	facts.Initialize = !s.Recovered.Untrusted
	start = datadir.Decide(facts, s.cfg.Start())
	return start, start.Err
}
