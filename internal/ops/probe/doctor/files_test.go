// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/data/treefile"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
)

const recorded = "../../../data/storage/testdata/"

// apachesData returns a copy of a data directory that Apache's server wrote, and a clinic whose clock is later.
func apachesData(t *testing.T, name string) (string, *clinic) {
	dir, c := t.TempDir(), offline(t)
	must(t, os.CopyFS(dir, os.DirFS(recorded+name+"/data")))
	c.now = func() time.Time { return time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC) }
	return dir, c
}

func contents(t *testing.T, dir string) map[string]string {
	all := map[string]string{}
	must(t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if all[path] = ""; err == nil && !d.IsDir() {
			all[path] = read(t, path)
		}
		return err
	}))
	return all
}

func TestHealthyFilesOfApache(t *testing.T) {
	t.Parallel()
	for name := range strings.FieldsSeq(`alltypes-standalone alltypes-ensemble fuzzy-end-state fuzzy-mixed legacy-nodigest
		rolled-standalone snapshot-gz snapshot-snappy trunc-before trunc-after ensemble-5/server1 ensemble-5/server5`) {
		t.Run(name, func(t *testing.T) {
			dir, c := apachesData(t, name)
			lines := ""
			if _, err := os.Stat(filepath.Join(dir, "version-2", storage.CurrentEpoch)); err == nil {
				write(t, filepath.Join(dir, "myid"), "1")
				lines = three
			}
			c.finds(writeConfig(t, dir, lines))
		})
	}
}

func TestDamagedFiles(t *testing.T) {
	t.Parallel()
	const from, gone = recorded + "rolled-standalone/data/version-2/", ""
	end, err := storage.ReadLog(vfs.OS, from+"log.5e", 0, func(storage.Entry) error { return nil })
	must(t, err)
	flipped := func(name string) string {
		b := []byte(read(t, from+name))
		b[40] ^= 1
		return string(b)
	}
	type changes = map[string]string
	for _, tt := range []struct {
		name    string
		changes changes
		want    string
	}{
		{"torn", changes{"log.5e": read(t, from+"log.5e")[:end.Offset-5]}, "warning logs .*log.5e is torn at offset"},
		{"damaged", changes{"log.53": flipped("log.53")}, "error logs .*log.53: corrupt at offset 16"},
		{"old log damaged", changes{"log.f": flipped("log.f")}, "warning logs .*log.f: corrupt at offset 16"},
		{"missing", changes{"log.53": gone, "snapshot.5c": gone}, "error logs .* those between are missing"},
		{"old log missing", changes{"log.21": gone}, "warning logs .* a log is missing before .*log.31"},
		{"snapshot damaged", changes{"snapshot.5c": flipped("snapshot.5c")}, "warning logs .*snapshot.5c cannot be read"},
		{"copy", changes{"log.5e.bak": read(t, from+"log.5e")}, "warning logs .*log.5e.bak is not a valid name"},
		{"renamed", changes{"log.f": gone, "log.11": read(t, from+"log.f")}, "warning logs .*log.11 was renamed or belongs to another server"},
		{"not a log", changes{"log.ff": "This is the log of another program.\n"}, "error logs .*log.ff: .*magic number"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir, c := apachesData(t, "rolled-standalone")
			for name, text := range tt.changes {
				if name = filepath.Join(dir, "version-2", name); text == gone {
					must(t, os.Remove(name))
				} else {
					write(t, name, text)
				}
			}
			file := writeConfig(t, dir, "")
			before := contents(t, dir)
			c.finds(file, tt.want)
			if !maps.Equal(before, contents(t, dir)) {
				t.Error("the doctor has changed the directory")
			}
		})
	}
}

func TestLogOfAnotherServer(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		var servers []*servertest.Server
		for _, name := range []string{"/ours", "/theirs"} {
			s := servertest.New(t, options())
			for _, run := range []string{"a", "b"} { // log.1 and log.4
				must(t, s.Start())
				create(t, connect(t, s.Addr()), 2, name+run, 1, 0)
				must(t, s.Stop())
			}
			servers = append(servers, s)
		}
		write(t, servers[0].DataDir+"/version-2/log.4", read(t, servers[1].DataDir+"/version-2/log.4"))
		offline(t).finds(servers[0].ConfigFile(), "error digests .* at zxid 0x4: a transaction log is missing, or .* came from another server$")
	})
}

func TestLostLogs(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		logs := t.TempDir()
		s := servertest.Start(t, options("dataLogDir="+logs))
		create(t, connect(t, s.Addr()), 2, "/n", 1, 0)
		c := newClinic(t)
		s.Settings["dataLogDir"] = t.TempDir() // like a disk that is mounted over the logs
		c.finds(s.ConfigFile(), "error logs .* is the disk of dataLogDir mounted")
		must(t, os.Mkdir(s.Settings["dataLogDir"]+"/version-2", 0o755))
		c.finds(s.ConfigFile(), "error logs .* the server is at zxid 0x3, but its files end at 0x0")
		s.DataDir, s.Settings["dataLogDir"] = logs, s.DataDir
		c.finds(s.ConfigFile(), "error logs .* mixed up")
		s.Settings["dataLogDir"] = ""
		c.finds(s.ConfigFile(), "error logs .* no readable snapshot")
		s.DataDir = t.TempDir()
		c.finds(s.ConfigFile(), "error logs .* has no snapshot and no log")
		has(t, offline(t).finds(s.ConfigFile()), `not checked .*\[logs\] .* has no data: unless the server is new`)
		s.DataDir = "elsewhere"
		has(t, newClinic(t, "disk").finds(s.ConfigFile()), `not checked .*\[logs\] .* dataDir is relative`)
	})
}

