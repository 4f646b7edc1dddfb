// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"paddock/internal/data/storage"
	"paddock/internal/ops/history/past"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/testnet"
	"paddock/proto"
)

func TestApachesFiles(t *testing.T) {
	for _, name := range []string{"alltypes-standalone", "alltypes-ensemble", "ensemble-5/server1", "ensemble-5/server4",
		"ensemble-5/server5", "fuzzy-end-state", "fuzzy-mixed", "legacy-nodigest", "rolled-standalone", "snapshot-gz",
		"snapshot-snappy", "trunc-after"} {
		for _, newest := range []bool{false, true} {
			t.Run(fmt.Sprint(name, " ", newest), func(t *testing.T) {
				opt, dir := ofDir(notedAsComplete(t, recorded(t, name))), t.TempDir()
				opt.Uncommitted, opt.Newest = true, newest
				first := backUp(t, opt, dir)
				wantState(t, dir, opt.DataDir, storage.Latest)
				if again := backUp(t, opt, dir); !first.Full || again.Full || again.Bytes != 0 || again.Last != first.Last {
					t.Errorf("%+v, and then %+v", first, again)
				}
			})
		}
	}
}

func TestSecondRun(t *testing.T) {
	for _, c := range []struct {
		name, without, added string
		want                 error
	}{
		{name: "all is kept", added: "log.21 log.31 log.44 log.53 log.5e snapshot.5c"},
		{name: "purged before its end", without: "log.1 snapshot.0 snapshot.d", added: "log.21 log.31 log.44 log.53 log.5e snapshot.5c"},
		{name: "purged past its end", without: "log.1 log.f log.21 snapshot.0 snapshot.d snapshot.1f snapshot.2f", want: ErrGap},
		{name: "a log is missing", without: "log.31", want: ErrGap},
	} {
		t.Run(c.name, func(t *testing.T) {
			opt, dir := ofDir(recorded(t, "rolled-standalone", strings.Fields(c.without)...)), t.TempDir()
			backUp(t, ofDir(early(t)), dir)
			before := strings.Fields(names(t, dir))
			r, err := ToDir(t.Context(), opt, dir)
			if !errors.Is(err, c.want) || r.Full || len(r.Warnings) > 0 {
				t.Fatalf("%+v, %v", r, err)
			}
			if err == nil {
				wantState(t, dir, opt.DataDir, storage.Latest)
				restoreDir(t, dir, past.AtZxid(0x35), t.TempDir())
			}
			restoreDir(t, dir, past.AtZxid(0x20), t.TempDir())
			for _, name := range before {
				must(t, os.Remove(filepath.Join(dir, name)))
			}
			if got := names(t, dir); got != c.added {
				t.Errorf("added %s, want %s", got, c.added)
			}
		})
	}
}

func TestArchiveCrossesAGap(t *testing.T) {
	r, err := ToStream(t.Context(), ofDir(recorded(t, "rolled-standalone", "log.31")), io.Discard, new(proto.Zxid(0x20)))
	if err != nil || !r.Full || !strings.Contains(fmt.Sprint(r.Warnings), "no restore points between 0x20") {
		t.Errorf("%+v, %v", r, err)
	}
}

// The log of trunc-before ends in two proposals that were never committed.
func TestOnlyCommitted(t *testing.T) {
	for _, c := range []struct{ name, srvr, problem string }{
		{"leader", "Zxid: 0x10000000f\nMode: leader\n", ""},
		{"read-only", "Zxid: 0x100000011\nMode: read-only\n", "read-only"},
		{"no leader", "This ZooKeeper instance is not currently serving requests\n", "--uncommitted"},
		{"leaderServes=no", "This ZooKeeper instance is not currently serving requests\n", "back up another member"},
		{"another member in a new epoch", "Zxid: 0x200000000\nMode: leader\n", "another server"},
		{"another member that is ahead", "Zxid: 0x100000020\nMode: leader\n", "another server"},
	} {
		t.Run(c.name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				opt, dir := ofDir(recorded(t, "trunc-before")), t.TempDir()
				opt.Srvr = answering(t, &c.srvr)
				_, err := ToDir(t.Context(), opt, dir)
				if c.problem != "" {
					wantError(t, err, c.problem)
					return
				}
				must(t, err)
				wantState(t, dir, recorded(t, "trunc-after"), 0x10000000f)
			})
		})
	}
}

