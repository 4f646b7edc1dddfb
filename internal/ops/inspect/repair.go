// SPDX-License-Identifier: Apache-2.0

package inspect

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"paddock/internal/data/storage"
	"paddock/internal/data/treefile"
	"paddock/internal/sys/vfs"
)

// ChopLog copies a log file up to the transaction At.
func (t *Tool) ChopLog(files []string) error {
	if !t.At.set {
		return errNoAt
	}
	if err := t.checkOutput(); err != nil {
		return err
	}
	n, err := storage.ChopLog(vfs.OS, files[0], t.Output, t.At.value)
	if err != nil {
		return fmt.Errorf("chopping %s at %s: %w", files[0], t.At.value, err)
	}
	return t.print("file", t.Output, "transactions", n, "last", t.At.value.String())
}

// RepairLog copies a log file without its torn tail. Any other repair can lose or falsify
// an acknowledged write, and needs its option.
func (t *Tool) RepairLog(files []string) error {
	if err := t.checkOutput(); err != nil {
		return err
	}
	var copied *storage.LogCopy
	err := storage.CopyLog(vfs.OS, files[0], t.Output, func(c *storage.LogCopy) error {
		copied = c
		return t.salvage(files[0], c)
	})
	if err != nil {
		return err
	}
	return t.print("file", t.Output, "transactions", copied.Entries, "last", copied.Last.String())
}

func (t *Tool) salvage(path string, to *storage.LogCopy) error {
	keep := func(e storage.Entry) error {
		if _, err := decode(path, e); err != nil {
			return err
		}
		return to.Add(e)
	}
	var badSum func(storage.Entry, uint64) error
	if t.Checksums {
		badSum = func(e storage.Entry, _ uint64) error {
			if err := keep(e); err != nil {
				return err
			}
			return t.print("repair", "checksum", "offset", e.Offset, "zxid", e.Zxid.String())
		}
	}
	end, err := storage.ScanLog(vfs.OS, path, keep, badSum)
	if err == nil {
		err = end.Damage()
	}
	damage, damaged := errors.AsType[*storage.CorruptError](err)
	switch {
	case damaged && end.Offset == 0: // this is no log
	case damaged && t.Truncate:
		return t.print("repair", "truncate", "offset", end.Offset, "reason", damage.What)
	case damaged:
		damage.Hint = "nothing was written; --checksums accepts an entry whose only fault is its checksum, and --truncate drops the rest"
	case err == nil && end.Torn != "":
		return t.print("repair", "torn", "offset", end.Offset, "reason", end.Torn)
	}
	return err
}

// ChopSnapshot writes a data directory with the tree as it was after the transaction At.
func (t *Tool) ChopSnapshot(sources []string) error {
	if !t.At.set {
		return errNoAt
	}
	return t.RepairSnapshot(sources)
}

// RepairSnapshot writes a data directory with one snapshot, made from the newest readable
// snapshot of the source and the logs after it.
func (t *Tool) RepairSnapshot(sources []string) error {
	if err := t.checkOutput(); err != nil {
		return err
	}
	s, err := t.load(sources[0])
	if err := cmp.Or(err, s.flaw); err != nil { // a new digest would hide the flaw
		s.close()
		return err
	}
	defer s.tree.Close()
	summary := s.summary("directory", t.Output)
	s.View.Close() // a snapshot takes the tree's lock
	if !s.hasLogs {
		return errors.New("a snapshot is rebuilt from a directory with snapshots and logs")
	}
	if err := s.write(t.Output); err != nil {
		return err
	}
	return t.print(summary...)
}

// write creates the data directory dir. After an error it leaves none, since a server would
// take it for an empty database.
func (s *state) write(dir string) error {
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	fsys := vfs.WithoutDirSync(vfs.OS, func(string, error) {})
	store, err := storage.Open(storage.Options{
		DataDir: dir, FS: fsys, AutocreateDir: true, ForceSync: true, WriteDigest: true, WriteLastZxid: true,
	})
	if err == nil {
		err = errors.Join(treefile.Snapshot(store, s.tree), store.Close(), fsys.SyncDir(filepath.Join(dir, "..")))
	}
	if err != nil {
		os.RemoveAll(dir)
	}
	return err
}
