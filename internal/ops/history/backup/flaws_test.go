// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/adler32"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/progress"
	"paddock/internal/sys/dirlock"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/proto"
)

var spoilers = map[string]func(t *testing.T, path string){
	"missing": func(t *testing.T, path string) { must(t, os.Remove(path)) },
	"cut":     func(t *testing.T, path string) { must(t, os.Truncate(path, sizeOf(t, path)/2)) },
	"zeros": func(t *testing.T, path string) { // they look like a server's padding
		size := sizeOf(t, path)
		must(t, errors.Join(os.Truncate(path, 16), os.Truncate(path, size)))
	},
	"one bit": func(t *testing.T, path string) {
		b, err := os.ReadFile(path)
		must(t, err)
		b[len(b)*3/4] ^= 1
		must(t, os.WriteFile(path, b, private))
	},
}

func sizeOf(t *testing.T, path string) int64 {
	info, err := os.Stat(path)
	must(t, err)
	return info.Size()
}

// covered returns the zxids that a snapshot other than bad and the readable transactions in dir lead to.
func covered(dir string, m *manifest.Manifest, bad string) map[proto.Zxid]bool {
	have, logged := map[proto.Zxid]bool{}, map[proto.Zxid]bool{}
	for _, f := range m.Files {
		storage.ScanLog(vfs.OS, filepath.Join(dir, f.Name), func(e storage.Entry) error { logged[e.Zxid] = true; return nil }, nil)
	}
	for _, f := range m.Files {
		for z := proto.Zxid(f.First); !f.IsLog() && f.Name != bad && (z == proto.Zxid(f.First) || logged[z]); z++ {
			have[z] = have[z] || z >= proto.Zxid(f.Last)
		}
	}
	return have
}

// Whatever happens to whatever file, its end is refused with the file's name, and the rest of the backup stays in reach.
func TestAnyPartMayBeLost(t *testing.T) {
	t.Parallel()
	source, good := recorded(t, "rolled-standalone"), t.TempDir()
	backUp(t, ofDir(early(t)), good)
	last := backUp(t, ofDir(source), good).Last
	if ranges, end, err := (&past.Files{DataDir: good}).Verify(t.Context()); err != nil || len(ranges) != 1 || end.Zxid != last {
		t.Fatalf("%v, %+v, %v", ranges, end, err)
	}
	report, err := manifest.Check(vfs.OS, good, progress.None)
	must(t, err)
	for _, name := range []string{"log.1", "log.31", "log.5e", "snapshot.0", "snapshot.5c", manifest.Name} {
		for how, spoil := range spoilers {
			if name == manifest.Name && how == "missing" {
				continue // like a backup of an earlier version
			}
			t.Run(name+" "+how, func(t *testing.T) {
				dir := t.TempDir()
				must(t, os.CopyFS(dir, os.DirFS(good)))
				spoil(t, filepath.Join(dir, name))
				files, err := past.Open(dir)
				must(t, err)
				_, atEnd := digestAt(t, files, past.Moment{})
				_, later := digestAt(t, files, past.AtTime(time.Now()))
				_, _, verified := files.Verify(t.Context())
				_, continued := ToDir(t.Context(), ofDir(source), dir)
				changes := files.Changes(t.Context(), past.Query{}, func(past.Change) error { return nil }, func(past.Gap) error { return nil })
				for _, err := range []error{atEnd, later, verified, continued, changes, new(Options).From(t.Context(), files)} {
					wantError(t, err, name)
				}
				have := covered(dir, report.Manifest, name)
				for z := range last + 1 {
					if have[z] != have[z+1] || have[z] != have[z-1] {
						if have[z] {
							wantTree(t, files, source, past.AtZxid(z))
						} else if _, err := digestAt(t, files, past.AtZxid(z)); err == nil {
							t.Errorf("it has %s", z)
						}
					}
				}
			})
		}
	}
}

// Zxids do not show that the end of an epoch is missing, and here no digests do.
func TestEndOfAnEpochIsLost(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		opt := settings()
		opt.Settings["digest.enabled"] = "false"
		e, dir := servertest.NewEnsemble(t, "ppp", opt), t.TempDir()
		e.Start(1, 2)
		s := e.Server(e.Leader())
		first := create(t, s, "/first")
		backUp(t, ofServer(t, s), dir)
		create(t, s, "/lost")
		backUp(t, ofServer(t, s), dir)
		e.Stop(1)
		e.Stop(2)
		e.Start(1, 2)
		e.Leader()
		last := create(t, s, "/last")
		backUp(t, ofServer(t, s), dir)
		must(t, os.Remove(filepath.Join(dir, fmt.Sprintf("log.%x", int64(first+1)))))
		files := &past.Files{DataDir: dir}
		wantTree(t, files, s.DataDir, past.AtZxid(first))
		if state, err := files.Tree(t.Context(), past.AtZxid(last)); err == nil && state.Znode("/lost") == nil {
			t.Errorf("%s is restored without /lost, from %s", last, names(t, dir))
		}
	})
}

func TestLogOfAnotherBackup(t *testing.T) {
	dir := t.TempDir()
	backUp(t, ofDir(early(t)), dir)
	must(t, os.Rename(filepath.Join(recorded(t, "alltypes-standalone"), "log.1"), filepath.Join(dir, "log.1")))
	_, err := digestAt(t, &past.Files{DataDir: dir}, past.AtZxid(2))
	wantError(t, err, "log.1 is corrupt")
}

