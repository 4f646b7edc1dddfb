// SPDX-License-Identifier: Apache-2.0

package inspect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"paddock/internal/data/storage"
	"paddock/internal/ops/history/backup"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/progress"
	"paddock/internal/sys/userdir"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// A Copy describes a log that was written.
type Copy struct {
	Transactions int
	Last         proto.Zxid
	Repairs      []Repair // also after an error
}

// A Repair is a place where a Copy differs from its original.
type Repair struct {
	Kind   string // "checksum", "truncate" or "torn"
	Offset int64
	Zxid   proto.Zxid // of a checksum
	Reason string     // of the others
}

// checkOutput returns an error unless the name of the output is free.
func checkOutput(output string) error {
	if _, err := os.Lstat(output); !errors.Is(err, fs.ErrNotExist) {
		return cmp.Or(err, fmt.Errorf("%s exists already", output))
	}
	return nil
}

// checkCopy returns an error unless log is a single file that can be copied to output.
func checkCopy(ctx context.Context, log *past.Files, output string) error {
	if src, err := log.Source(ctx); err == nil && !src.IsFile() {
		return fmt.Errorf("%s is a directory: name one of its logs", log)
	}
	return checkOutput(output)
}

// ChopLog copies a log file up to a moment.
func ChopLog(ctx context.Context, log *past.Files, at past.Moment, output string) (Copy, error) {
	err := checkCopy(ctx, log, output)
	last, named := at.Zxid()
	if err == nil && !named {
		var p past.Point
		p, err = log.Resolve(ctx, at)
		last = p.Zxid
	}
	if err != nil {
		return Copy{}, err
	}
	n, err := storage.ChopLog(log.FS(ctx), log.DataDir, output, last, 0o600)
	if err != nil {
		return Copy{}, fmt.Errorf("chopping %s at %s: %w", log, last, err)
	}
	return Copy{Transactions: n, Last: last}, nil
}

// Risks allow the repairs that can lose or falsify an acknowledged write.
type Risks struct {
	Checksums bool // accept the content of entries with a wrong checksum
	Truncate  bool // drop everything from the first damage on
}

// RepairLog copies a log file without its torn tail, and with the repairs that risks allow.
func RepairLog(ctx context.Context, log *past.Files, risks Risks, output string) (c Copy, err error) {
	if err := checkCopy(ctx, log, output); err != nil {
		return c, err
	}
	err = storage.CopyLog(vfs.OS, log.DataDir, output, func(to *storage.LogCopy) error {
		err := c.salvage(log.FS(ctx), log.DataDir, risks, to)
		c.Transactions, c.Last = to.Entries, to.Last
		return cmp.Or(ctx.Err(), err)
	})
	return c, err
}

func (c *Copy) salvage(fsys vfs.FS, path string, risks Risks, to *storage.LogCopy) error {
	keep := func(e storage.Entry) error {
		if _, err := decode(path, e); err != nil {
			return err
		}
		return to.Add(e)
	}
	var badSum func(storage.Entry, uint64) error
	if risks.Checksums {
		badSum = func(e storage.Entry, _ uint64) error {
			if err := keep(e); err != nil {
				return err
			}
			c.Repairs = append(c.Repairs, Repair{Kind: "checksum", Offset: e.Offset, Zxid: e.Zxid})
			return nil
		}
	}
	end, err := storage.ScanLog(fsys, path, keep, badSum)
	if err == nil {
		err = end.Damage()
	}
	damage, damaged := errors.AsType[*storage.CorruptError](err)
	switch {
	case damaged && end.Offset == 0: // this is no log
	case damaged && risks.Truncate:
		c.Repairs = append(c.Repairs, Repair{Kind: "truncate", Offset: end.Offset, Reason: damage.What})
		return nil
	case damaged:
		damage.Hint = "nothing was written; --checksums accepts an entry whose only fault is its checksum, and --truncate drops the rest"
	case err == nil && end.Torn != "":
		c.Repairs = append(c.Repairs, Repair{Kind: "torn", Offset: end.Offset, Reason: end.Torn})
	}
	return err
}

// Rebuild writes a data directory with one snapshot: the tree at a moment, made from the newest
// readable snapshot and the logs after it. After an error it leaves no directory, since a server
// would take that for an empty database.
func Rebuild(ctx context.Context, files *past.Files, at past.Moment, dir string) (past.Summary, error) {
	if err := checkOutput(dir); err != nil {
		return past.Summary{}, err
	}
	if err := files.CheckBegun(ctx, at); err != nil {
		return past.Summary{}, err
	}
	s, err := load(ctx, files, at, false)
	if err != nil {
		return past.Summary{}, err
	}
	defer s.Close()
	if !s.hasLogs {
		err = errors.New("rebuilding a snapshot requires a directory with both snapshots and transaction logs")
	}
	if files.AcceptLoss && s.Differs != nil {
		files.Warnf("digest mismatch between the tree and the logs, so acknowledged writes are lost%s", s.EncodingHint())
		s.flaw = nil
	}
	if files.AcceptLoss && s.shows() > s.From.LastZxid {
		files.Warnf("no log has the transactions after %s, "+
			"so the changes from there up to %s may be only partly applied",
			s.From.LastZxid, s.shows())
		s.Zxid = max(s.Zxid, s.shows()) // or a server would use the zxids of these znodes again
		s.flaw = nil
		err = nil
	}
	if err = cmp.Or(s.flaw, err); err == nil { // a new digest would hide the flaw
		err = userdir.Mkdir(dir, 0o700)
	}
	if err != nil {
		return past.Summary{}, err
	}
	_, err = backup.WriteSnapshot(ctx, s.Tree, s.Zxid, dir, progress.Or(files.Progress))
	if err == nil {
		err = vfs.WithoutDirSync(vfs.OS, func(string, error) {}).SyncDir(filepath.Join(dir, ".."))
	}
	if err != nil {
		userdir.RemoveAll(dir)
	}
	return s.Summary(), err
}