// Stopping a server whose directory was renamed can restart it empty, so no other advice may come first.
func TestRenamedDirectory(t *testing.T) {
	for _, tt := range []struct {
		name, renamed        string
		member, separateLogs bool
	}{
		{name: "version-2", renamed: "data/version-2"},
		{name: "dataDir", renamed: "data"},
		{name: "only the snapshots", renamed: "data/version-2", separateLogs: true},
		{name: "only the logs", renamed: "logs/version-2", separateLogs: true},
		{name: "dataLogDir", renamed: "logs", separateLogs: true},
		{name: "version-2 of a member", renamed: "data/version-2", member: true},
		{name: "dataDir of a member", renamed: "data", member: true},
		{name: "only the snapshots of a member", renamed: "data/version-2", member: true, separateLogs: true},
		{name: "only the logs of a member", renamed: "logs/version-2", member: true, separateLogs: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if runtime.GOOS == "windows" {
				t.Skip("Windows cannot rename a directory with open files")
			}
			testnet.Bubble(t, func(t *testing.T) {
				opt := options()
				opt.Hooks.FS = nil // a server detects a rename only on the real file system
				opt.OnDisk = true
				s := servertest.New(t, opt)
				if tt.member {
					e := servertest.NewEnsemble(t, "ppp", opt)
					e.Start(2, 3)
					s = e.Server(1)
				}
				dir := t.TempDir()
				s.DataDir = dir + "/data"
				must(t, os.Mkdir(s.DataDir, 0o755))
				write(t, s.DataDir+"/myid", "1")
				if tt.separateLogs {
					s.Settings["dataLogDir"] = dir + "/logs"
				}
				must(t, s.Start())
				create(t, connect(t, s.Addr()), 2, "/n", 1, 0)
				time.Sleep(5 * time.Second) // until no file is being written
				file := s.ConfigFile()

				s.BeforeFileChange()
				must(t, os.Rename(dir+"/"+tt.renamed, dir+"/renamed"))
				report, err := newClinic(t).run(t.Context(), file)
				must(t, os.Rename(dir+"/renamed", dir+"/"+tt.renamed))
				must(t, err)
				if len(report.Findings) == 0 {
					t.Fatal("the doctor found nothing")
				}
				for _, f := range report.Findings {
					if !strings.HasPrefix(strings.TrimPrefix(f.Advice, adviceNewMember), adviceRenamed) {
						t.Errorf("unsafe advice for %q: %s", f.Problem, f.Advice)
					}
				}
			})
		})
	}
}

func TestNewMemberWithoutDataDir(t *testing.T) {
	dir := filepath.ToSlash(t.TempDir())
	write(t, dir+"/zoo.cfg", "dataDir="+dir+"/data\nclientPort=2181\ninitLimit=5\nsyncLimit=2\n"+
		"server.1=zk1:2888:3888\nserver.2=zk2:2888:3888\nserver.3=zk3:2888:3888\n")
	has(t, offline(t).finds(dir+"/zoo.cfg", "error myid"), `\n +If this server is new, create dataDir and write`)
}

func TestEpochFiles(t *testing.T) {
	for _, tt := range []struct{ name, file, text, want string }{
		{"accepted is behind", storage.AcceptedEpoch, "0", "warning epochs .* acceptedEpoch is 0"},
		{"current is ahead", storage.CurrentEpoch, "9", "error epochs .* currentEpoch is 9"},
		{"current is behind", storage.CurrentEpoch, "0", "warning epochs .* the data ends in epoch 2"},
		{"empty", storage.CurrentEpoch, "", "error epochs .* not a number"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir, c := apachesData(t, "ensemble-5/server1")
			write(t, filepath.Join(dir, "version-2", tt.file), tt.text)
			c.finds(writeConfig(t, dir, three), tt.want)
		})
	}
}

func TestDisk(t *testing.T) {
	for _, tt := range []struct {
		name  string
		free  int64
		flush time.Duration
		err   error
		want  []string
	}{
		{"good enough", 2 << 30, 90 * time.Millisecond, nil, nil},
		{"nearly full", 500 << 20, 0, nil, []string{"warning disk .* nearly full, with 500 MiB free"}},
		{"too full for a scratch file", 40 << 10, 0, syscall.ENOSPC, []string{"error disk .* 0 MiB free"}},
		{"broken", 2 << 30, 0, syscall.EIO, []string{"error disk .* a write in .* failed"}},
		{"slow", 2 << 30, 250 * time.Millisecond, nil, []string{"warning disk .* is slow: a flush takes 250ms"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c, now := offline(t), time.Now()
			c.now = func() time.Time { return now }
			c.fs = disk{vfs.OS, tt.free, func() error { now = now.Add(tt.flush); return tt.err }}
			c.finds(writeConfig(t, t.TempDir(), ""), tt.want...)
		})
	}
}

