// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"archive/tar"
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"paddock/internal/ops/history/backup"
	"paddock/internal/ops/history/past"
	"paddock/proto"
)

// holed has the end of early, but no log from 0x21 to 0x30.
const holed = "rolled-standalone snapshot.0 log.1 log.f snapshot.42 log.31 log.44"

// spoilServer changes a byte in a file of the server.
func (r *rig) spoilServer(name string) {
	path := filepath.Join(r.opt.DataDir, name)
	info, err := os.Stat(path)
	must(r.T, err)
	data, err := os.ReadFile(path)
	must(r.T, err)
	data[100] ^= 1
	must(r.T, os.WriteFile(path, data, 0o600))
	must(r.T, os.Chtimes(path, info.ModTime(), info.ModTime()))
}

func TestGapBeginsAChainInTheLine(t *testing.T) {
	inBoth(t, func(r *rig) {
		r.runAfter(0, "1")
		ended := time.Now()
		r.serve(holed)
		wantText(r.T, r.backUp(r.opt.DataDir, time.Hour, "1 2", 0).Warnings, "have a gap")
		first, second := r.chains()[0], r.chains()[1]
		must(r.T, first.load(r.Context()))
		if first.Last != 0x20 || !first.Time.Equal(ended) {
			r.Errorf("the first chain ends at %s, at %s", first.Last, first.Time)
		}
		if !second.has(historyNote+first.name) || len(second.notes(follows)) > 0 {
			r.Errorf("the second chain has %v", second.objects)
		}
		r.wantRestored("now", "0x52")
		r.wantRestored("0x20", "0x20")
	})
}

func TestZxidsOfARestoreAreAboveTheLine(t *testing.T) {
	inBoth(t, func(r *rig) {
		restoredZxid := func() (z proto.Zxid) {
			names, _ := filepath.Glob(filepath.Join(r.restoreTo("", "0x10"), "version-2", "snapshot.*"))
			_, err := fmt.Sscanf(filepath.Base(names[0]), "snapshot.%x", (*int64)(&z))
			must(r.T, err)
			return z
		}
		r.runAfter(0, "1")
		alone := restoredZxid()
		time.Sleep(time.Hour)
		r.serve(purged)
		r.runAfter(0, "1 2")
		if z := restoredZxid(); z != alone {
			r.Errorf("a later line changes the zxid from %s to %s", alone, z)
		}
		must(r.T, r.chains()[1].remove(r.Context()))
		r.serve(holed)
		r.runAfter(0, "1 2")
		if z := restoredZxid(); z <= 0x52 {
			r.Errorf("the restore has the zxid %s, which the backup has too", z)
		}
	})
}

func TestDueChainBeginsBeforeItsPredecessor(t *testing.T) {
	for corrupt, want := range map[string]proto.Zxid{"": 0x1f, "snapshot.1f": 0xd} {
		t.Run("corrupt "+corrupt, func(t *testing.T) {
			inBoth(t, func(r *rig) {
				r.serve(late)
				later := time.Now().Add(2 * time.Hour)
				must(r.T, os.Chtimes(filepath.Join(r.opt.DataDir, "snapshot.2f"), later, later))
				r.runAfter(time.Hour, "1")
				if corrupt != "" {
					r.spoilServer(corrupt)
				}
				r.runAfter(day, "1 2")
				second := r.chains()[1]
				must(r.T, second.load(r.Context()))
				if got := proto.Zxid(second.Base().First); got != want {
					r.Errorf("the second chain begins at %s, want %s", got, want)
				}

				var warnings []string
				source := r.source()
				source.Warn = func(text string) { warnings = append(warnings, text) }
				_, err := source.Open(r.Context(), past.AtZxid(0), past.Moment{})
				must(r.T, err)
				wantText(r.T, warnings, "--until")
			})
		})
	}
}

func TestNewestSkipsNoLogOfAnIncrement(t *testing.T) {
	inBoth(t, func(r *rig) {
		r.opt.Newest = true
		r.runAfter(0, "1")
		r.serve(late)
		r.runAfter(0, "1")
		r.wantRestored("0x25", "0x25")
	})
}

func TestNewestGetsPastACorruptLog(t *testing.T) {
	inBoth(t, func(r *rig) {
		r.runAfter(0, "1")
		r.serve(late + " snapshot.42 log.44")
		r.spoilServer("log.21")
		_, err := r.try()
		wantText(r.T, err, "--newest")
		r.opt.Newest = true
		r.backUp(r.opt.DataDir, 0, "1 2", 0)
		r.wantRestored("now", "0x52")
	})
}

func TestUnpackedArchivesBeginAtTheirSnapshot(t *testing.T) {
	plain(t, func(r *rig, dir string) {
		r.unpack(dir, nil)
		r.serve(middle)
		r.unpack(dir, new(proto.Zxid(0x20)))
		r.runAfter(0, "0")
		first := r.chains()[0]
		must(r.T, first.load(r.Context()))
		if first.Base().Name != "snapshot.0" {
			r.Errorf("the chain begins with %s", first.Base().Name)
		}
	})
}

// unpack puts the files of an archive of the server into dir.
func (r *rig) unpack(dir string, after *proto.Zxid) {
	var archive bytes.Buffer
	_, err := backup.ToStream(r.Context(), r.opt.Options, &archive, after)
	must(r.T, err)
	for entries := tar.NewReader(&archive); ; {
		head, err := entries.Next()
		if err == io.EOF {
			return
		}
		must(r.T, err)
		data, err := io.ReadAll(entries)
		must(r.T, err)
		must(r.T, os.WriteFile(filepath.Join(dir, head.Name), data, 0o600))
	}
}
