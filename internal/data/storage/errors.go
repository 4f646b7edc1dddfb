// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"fmt"
)

// A CorruptError reports damage that no crash explains. Acknowledged data may follow it.
type CorruptError struct {
	File   string
	Offset int64 // of the damaged entry or field
	What   string
	Hint   string // what the operator can do
	Err    error  // the cause, if there is one
	Magic  string // the file's magic number, if that is what is wrong
}

// IsLog reports whether a transaction log was read as a snapshot.
func (e *CorruptError) IsLog() bool { return e.Magic == logMagic }

// IsSnapshot reports whether an uncompressed snapshot was read as a transaction log.
func (e *CorruptError) IsSnapshot() bool { return e.Magic == snapMagic }

func (e *CorruptError) Error() string {
	s := fmt.Sprintf("%s: corrupt at offset %d: %s", e.File, e.Offset, e.What)
	if e.Err != nil {
		s += ": " + e.Err.Error()
	}
	if e.Hint != "" {
		s += " (" + e.Hint + ")"
	}
	return s
}

func (e *CorruptError) Unwrap() error { return e.Err }

// A GapError reports that transactions are missing from the history.
type GapError struct {
	File   string // where the gap ends
	Offset int64
	What   string
	Hint   string
}

func (e *GapError) Error() string {
	s := e.What
	if e.File != "" {
		s = fmt.Sprintf("%s, offset %d: %s", e.File, e.Offset, s)
	}
	return s + " (" + e.Hint + ")"
}

// A TooLongError reports that a file or a leader's stream is intact, but was written with
// a larger jute.maxbuffer than the reader's.
type TooLongError struct {
	File string
	Size int // bytes of the longest transaction, path or data in it
}

func (e *TooLongError) Error() string {
	return fmt.Sprintf("%s was written with a larger jute.maxbuffer: set it to %d or more", e.File, e.Size)
}

// Errors for a directory that cannot be used.
var (
	// ErrNoSnapshot: logs hold transactions, but there is no readable snapshot.
	ErrNoSnapshot = errors.New("no readable snapshot")
	// ErrNoDir: a directory is missing and may not be created.
	ErrNoDir = errors.New("directory is missing and zookeeper.datadir.autocreate is false")
	// ErrNotMade: a directory is missing and cannot be made.
	ErrNotMade = errors.New("directory cannot be made")
	// ErrUnwritable: a directory can't be written to.
	ErrUnwritable = errors.New("directory is not writable")
)

const (
	hintDamage = "nothing was changed; restore this file from a backup, or see paddock log repair and paddock snapshot repair; " + hintResync
	hintEpoch  = "nothing was changed; restore this file from a backup; " + hintResync
	hintResync = "a member of an ensemble can instead be wiped if other members have the data"
	hintLength = "nothing was changed; if jute.maxbuffer was larger when this was written, set it back, else restore this file from a backup"
	hintGap    = "nothing was changed; put the missing log or snapshot files back, or restore the directory from a backup"
	hintCopied = "if files were copied into the running server, stop it, move its version-2 directories away " +
		"and copy the files again"

	// A copy of only the newest snapshot and log is a common backup, and the log before it often has a
	// transaction that the snapshot lacks. So the operator may have no other backup to restore.
	hintMissing = "nothing was changed; put the missing log back, " +
		"or wipe this server if other members have the data. Otherwise " + AdviceAcceptLoss
)

// AdviceAcceptLoss says how to go on with files that lack transactions.
const AdviceAcceptLoss = "accept the loss of the missing transactions, and of later writes that depend on them: " +
	"run paddock snapshot repair SOURCE --accept-loss --output DIR, with the zoo.cfg or the backup as SOURCE, " +
	"move the server's version-2 directories away, and run paddock restore --from DIR --to ZOO.CFG"

func missingHeader(path string) error {
	return &CorruptError{File: path, What: "the header of the log is missing, and there are later logs", Hint: hintDamage}
}