func TestRoomForSnapshots(t *testing.T) {
	const snapshot = 1 << 30
	for free, want := range map[int64]string{2 * snapshot: warning, 15 * snapshot: note, 16 * snapshot: ""} {
		e, s := new(exam), new(server)
		s.snapshotSize = snapshot
		e.judgeRoom(s, "dataDir", free)
		got := ""
		for _, f := range e.report.Findings {
			got += f.Level
		}
		if got != want {
			t.Errorf("%d GiB free: got %q, want %q", free>>30, got, want)
		}
	}
}

// mounted has a small disk at each version-2.
type mounted struct{ disk }

func (m mounted) Free(dir string) (int64, error) {
	if filepath.Base(dir) == "version-2" {
		return 500 << 20, nil
	}
	return m.free, nil
}

func TestFullDiskAdviceDependsOnPurging(t *testing.T) {
	for lines, want := range map[string]string{
		"": `grow\s+the\s+volume`, "autopurge.purgeInterval=0": `set\s+autopurge.purgeInterval`,
	} {
		c := offline(t)
		c.fs = disk{vfs.OS, 500 << 20, func() error { return nil }}
		r, err := c.run(t.Context(), writeConfig(t, t.TempDir(), lines))
		must(t, err)
		has(t, r.Findings[slices.IndexFunc(r.Findings, func(f Finding) bool { return f.Check == "disk" })].Advice, want)
	}
}

func TestDiskMountedAtVersion2(t *testing.T) {
	dir, c := apachesData(t, "rolled-standalone")
	c.fs = mounted{goodDisk()}
	c.finds(writeConfig(t, dir, ""), "warning disk .* nearly full")
}

func TestTreeLeavesMemoryForTheServer(t *testing.T) {
	dir, c := apachesData(t, "rolled-standalone")
	c.memory = func() int64 { return 30 << 20 }
	examine := func(want ...string) {
		has(t, c.finds(writeConfig(t, dir, ""), want...), `not checked .*\[logs, digests, maxbuffer, sequence\] .* too little memory`)
	}
	examine()
	write(t, filepath.Join(dir, "version-2", "log.ff"), "The logs are still checked.\n")
	examine("error logs .*log.ff")
}

func TestOnlyAMinorityIsAdvisedToDropItsData(t *testing.T) {
	for lines, want := range map[string]string{
		three: "are ready without this one",
		"server.1=zk1:2888:3888 standaloneEnabled=false":                  "restore a backup",
		"server.1=zk1:2888:3888 server.2=zk2:2888:3888":                   "restore a backup",
		"server.1=zk1:2888:3888:observer peerType=observer" + twoAndThree: "are ready without this one",
	} {
		dir, c := apachesData(t, "ensemble-5/server1")
		c.Skip = append(c.Skip, "config")
		write(t, filepath.Join(dir, "version-2", storage.CurrentEpoch), "")
		has(t, c.finds(writeConfig(t, dir, lines), "error epochs"), want)
	}
}

func TestDiskOfRemoteServer(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		opt := options()
		opt.Hooks.FS = disk{vfs.OS, 500 << 20, func() error { time.Sleep(slowFlush + 5*time.Millisecond); return nil }}
		s := servertest.Start(t, opt)
		create(t, connect(t, s.Addr()), flushes, "/n", 1, 0)
		newClinic(t).finds(s.Addr(), "warning disk .* dataDir is nearly full", "warning disk .* dataLogDir is nearly", "warning disk .* slow")
	})
}

func TestInterruptLeavesNothing(t *testing.T) {
	dir, c := apachesData(t, "rolled-standalone")
	file := writeConfig(t, dir, "")
	before := contents(t, dir)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	c.fs = disk{vfs.OS, 1 << 40, func() error { cancel(); return nil }}
	if r, err := c.run(ctx, file); r != nil || !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, %v", r, err)
	}
	if !maps.Equal(before, contents(t, dir)) {
		t.Error("the doctor has changed the directory")
	}
}

func TestBadBlockBeforeAndAfterTheStart(t *testing.T) {
	t.Parallel()
	dir, c := apachesData(t, "alltypes-standalone")
	file, log := writeConfig(t, dir, ""), filepath.Join(dir, "version-2", "log.1")
	data := []byte(read(t, log))
	clear(data[512:1024])
	write(t, log, string(data))
	has(t, c.finds(file, "warning logs .*log.1 is torn"), "may have been acknowledged")

	store, err := storage.Open(storage.Options{DataDir: dir})
	must(t, err)
	defer store.Close()
	loaded := tree.New()
	defer loaded.Close()
	_, err = treefile.Recover(store, loaded, slog.New(slog.DiscardHandler))
	must(t, err)
	c.finds(file, "warning logs .* truncated its log at a corrupt block")
}
