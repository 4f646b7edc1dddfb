// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"fmt"
	"path/filepath"

	"paddock/internal/vfs"
	"paddock/proto"
)

// logFile is one open log.
type logFile struct {
	vfs.File
	path string
	end  int64 // of the last entry
	pad  *padder
}

// nextFile ends the current file, if any, and creates the one that begins with first.
func (l *Log) nextFile(first proto.Zxid) error {
	l.rollFile()
	for l.err == nil && l.file == nil {
		if err := l.create(first); err != nil && !l.makeRoom(err) {
			l.fail(err)
		}
	}
	return l.err
}

// create starts the file of first.
func (l *Log) create(first proto.Zxid) error {
	s := l.store
	path := filepath.Join(s.logDir, hexName(logPrefix, first))
	if err := s.refuseOverwrite(path); err != nil {
		return err
	}
	h, err := vfs.Create(s.fs, path)
	if err != nil {
		return fmt.Errorf("storage: %w", withFree(s.fs, s.logDir, err))
	}
	if _, err := h.WriteAt(logHeader, 0); err != nil {
		h.Close()
		s.fs.Remove(path)
		return l.explainAt("write", path, 0, err)
	}
	l.file = &logFile{File: h, path: path, end: logHeaderSize, pad: startPadder(s, path, logHeaderSize)}
	l.files++
	l.unlisted = true
	return nil
}

// refuseOverwrite returns an error if path is a log with transactions in it,
// which no recovery leaves where the next one must go.
func (s *Store) refuseOverwrite(path string) error {
	if ok, err := vfs.Exists(s.fs, path); !ok {
		return err
	}
	stop := errors.New("one is enough")
	_, err := ReadLog(s.fs, path, s.opt.MaxBuffer, func(Entry) error { return stop })
	if errors.Is(err, stop) {
		return fmt.Errorf("storage: %s exists and holds transactions; it is not overwritten", path)
	}
	return err
}

// Roll ends the current file, synced, and begins to count anew for
// WantsSnapshot; the next Append starts a new file and tells if this failed.
func (l *Log) Roll() {
	l.drawLimits()
	l.rollFile()
}

// rollFile is Roll without a snapshot.
func (l *Log) rollFile() {
	if l.Sync() != nil || l.file == nil {
		return
	}
	f := l.file
	l.file = nil
	l.closing.Go(func() { l.store.endFile(f) })
}

// endFile cuts a file's padding and closes it. Entries are durable already, and
// readers don't mind padding, so a failure is only told.
func (s *Store) endFile(f *logFile) {
	f.pad.stop()
	size, err := f.Size()
	if err == nil && size > f.end {
		err = f.Truncate(f.end)
	}
	if e := f.Close(); err == nil {
		err = e
	}
	if err != nil {
		s.log.Warn("could not truncate the padding of a finished log", "file", f.path, "error", err)
	}
}

// rest ends the current file, if there is one, and waits until nobody writes to
// any.
func (l *Log) rest() error {
	l.rollFile()
	l.closing.Wait()
	return l.err
}

// resume continues after a recovery, or a truncation, in a new file.
func (l *Log) resume(last proto.Zxid, txns int, bytes int64, files int) {
	l.last, l.resumed = max(last, 0), true
	l.txns, l.bytes, l.files = int64(txns), bytes, files
	l.publish(flushed{last: l.last})
}

// Close syncs, cuts the padding and closes. A dead Log's file is cut to what is
// durable. Closing twice does nothing.
func (l *Log) Close() error {
	if l.err == errLogClosed {
		return nil
	}
	err := l.Sync()
	if f := l.file; f != nil {
		l.file = nil
		if err == nil {
			l.store.endFile(f)
		} else {
			f.pad.stop()
			l.disown(f)
			f.Close()
		}
	}
	l.closing.Wait()
	if l.err == nil {
		l.err = errLogClosed
	}
	return err
}

// disown takes out of a dead Log's file what was never acknowledged. The system
// may keep in memory what it could not write and count it as written: the next
// server would read it, sync it in vain and build on it. If this fails too there
// is nothing left to do.
func (l *Log) disown(f *logFile) {
	end := int64(0)
	if d := l.durable(); d.path == f.path {
		end = d.end
	}
	f.Truncate(end)
}