// Apache's server keeps its proposals in the old log when it gets a snapshot from the next leader.
func TestProposalsBeforeALeadersSnapshot(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		opt, dir, applied := ofDir(recorded(t, "trunc-before")), t.TempDir(), "Mode: follower\nZxid: 0x10000000e"
		opt.Srvr = answering(t, &applied)
		backUp(t, opt, dir)
		must(t, os.Rename(filepath.Join(recorded(t, "trunc-after"), "snapshot.10000000f"), filepath.Join(opt.DataDir, "snapshot.200000000")))
		must(t, os.WriteFile(filepath.Join(opt.DataDir, storage.CurrentEpoch), []byte("2"), private))
		applied = "Mode: follower\nZxid: 0x200000000"
		if _, err := ToDir(t.Context(), opt, dir); !errors.Is(err, ErrGap) {
			t.Errorf("got %v, want a gap", err)
		}
		if r := backUp(t, opt, t.TempDir()); !r.Full || r.Transactions != 0 || r.Last != 0x200000000 {
			t.Errorf("%+v", r)
		}
	})
}

func TestSingleServersLogIsSyncedFirst(t *testing.T) {
	opt, disk := ofDir(early(t)), vfs.NewFaulty(vfs.OS)
	disk.FailSyncs(opt.DataDir, syscall.EIO)
	opt.FS = disk
	if _, err := ToDir(t.Context(), opt, t.TempDir()); !errors.Is(err, syscall.EIO) {
		t.Error(err)
	}
}

func TestOtherHistoryIsRefused(t *testing.T) {
	dir := t.TempDir()
	backUp(t, ofDir(early(t)), dir)
	before := names(t, dir)
	for _, other := range []string{"alltypes-standalone", "legacy-nodigest"} { // one is longer, and one shorter
		if _, err := ToDir(t.Context(), ofDir(recorded(t, other)), dir); !errors.Is(err, ErrOtherHistory) || names(t, dir) != before {
			t.Errorf("%s: %v, with %s", other, err, names(t, dir))
		}
	}
}

func damage(t *testing.T, dir, name string) {
	b, err := os.ReadFile(filepath.Join(dir, name))
	must(t, err)
	b[40] ^= 1
	must(t, os.WriteFile(filepath.Join(dir, name), b, private))
}

func TestDamageIsNotCopied(t *testing.T) {
	opt, dir := ofDir(recorded(t, "rolled-standalone")), t.TempDir()
	damage(t, opt.DataDir, "snapshot.0")
	if r := backUp(t, opt, dir); len(r.Warnings) != 1 || !strings.HasSuffix(names(t, dir), "log.f snapshot.5c snapshot.d") {
		t.Errorf("%+v, with %s", r, names(t, dir))
	}
	damage(t, opt.DataDir, "log.21")
	_, err := ToDir(t.Context(), opt, t.TempDir())
	wantError(t, err, "--newest")
	opt.Newest = true
	backUp(t, opt, t.TempDir())

	_, err = ToDir(t.Context(), ofDir(notedAsComplete(t, recorded(t, "fuzzy-end-state", "log.1"))), t.TempDir())
	wantError(t, err, "after the last committed transaction")
}

// hooked calls before ahead of each open and rename.
type hooked struct {
	vfs.FS
	before func(name string) error
}

func (h hooked) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	if err := h.before(name); err != nil {
		return nil, err
	}
	return h.FS.OpenFile(name, flag, perm)
}

func (h hooked) Rename(from, to string) error {
	if err := h.before(to); err != nil {
		return err
	}
	return h.FS.Rename(from, to)
}

