// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"paddock/internal/data/datadir"
	"paddock/internal/data/lineage"
	"paddock/internal/data/storage"
	"paddock/internal/sys/memlimit"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

const adviceMounts = "Check dataDir, dataLogDir and their mounts before the next start."

const adviceNewMember = "If this server is new, create dataDir and write the N of its server.N line to myid. " +
	"If it has had data, do not create dataDir. "

const adviceRenamed = "If version-2 was renamed, move it back. If dataDir or dataLogDir was renamed, " +
	"move it back or configure its new path. Do not stop any server until all affected servers are fixed. " +
	"A server whose directory stays renamed exits when it needs a new log file, and can restart empty. " +
	"If nothing was renamed: "

// stored is what a server's files say. A field is zero if it is unknown.
type stored struct {
	snapshotSize  int64 // bytes of the newest
	acceptedEpoch int64
	storedCard    *lineage.Card
	history       *history
}

// unlessRenamed puts adviceRenamed before advice if a running server's version-2 directory is missing.
func (s *server) unlessRenamed(advice string) string {
	if s.up && (isMissing(datadir.Files(s.cfg.DataDir)) || isMissing(datadir.Files(s.cfg.DataLogDir))) {
		return adviceRenamed + advice
	}
	return advice
}

func isMissing(path string) bool {
	_, err := os.Stat(path)
	return errors.Is(err, fs.ErrNotExist)
}

// repairAdvice says how to replace damaged or missing files. A server that every quorum needs must not be emptied.
func (s *server) repairAdvice() string {
	if set := &s.cfg.Ensemble; s.cfg.Distributed() && (set.Observer || len(set.Members.Voters()) > 2) {
		return s.unlessRenamed("First check with paddock status that the other voters have a leader and are ready " +
			"without this one. If they are ready, stop this server, move its version-2 directories away and start it " +
			"again to resync from the leader. If they are not, leave this server's files alone, " +
			"and start the voters whose files are intact. If those are too few for a quorum, " +
			"copy all data directories, and see docs/recovery/cluster.md#rebuild-the-cluster-from-one-server.")
	}
	return s.unlessRenamed("If the server is still running, do not stop it. It restores deleted files automatically " +
		"(unless repair.enabled=false), and paddock admin snapshot replaces corrupt ones. If it has stopped, " +
		"put the right files back, restore a backup, or see paddock log repair --help.")
}

// checkFiles reads the logs, the tree and the epochs. The server may be writing them.
func (e *exam) checkFiles(s *server) {
	if e.skips("logs") {
		e.unchecked(s, "with --skip logs no data file is read", "lineage", "digests", "epochs", "maxbuffer", "sequence")
		return
	}
	c := s.cfg
	refuses := e.checkDecision(s)
	e.Progress.Start("reading", 0, "bytes")
	src, err := storage.OpenDirs(vfs.Counted(e.ctx, e.fs, e.Progress.Add), c.DataDir, c.DataLogDir)
	if err != nil {
		if !refuses {
			e.find(failure, "logs", s, "%s", plain(err)).advise(s.unlessRenamed(adviceMounts))
		}
		return
	}
	snapshots, err1 := src.Snapshots()
	logs, err2 := src.Logs()
	if err := cmp.Or(err1, err2); err != nil && !errors.Is(err, fs.ErrNotExist) {
		e.fileError(s, failure, "logs", err)
		return
	}
	if len(snapshots) > 0 {
		s.snapshotSize = snapshots[len(snapshots)-1].Size
	}
	var last proto.Zxid
	switch {
	case len(snapshots)+len(logs) > 0:
		last = e.checkData(s, src, logs)
	case !filepath.IsAbs(c.DataDir):
		e.unchecked(s, "dataDir is relative, and has no data here: change to the server's working directory", "logs")
	case s.Mode == "":
		e.unchecked(s, c.DataDir+" has no data: unless the server is new, check its mount, "+
			"and move back a renamed directory before you start it", "logs")
	default:
		e.find(failure, "logs", s, "the server runs, but %s has no snapshot and no log", c.DataDir).advise(s.repairAdvice())
	}
	if c.Distributed() {
		e.checkEpochFiles(s, src, last)
	}
}

