// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"bufio"
	"cmp"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"

	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// A LogCopy takes the entries of a new log file. See CopyLog.
type LogCopy struct {
	Entries int
	Last    proto.Zxid

	out   *bufio.Writer
	batch Batch
}

// CopyLog writes a log with the entries that fill adds, and the permissions of the file
// original. The log gets the name path once it is durable. If fill fails, nothing is left.
func CopyLog(fsys vfs.FS, original, path string, fill func(*LogCopy) error) error {
	return copyLog(fsys, original, path, os.ModePerm, fill)
}

func copyLog(fsys vfs.FS, original, path string, maxPerm os.FileMode, fill func(*LogCopy) error) error {
	info, err := fsys.Stat(original)
	if err != nil {
		return err
	}
	dir := filepath.Dir(path)
	tmp := filepath.Join(dir, "tmp-log."+rand.Text())
	h, err := fsys.OpenFile(tmp, os.O_WRONLY|os.O_CREATE|os.O_EXCL, info.Perm&maxPerm)
	if err != nil {
		return err
	}
	c := &LogCopy{out: bufio.NewWriterSize(h, scanBuffer)}
	c.out.Write(logHeader) // Flush reports an error
	err = fill(c)
	if err == nil {
		err = c.out.Flush()
	}
	if err == nil {
		err = h.Sync()
	}
	if err = cmp.Or(err, h.Close()); err == nil {
		err = fsys.Rename(tmp, path)
	}
	if err != nil {
		fsys.Remove(tmp)
		return err
	}
	return vfs.WithoutDirSync(fsys, func(string, error) {}).SyncDir(dir)
}

// Add appends e with the checksum of its content.
func (c *LogCopy) Add(e Entry) error {
	_, err := c.out.Write(c.frame(e))
	return err
}

// AddWithSum appends e with the given checksum.
func (c *LogCopy) AddWithSum(e Entry, sum uint64) error {
	b := c.frame(e)
	binary.BigEndian.PutUint64(b, sum)
	_, err := c.out.Write(b)
	return err
}

func (c *LogCopy) frame(e Entry) []byte {
	c.Entries, c.Last = c.Entries+1, e.Zxid
	c.batch.Reset()
	c.batch.AddPayload(e.Zxid, e.Payload)
	return c.batch.Buf
}

// ErrNoSuchZxid means that the files lack the transaction that was asked for.
var ErrNoSuchZxid = errors.New("no such transaction")

// ChopLog copies the entries of the log original up to last to path, and returns their number.
// Damage after that entry does not matter.
// The copy gets those of the original's permissions that are in maxPerm.
func ChopLog(fsys vfs.FS, original, path string, last proto.Zxid, maxPerm os.FileMode) (entries int, err error) {
	err = copyLog(fsys, original, path, maxPerm, func(c *LogCopy) error {
		_, err := ScanLog(fsys, original, upTo(last, c.Add), nil)
		if err != nil && err != errReached {
			return err
		}
		if entries = c.Entries; entries == 0 || c.Last != last {
			return ErrNoSuchZxid
		}
		return nil
	})
	return entries, err
}

var errReached = errors.New("reached the last transaction")

// upTo passes the entries up to last to each, and then ends the scan with errReached.
func upTo(last proto.Zxid, each func(Entry) error) func(Entry) error {
	return func(e Entry) (err error) {
		if e.Zxid <= last {
			err = each(e)
		}
		if err == nil && e.Zxid >= last {
			return errReached
		}
		return err
	}
}