// inMemory returns a disk with a server's files in /data, and an early backup of them in /backup.
func inMemory(t *testing.T) *vfs.Mem {
	disk := vfs.NewMem()
	data, old := recorded(t, "rolled-standalone", "log.1", "snapshot.0", "snapshot.d", "snapshot.2f", "snapshot.42"), t.TempDir()
	backUp(t, Options{FS: vfs.OS, DataDir: early(t), Newest: true}, old)
	for to, from := range map[string]string{"/data": data, "/backup": old} {
		must(t, errors.Join(disk.MkdirAll(to, 0o700), disk.SyncDir("/")))
		for name := range strings.FieldsSeq(names(t, from)) {
			b, err := os.ReadFile(filepath.Join(from, name))
			must(t, errors.Join(err, vfs.WriteFileAtomic(disk, filepath.Join(to, name), b)))
		}
	}
	return disk
}

// Whatever happens at whatever step, the backup loads, and the next run completes it.
func TestEveryStepMayBeTheLast(t *testing.T) {
	t.Parallel()
	start := inMemory(t)
	before, want := stateOf(t, start, "/backup", storage.Latest), stateOf(t, start, "/data", storage.Latest)
	for _, event := range []string{"interrupt", "power failure", "full disk", "purge"} {
		for step, reached := 1, true; reached; step++ {
			ctx, cancel := context.WithCancel(t.Context())
			disk, steps := start.CrashClone(nil), 0
			opt := Options{DataDir: "/data", Fast: true, FS: hooked{disk, func(name string) error {
				if strings.Contains(name, "data") != (event == "purge") { // a purge matters to reads, and the others to writes
					return nil
				}
				switch steps++; {
				case steps != step:
				case event == "interrupt":
					cancel()
				case event == "power failure":
					disk = disk.CrashClone(nil)
				case event == "full disk":
					return syscall.ENOSPC
				default:
					for name := range strings.FieldsSeq("snapshot.1f log.f log.21 log.31") {
						must(t, disk.Remove("/data/"+name))
					}
				}
				return nil
			}}}
			opt.Memory.Available = plenty
			_, err := ToDir(ctx, opt, "/backup")
			cancel()
			got := stateOf(t, disk, "/backup", storage.Latest)
			if event == "purge" && errors.Is(err, ErrGap) && got == before { // the next run begins a chain
				continue
			}
			if err != nil && (event == "purge" || event == "interrupt" && got != before) {
				t.Fatalf("%s at step %d: %v, with %s", event, step, err, got)
			}
			reached, opt.FS = steps >= step, disk
			backUp(t, opt, "/backup")
			left, _ := disk.ReadDir("/backup")
			if got := stateOf(t, disk.CrashClone(nil), "/backup", storage.Latest); got != want || strings.Contains(fmt.Sprint(left), stagePrefix) {
				t.Fatalf("%s at step %d: %s in %v, want %s", event, step, got, left, want)
			}
		}
	}
}

// tightDisk has little free space, and notes how many files of /data were open at once.
type tightDisk struct {
	vfs.FS
	free, open, mostOpen int64
}

func (d *tightDisk) Free(dir string) (int64, error) {
	if dir != "/data" {
		return d.FS.Free(dir)
	}
	return d.free, nil
}

func (d *tightDisk) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	f, err := d.FS.OpenFile(name, flag, perm)
	if err != nil || !strings.Contains(name, "data") {
		return f, err
	}
	d.open++
	d.mostOpen = max(d.mostOpen, d.open)
	return closeHook{f, func() { d.open-- }}, nil
}

type closeHook struct {
	vfs.File
	closed func()
}

func (f closeHook) Close() error {
	f.closed()
	return f.File.Close()
}

// A purge frees no space of an open file.
func TestATightDiskKeepsNoFileOpen(t *testing.T) {
	t.Parallel()
	disk := &tightDisk{FS: inMemory(t), free: 8}
	opt := Options{DataDir: "/data", Fast: true, FS: disk}
	opt.Memory.Available = plenty
	backUp(t, opt, "/backup")
	if disk.mostOpen > 2 {
		t.Errorf("%d files were open at once", disk.mostOpen)
	}
	if got, want := stateOf(t, disk.FS, "/backup", storage.Latest), stateOf(t, disk.FS, "/data", storage.Latest); got != want {
		t.Errorf("the backup has %s, want %s", got, want)
	}
}