// checkData returns the last zxid of the files, or 0.
func (e *exam) checkData(s *server, src *storage.Source, logs []storage.File) proto.Zxid {
	level := warning // of damage that a start does not meet
	last, err := e.checkTree(s, src)
	if errors.Is(err, memlimit.ErrLow) {
		level = failure
		e.unchecked(s, err.Error(), "logs", "digests", "maxbuffer", "sequence")
	} else if err != nil {
		level = failure
		e.fileError(s, level, "logs", err)
		e.unchecked(s, "the tree cannot be loaded", "digests", "maxbuffer", "sequence")
	}
	checks, err := src.CheckLogs()
	if err != nil {
		e.fileError(s, failure, "logs", err)
	}
	for i, c := range checks {
		misnamed := func(f storage.File) bool { return f.Path == c.Path && c.Entries > 0 && f.Zxid != c.First }
		switch {
		case slices.ContainsFunc(logs, misnamed):
			e.find(level, "logs", s, "%s was renamed or belongs to another server: its first transaction is %s", c.Path, c.First).
				advise("Give it its old name, or move it away if it is another server's. Servers select logs by name.")
		case c.Err != nil:
			e.fileError(s, level, "logs", c.Err)
		case c.Gap != "" && i > 0 && src.Notes().RestoredBetween(checks[i-1].Last, c.First):
		case c.Gap != "" && c.First-1 <= datadir.RepairedAt(e.fs, datadir.Files(s.cfg.DataDir)):
			e.find(note, "logs", s, "a repair left a gap in the history before %s: %s", c.Path, c.Gap).
				advise("The current data is complete, but undo cannot reach across the gap.")
		case c.Gap != "" && !s.cfg.Distributed(): // a member has a gap after it has copied the leader's tree
			e.find(warning, "logs", s, "a log is missing before %s: %s", c.Path, c.Gap).
				advise("A later snapshot covers the gap, but recovery from an older snapshot would fail. " +
					"A gap is normal after a restore; otherwise, put the log back or make a backup.")
		case c.Torn != "" && i == len(checks)-1 && s.state() == "down": // a running server may be in a write
			advice := "After a crash, just start the server: that write was not acknowledged. If the file is a copy, copy it again."
			if c.MayHideEntries() {
				advice = "Unless the power failed, transactions after that offset may have been acknowledged. " +
					"The next start discards them, so check the disk, and first restore the file from a backup if you can."
			}
			e.find(warning, "logs", s, "%s is torn at offset %d: %s", c.Path, c.Offset, c.Torn).advise(advice)
		}
	}
	return last
}

func (e *exam) fileError(s *server, level, check string, err error) {
	if errors.Is(err, fs.ErrPermission) {
		e.unchecked(s, plain(err)+": "+s.permissionHint(), check)
	} else if level == warning {
		e.find(level, check, s, "%s", plain(err)).advise("The server starts without this file. Check the disk, and make a backup.")
	} else {
		e.find(level, check, s, "%s", plain(err)).advise(s.repairAdvice())
	}
}

// plain returns an error of storage without its prefix and its advice.
func plain(err error) string {
	text := strings.TrimPrefix(err.Error(), "storage: ")
	if e, ok := errors.AsType[*storage.CorruptError](err); ok {
		text = strings.Replace(text, " ("+e.Hint+")", "", 1)
	}
	if e, ok := errors.AsType[*storage.GapError](err); ok {
		text = strings.Replace(text, " ("+e.Hint+")", "", 1)
	}
	return text
}

// checkEpochFiles checks that logged <= current <= accepted. A server raises them from right to
// left, so they are read from left to right.
func (e *exam) checkEpochFiles(s *server, src *storage.Source, last proto.Zxid) {
	logged := int64(last.Epoch())
	read := func(name string) (int64, error) {
		epoch, err := src.ReadEpoch(name)
		if errors.Is(err, fs.ErrNotExist) { // a start creates it
			return logged, nil
		}
		return epoch, err
	}
	current, err1 := read(storage.CurrentEpoch)
	accepted, err2 := read(storage.AcceptedEpoch)
	s.acceptedEpoch = accepted
	switch err := cmp.Or(err1, err2); {
	case err != nil:
		e.fileError(s, failure, "epochs", err)
	case max(accepted, logged) < current:
		e.find(failure, "epochs", s, "acceptedEpoch is %d, but currentEpoch is %d and the data ends in epoch %d", accepted, current, logged).
			advise(s.repairAdvice())
	case current < logged:
		e.find(warning, "epochs", s, "currentEpoch is %d, but the data ends in epoch %d", current, logged).
			advise("A crash can cause this. paddock corrects it at its next start. For Apache ZooKeeper, " +
				"write the data's epoch to the currentEpoch file.")
	case accepted < logged:
		e.find(warning, "epochs", s, "acceptedEpoch is %d, but the data ends in epoch %d", accepted, logged).
			advise("paddock corrects it at its next start. For Apache ZooKeeper, " +
				"write the data's epoch to the acceptedEpoch file.")
	}
}