// contradict gives the transactions of a log up to z other digests, under valid checksums.
func contradict(t *testing.T, path string, z proto.Zxid) {
	b, err := os.ReadFile(path)
	must(t, err)
	_, err = storage.ScanLog(vfs.OS, path, func(e storage.Entry) error {
		if payload := b[e.Offset+12 : e.End()-1]; e.Zxid <= z {
			payload[len(payload)-1] ^= 1
			binary.BigEndian.PutUint64(b[e.Offset:], uint64(adler32.Checksum(payload)))
		}
		return nil
	}, nil)
	must(t, err)
	must(t, os.WriteFile(path, b, private))
}

func TestLogContradictsItsDigests(t *testing.T) {
	opt, dir := ofDir(recorded(t, "rolled-standalone")), t.TempDir()
	backUp(t, ofDir(early(t)), dir)
	before := names(t, dir)
	contradict(t, filepath.Join(opt.DataDir, "log.5e"), storage.Latest)
	_, err1 := ToDir(t.Context(), opt, dir)
	_, err2 := ToStream(t.Context(), opt, io.Discard, nil)
	if !errors.Is(err1, past.ErrDigest) || !errors.Is(err2, past.ErrDigest) || names(t, dir) != before {
		t.Errorf("%v and %v, with %s", err1, err2, names(t, dir))
	}
	opt.Memory.Available = func() int64 { return 30 << 20 }
	if r := backUp(t, opt, t.TempDir()); !strings.Contains(fmt.Sprint(r.Warnings), "no restore was tried") {
		t.Errorf("without memory: %+v", r)
	}
	opt.NoTrial = true
	backUp(t, opt, dir)
	if _, _, err := (&past.Files{DataDir: dir}).Verify(t.Context()); !errors.Is(err, past.ErrDigest) {
		t.Errorf("verify: %v", err)
	}
}

func TestVerifyReplaysOlderLogs(t *testing.T) {
	opt, dir := ofDir(recorded(t, "rolled-standalone")), t.TempDir()
	contradict(t, filepath.Join(opt.DataDir, "log.53"), 0x5b)
	backUp(t, opt, dir)
	restoreDir(t, dir, past.Moment{}, t.TempDir())
	if _, _, err := (&past.Files{DataDir: dir}).Verify(t.Context()); !errors.Is(err, past.ErrDigest) {
		t.Error(err)
	}
}

func TestBackupWithoutManifest(t *testing.T) {
	source, good := recorded(t, "rolled-standalone"), t.TempDir()
	backUp(t, ofDir(source), good)
	must(t, os.Rename(filepath.Join(good, manifest.Name), filepath.Join(good, dirlock.Name)))
	for _, name := range []string{"", "snapshot.0", "log.1", "log.5e"} {
		for _, how := range []string{"cut", "one bit"} {
			dir := t.TempDir()
			must(t, os.CopyFS(dir, os.DirFS(good)))
			if name != "" {
				spoilers[how](t, filepath.Join(dir, name))
			}
			_, _, verified := (&past.Files{DataDir: dir}).Verify(t.Context())
			_, continued := ToDir(t.Context(), ofDir(source), dir)
			for _, err := range []error{verified, continued} {
				if (err == nil) != (name == "") || !strings.Contains(fmt.Sprint(err), name) {
					t.Errorf("%s %s: %v", name, how, err)
				}
			}
		}
	}
}

func TestManifestDatesSnapshots(t *testing.T) {
	opt, dir, written := ofDir(recorded(t, "rolled-standalone")), t.TempDir(), time.UnixMilli(1_700_000_000_123)
	must(t, os.Chtimes(filepath.Join(opt.DataDir, "snapshot.5c"), written, written))
	opt.Newest = true
	backUp(t, opt, dir)
	copied := t.TempDir()
	must(t, os.CopyFS(copied, os.DirFS(dir)))
	if p, err := (&past.Files{DataDir: copied}).Resolve(t.Context(), past.AtTime(written)); err != nil || p.Zxid != 0x5c {
		t.Errorf("%s, %v", p, err)
	}
}

func TestFilesFallShortOfTheServer(t *testing.T) {
	for _, c := range []struct {
		name, srvr, problem string
		warnings            int
	}{
		{"at the end", "Zxid: 0x20\nMode: standalone\n", "", 0},
		{"has not applied all", "Zxid: 0x1e\nMode: standalone\n", "", 0},
		{"ahead", "Zxid: 0x21\nMode: standalone\n", "lack the server's last transaction, 0x21", 0},
		{"silent", "", "", 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				opt := ofDir(early(t))
				opt.Srvr = answering(t, &c.srvr)
				if r, err := ToDir(t.Context(), opt, t.TempDir()); c.problem != "" {
					wantError(t, err, c.problem)
				} else if err != nil || r.Last != 0x20 || len(r.Warnings) != c.warnings {
					t.Errorf("%+v, %v", r, err)
				}
			})
		})
	}
}

func TestLogsWithoutASnapshot(t *testing.T) {
	dir := early(t)
	for _, name := range []string{"snapshot.0", "snapshot.d", "snapshot.1f"} {
		must(t, os.Remove(filepath.Join(dir, name)))
	}
	files := &past.Files{DataDir: dir}
	_, err1 := ToDir(t.Context(), ofDir(dir), t.TempDir())
	_, err2 := digestAt(t, files, past.Moment{})
	src, err := files.Source(t.Context())
	must(t, err)
	s, err3 := files.Replay(t.Context(), src, storage.Latest) // as snapshot repair does
	s.Close()
	for _, err := range []error{err1, err2, err3} {
		wantError(t, err, "snapshot.trust.empty=true")
	}
}
