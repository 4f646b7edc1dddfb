// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"sync"

	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// An inventory tracks the files that this process has found or written, so that it can tell an operator's
// changes from its own. The zero value is empty.
type inventory struct {
	mu       sync.Mutex
	snapshot File            // the one that a restart would load
	logs     []File          // those that it would replay, ascending
	known    map[string]bool // by hexName; includes purged files, which a copy of the directory may still have
}

// add records a snapshot or log. It must be the newest of its kind.
func (v *inventory) add(prefix string, f File) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.known == nil {
		v.known = map[string]bool{}
	}
	v.known[hexName(prefix, f.Zxid)] = true
	if prefix == logPrefix && f.Ext == "" { // log.1.bak is the operator's to delete
		v.logs = append(v.logs, f)
	} else if prefix == snapPrefix && f.Usable {
		v.snapshot = f
	}
	v.logs = Plan{Logs: v.logs}.From(v.snapshot.Zxid)
}

// forgetLogs records that a restart no longer needs the logs that begin at or before z.
func (v *inventory) forgetLogs(z proto.Zxid) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.logs = slices.DeleteFunc(v.logs, func(f File) bool { return f.Zxid <= z })
}

func (v *inventory) needed() []File {
	v.mu.Lock()
	defer v.mu.Unlock()
	return append([]File{v.snapshot}, v.logs...)
}

func (v *inventory) knows(prefix string, f File) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.known[hexName(prefix, f.Zxid)]
}

// takeInventory lists the files after a recovery or a truncation.
func (s *Store) takeInventory() error {
	logs, snapshots, err := s.purgeable()
	s.files.forgetLogs(Latest)
	for _, f := range snapshots {
		s.files.add(snapPrefix, f)
	}
	for _, f := range logs {
		s.files.add(logPrefix, f)
	}
	return err
}

// MissingFile returns the path of a file that a restart needs and that was deleted or overwritten, or "".
// It must not run concurrently with a snapshot, Recover, Truncate or Supersede.
func (s *Store) MissingFile() string {
	current := s.txns.durable()
	for _, f := range s.files.needed() {
		_, err := s.fs.Stat(f.Path)
		lost := errors.Is(err, fs.ErrNotExist) || (f.Path == current.path && s.wasOverwritten(current))
		if lost && f.Path != "" {
			return f.Path
		}
	}
	return ""
}

// wasOverwritten reports whether the current log lacks its first or last durable byte, as after rsync or
// logrotate's copytruncate. An I/O error proves nothing.
func (s *Store) wasOverwritten(log flushed) bool {
	h, err := vfs.Open(s.fs, log.path)
	if err != nil {
		return false
	}
	defer h.Close()
	return lacksByte(h, logMagic[0], 0) || lacksByte(h, endMark, log.end-1)
}

func lacksByte(f io.ReaderAt, want byte, offset int64) bool {
	var got [1]byte
	_, err := f.ReadAt(got[:], offset)
	return got[0] != want && (err == nil || err == io.EOF)
}

// CheckOwnFiles returns an error if the newest snapshot or log comes from somewhere else, such as a restore.
func (s *Store) CheckOwnFiles() error {
	for _, kind := range []struct{ dir, prefix string }{{s.snapDir, snapPrefix}, {s.logDir, logPrefix}} {
		files, _, err := s.list(kind.dir, kind.prefix)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if n := len(files); n > 0 && !s.files.knows(kind.prefix, files[n-1]) {
			return foreignFileError(files[n-1])
		}
	}
	// Names are not enough, because every new server has snapshot.0 and log.1.
	logs, _, _ := s.logs() // listed without an error above, unless the directory is missing
	if n := len(logs); n > 0 && s.hasUnknownTxns(logs[n-1]) {
		return foreignFileError(logs[n-1])
	}
	return nil
}

// hasUnknownTxns reports whether a log has a later zxid than this server has appended. It judges a damaged
// log by its readable part.
func (s *Store) hasUnknownTxns(log File) bool {
	found := errors.New("found an unknown transaction")
	_, err := readLog(s.fs, log.Path, AnyLength, s.index.before(log.Path, Latest), wholeFile, func(e Entry) error {
		if e.Zxid > s.txns.lastAppended() {
			return found
		}
		return nil
	})
	return errors.Is(err, found)
}

func foreignFileError(f File) error {
	return fmt.Errorf("this server did not write %s: restart the server to load the copied-in files, "+
		"or move them away to keep the data that is in memory", f.Path)
}
