// SPDX-License-Identifier: Apache-2.0

package zktoolkit

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"github.com/spf13/pflag"

	"paddock/internal/data/storage"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// logTool is one run of zkTxnLogToolkit.sh.
type logTool struct {
	*console
	path         string
	verbose, yes bool
	fixed        int // checksums
}

func txnLog(c *console, args []string) error {
	t := &logTool{console: c}
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	help, repair := flags.BoolP("help", "h", false, ""), flags.BoolP("recover", "r", false, "")
	chop, zxid := flags.BoolP("chop", "c", false, ""), flags.StringP("zxid", "z", "", "")
	flags.BoolP("dump", "d", true, "") // names the default
	flags.BoolVarP(&t.verbose, "verbose", "v", false, "")
	flags.BoolVarP(&t.yes, "yes", "y", false, "")
	if err := parse(flags, args); err != nil || *help {
		c.printf(txnLogUsage)
		return err
	}
	switch t.path = flags.Arg(0); {
	case flags.NArg() == 0:
		c.printf(txnLogUsage)
		return exit{status: 1}
	case *chop && flags.Changed("zxid"):
		return t.chop(*zxid)
	case *repair:
		return t.repair()
	}
	return t.dump()
}

func (t *logTool) printHeader() error {
	f, err := vfs.Open(vfs.OS, t.path)
	if err != nil {
		return exit{1, "File doesn't exist or not readable: " + t.path}
	}
	defer f.Close()
	var header struct {
		Magic   [4]byte
		Version int32
		DBID    int64
	}
	if err := binary.Read(f, binary.BigEndian, &header); err != nil {
		return fmt.Errorf("reading the header of %s: %w", t.path, err)
	}
	if string(header.Magic[:]) != "ZKLG" {
		return exit{2, "Invalid magic number for " + filepath.Base(t.path)}
	}
	t.printf("ZooKeeper Transactional Log File with dbid %d txnlog format version %d\n", header.DBID, header.Version)
	return nil
}

// printEntry prints e once after each prefix.
func (t *logTool) printEntry(e storage.Entry, prefixes ...string) error {
	txn, err := e.Txn()
	if err != nil {
		return fmt.Errorf("%s, offset %d: %w", t.path, e.Offset, err)
	}
	for _, prefix := range prefixes {
		t.printf("%s%s\n", prefix, txnLine(&txn))
	}
	return nil
}

func (t *logTool) printEnd(end storage.LogEnd) error {
	if end.Torn == storage.TornEndMark {
		return exit{1, "Last transaction was partial."}
	}
	if err := end.Damage(); err != nil {
		return err
	}
	t.printf("EOF reached after %d txns.\n", end.Entries)
	return nil
}

func (t *logTool) dump() error {
	if err := t.printHeader(); err != nil {
		return err
	}
	end, err := storage.ScanLog(vfs.OS, t.path,
		func(e storage.Entry) error { return t.printEntry(e, "") },
		func(e storage.Entry, _ uint64) error { return t.printEntry(e, "CRC ERROR - ", "") })
	if err != nil {
		return err
	}
	return t.printEnd(end)
}

func (t *logTool) repair() error {
	target := t.path + ".fixed"
	if _, err := os.Lstat(target); err == nil {
		return exit{1, "Recovery file " + target + " already exists or not writable"}
	}
	if err := t.printHeader(); err != nil {
		return err
	}
	t.in.Split(bufio.ScanWords)
	var end storage.LogEnd
	err := storage.CopyLog(vfs.OS, t.path, target, func(to *storage.LogCopy) (err error) {
		end, err = storage.ScanLog(vfs.OS, t.path,
			func(e storage.Entry) error { return errors.Join(t.printVerbose(e), to.Add(e)) },
			func(e storage.Entry, sum uint64) error { return t.repairEntry(to, e, sum) })
		return errors.Join(err, end.Damage())
	})
	if err == nil {
		err = t.printEnd(end)
	}
	if err == nil {
		t.printf("Recovery file %s has been written with %d fixed CRC error(s)\n", target, t.fixed)
	}
	return err
}

func (t *logTool) printVerbose(e storage.Entry) error {
	if !t.verbose {
		return nil
	}
	return t.printEntry(e, "")
}

func (t *logTool) repairEntry(to *storage.LogCopy, e storage.Entry, sum uint64) error {
	fix, err := t.confirm(e)
	if err == nil {
		err = t.printVerbose(e)
	}
	if err != nil {
		return err
	}
	if !fix {
		return to.AddWithSum(e, sum)
	}
	t.fixed++
	return to.Add(e)
}

// confirm shows e and reports whether it gets a new checksum.
func (t *logTool) confirm(e storage.Entry) (bool, error) {
	if t.yes {
		return true, t.printEntry(e, "CRC FIXED - ")
	}
	if err := t.printEntry(e, "CRC ERROR - "); err != nil {
		return false, err
	}
	for {
		word, err := t.ask("Would you like to fix it (Yes/No/Abort) ? ")
		if err != nil {
			return false, err
		}
		switch word[0] {
		case 'y', 'Y':
			return true, nil
		case 'n', 'N':
			return false, nil
		case 'a', 'A':
			return false, exit{0, "Recovery aborted."}
		}
	}
}

func (t *logTool) chop(zxid string) error {
	last, err := strconv.ParseUint(zxid, 0, 63)
	if err != nil {
		return fmt.Errorf("%q is not a zxid", zxid)
	}
	if err := t.printHeader(); err != nil {
		return err
	}
	n, err := storage.ChopLog(vfs.OS, t.path, fmt.Sprintf("%s.chopped%d", t.path, last), proto.Zxid(last), os.ModePerm)
	switch {
	case errors.Is(err, storage.ErrNoSuchZxid):
		t.printf("This log does not contain zxid %x\nGot exception: Failed to chop %s\n", last, filepath.Base(t.path))
		return exit{status: 1}
	case err == nil:
		t.printf("Chopping at %x new log has %d records\n", last, n)
	}
	return err
}
