// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"

	"paddock/internal/data/datadir"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// Names of the epoch files, which only members of an ensemble write. A
// standalone server leaves those of an ensemble's directory as they are.
const (
	AcceptedEpoch = datadir.AcceptedEpoch
	CurrentEpoch  = datadir.CurrentEpoch
)

// ReadEpoch returns the number in an epoch file; the error is fs.ErrNotExist if
// there is no such file.
func (s *Store) ReadEpoch(name string) (int64, error) {
	path := filepath.Join(s.snapDir, name)
	b, err := vfs.ReadFile(s.fs, path)
	if err != nil {
		return 0, err
	}
	line, _, _ := strings.Cut(string(b), "\n")
	v, err := strconv.ParseInt(strings.TrimSuffix(line, "\r"), 10, 64)
	if err != nil {
		return 0, &CorruptError{File: path, What: "not a number", Hint: hintEpoch, Err: err}
	}
	return v, nil
}

// WriteEpoch makes epoch the durable content of an epoch file.
func (s *Store) WriteEpoch(name string, epoch int64) error {
	text := s.EpochText(name, epoch)
	if err := s.SaveMarker(name, text, s.writeEpochFile); err != nil {
		return fmt.Errorf("storage: %s: %w", name, err)
	}
	return nil
}

// writeEpochFile writes in place where that is safe, since an election waits for each flush
// (docs/internals/decisions/0019-an-election-waits-for-two-flushes.md).
func (s *Store) writeEpochFile(path string, text []byte) error {
	// Apache's server may take a NAME.tmp that a crash has left for the epoch. A rename removes that file.
	leftOver, err := vfs.Exists(s.fs, path+".tmp")
	if err == nil && !leftOver && s.epochsListed.Load() {
		done, err := vfs.Overwrite(s.fs, path, text)
		if done || err != nil {
			return err
		}
	}
	err = vfs.WriteFileAtomic(s.fs, path, text)
	s.epochsListed.Store(err == nil) // it has flushed the directory, or may have left a rename unflushed
	return err
}

// LoadEpochs reads the epoch files of an ensemble member whose history ends at lastZxid
// (docs/protocol/storage-format.md#epoch-files). It creates a missing file from the epoch of
// lastZxid.
//
// The history ends in a later epoch than currentEpoch if the server died between saving
// the two. Apache's server then starts only if currentEpoch.tmp names that epoch, although
// it may have died before writing that file. A transaction of epoch e is logged only after
// the whole initial history of e's leader, and that is all that currentEpoch = e claims.
// So LoadEpochs sets currentEpoch to e. It refuses an acceptedEpoch below currentEpoch.
func (s *Store) LoadEpochs(lastZxid proto.Zxid) (accepted, current int64, err error) {
	logged := int64(max(lastZxid, 0).Epoch())
	accepted, err = s.ReadEpoch(AcceptedEpoch)
	noAccepted := errors.Is(err, fs.ErrNotExist)
	if err != nil && !noAccepted {
		return 0, 0, fmt.Errorf("storage: %w", err)
	}
	current, err = s.ReadEpoch(CurrentEpoch)
	noCurrent := errors.Is(err, fs.ErrNotExist)
	if err != nil && !noCurrent {
		return 0, 0, fmt.Errorf("storage: %w", err)
	}
	// A live copy or a restore can leave a stale file. The log proves that its last epoch was accepted.
	noAccepted = noAccepted || accepted < logged
	if noAccepted {
		accepted = logged
	}
	before := current
	switch {
	case noCurrent:
		current = logged
	case current < logged:
		current = max(logged, s.unfinishedEpoch(accepted))
	}
	path := func(name string) string { return filepath.Join(s.snapDir, name) }
	if accepted < current {
		return 0, 0, fmt.Errorf("storage: %w", &CorruptError{File: path(AcceptedEpoch),
			What: fmt.Sprintf("the accepted epoch is %d, less than the current one, %d", accepted, current), Hint: hintEpoch})
	}
	if noAccepted {
		if err := s.WriteEpoch(AcceptedEpoch, accepted); err != nil {
			return 0, 0, err
		}
	}
	if noCurrent || current != before {
		if !noCurrent {
			s.log.Warn("the log ends in a later epoch than currentEpoch: the server crashed before saving the epoch",
				"file", path(CurrentEpoch), "was", before, "is", current)
		}
		if err := s.WriteEpoch(CurrentEpoch, current); err != nil {
			return 0, 0, err
		}
	}
	// The last server may have ended between a rename and the flush of the directory. A power failure
	// would then bring the old file back, and lose whatever was written into the new one.
	if !s.epochsListed.Load() {
		if err := s.fs.SyncDir(s.snapDir); err != nil {
			return 0, 0, fmt.Errorf("storage: %w", err)
		}
		s.epochsListed.Store(true)
	}
	return accepted, current, nil
}

// unfinishedEpoch returns the number in currentEpoch.tmp, if that epoch was accepted. The
// file is written after the epoch's history is saved. An incomplete file holds a smaller
// number, which is safe too.
func (s *Store) unfinishedEpoch(accepted int64) int64 {
	epoch, err := s.ReadEpoch(CurrentEpoch + ".tmp")
	if err != nil || epoch > accepted {
		return 0
	}
	return epoch
}
