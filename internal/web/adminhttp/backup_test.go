// SPDX-License-Identifier: Apache-2.0

package adminhttp

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"paddock/internal/data/tree"
	"paddock/internal/server"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/proto"
	"paddock/zk"
)

// top returns the sorted children of the root, without zookeeper.
func top(s *server.Server) string {
	v := s.Tree().View(0)
	defer v.Close()
	var paths []string
	v.Children(v.Find("/"), func(r tree.Ref) { paths = append(paths, v.Path(r)) })
	slices.Sort(paths)
	return strings.Join(paths[:len(paths)-1], " ")
}

func wantTop(t *testing.T, want string, hosts ...*servertest.Server) {
	t.Helper()
	for _, host := range hosts {
		servertest.Await(t, "service", func() bool { return host.Local().Health().Serving })
		c := connect(t, host)
		servertest.Await(t, "a sync", func() bool { return c.Sync(t.Context(), "/") == nil })
		if got := top(host.Local()); got != want {
			t.Fatalf("server %d has %q, want %q", host.ID, got, want)
		}
		if errs := host.Log.Lines("ERROR", "digest"); len(errs) > 0 {
			t.Fatal(errs)
		}
	}
}

// keepWriting sets the root's data through host until stop is called.
func keepWriting(t *testing.T, host *servertest.Server) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	c := connect(t, host)
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			for n := 0; ; n++ {
				if _, err := c.Set(ctx, "/", nil, -1); err != nil {
					return
				}
				if n >= 100 { // the first writes race with what the test does next; then the clock must move
					time.Sleep(50 * time.Millisecond)
				}
			}
		})
	}
	return func() { cancel(); wg.Wait() }
}

func TestRestoreSingleServer(t *testing.T) {
	for _, method := range []string{"", "gz", "snappy"} {
		t.Run("compression="+method, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				s := start(t, keys{"snapshot.compression.method": method})
				c, kept := connect(t, s.host), create(t, s.host, "/kept")
				file := s.want(snapshot, 200, "")
				late := create(t, s.host, "/late")
				defer keepWriting(t, s.host)()
				s.want(restore(file), 200, fmt.Sprintf(`"last_zxid" : %d,`, int64(kept.Czxid)))
				servertest.Await(t, "a session of the snapshot to read the same znode", func() bool {
					data, stat, _ := c.Get(t.Context(), "/kept")
					return string(data) == "/kept" && stat == kept
				})
				if z := create(t, s.host, "/new").Czxid; z <= late.Czxid {
					t.Errorf("zxid %v after %v", z, late.Czxid)
				}
				s.host.Kill()
				must(t, s.host.Start())
				wantTop(t, "/kept /new", s.host)
			})
		})
	}
}

func TestFailedRestoreChangesNothing(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		disk := vfs.NewFaulty(vfs.NewMem())
		opt := optionsOn(disk, nil)
		s := attach(t, servertest.Start(t, opt))
		file := s.want(snapshot, 200, "")
		create(t, s.host, "/a")
		for _, bad := range []string{"garbage", "\x1f\x8b", file[:len(file)/2], file + "x", strings.Replace(file, "quota", "quote", 1)} {
			s.want(restore(bad), 500, "the backup")
		}
		s.want(request{method: "POST", path: "/commands/restore", auth: root}, 400, "")
		disk.FailWrites("snap", syscall.ENOSPC)
		s.want(restore(file), 500, syscall.ENOSPC.Error())
		create(t, s.host, "/b")
		wantTop(t, "/a /b", s.host)
		if n := s.zk.Meters().Admin.RestoreErrors.Load(); n != 6 {
			t.Errorf("%d errors counted", n)
		}
	})
}

func TestRateLimit(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := start(t, keys{"admin.rateLimiterIntervalInMS": "300000"})
		s.want(request{path: snapshot.path}, 401, "") // does not count
		file := s.want(snapshot, 200, "")
		s.want(snapshot, 429, "Too Many Requests")
		s.want(restore(file), 200, "")
		s.want(restore(file), 429, `"error" : null`)
	})
}

func TestWrongRestoreIsCorrectedAtOnce(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		opt := options(nil)
		delete(opt.Settings, "admin.rateLimiterIntervalInMS")
		s := attach(t, servertest.Start(t, opt))
		file := s.want(snapshot, 200, "")
		s.want(restore(file), 200, "")
		s.want(restore(file), 200, "")
	})
}

// hookedFS calls a function before and after a snapshot gets its name.
type hookedFS struct {
	vfs.FS
	hook atomic.Pointer[func()]
}

func (f *hookedFS) Rename(from, to string) error {
	if hook := f.hook.Load(); hook != nil && strings.Contains(to, "snapshot.") {
		(*hook)()
		defer (*hook)()
	}
	return f.FS.Rename(from, to)
}

func TestPowerFailsDuringRestore(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		mem, opt := vfs.NewMem(), options(keys{"preAllocSize": "64"})
		disk := &hookedFS{FS: mem}
		opt.Hooks.FS, opt.DataDir = disk, t.TempDir()
		s := attach(t, servertest.Start(t, opt))
		create(t, s.host, "/kept")
		file := s.want(snapshot, 200, "")
		create(t, s.host, "/late")
		opt.Settings = maps.Clone(opt.Settings)
		opt.Settings["clientPort"] = "0" // the servers after a crash do not listen
		crash := func(allowed ...string) {
			for seed := range uint64(8) {
				opt.Hooks.FS = mem.CrashClone(rand.New(rand.NewPCG(seed, 0)))
				after, err := servertest.Open(opt)
				if err != nil {
					t.Errorf("seed %d: %v", seed, err)
					continue
				}
				if got := top(after); !slices.Contains(allowed, got) {
					t.Errorf("seed %d: %q, want one of %q", seed, got, allowed)
				}
				after.Close()
			}
		}
		disk.hook.Store(new(func() { crash("/kept /late", "/kept") }))
		s.want(restore(file), 200, "")
		crash("/kept")
	})
}

func TestNotReadyDuringRestore(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		disk := &hookedFS{FS: vfs.NewMem()}
		opt := optionsOn(disk, nil)
		s := attach(t, servertest.Start(t, opt))
		file := s.want(snapshot, 200, "")
		stall, resume := context.WithCancel(t.Context())
		defer resume()
		disk.hook.Store(new(func() { disk.hook.Store(nil); <-stall.Done() }))
		var restoring sync.WaitGroup
		restoring.Go(func() { s.try(restore(file)) })
		servertest.Await(t, "the stall", func() bool { return disk.hook.Load() == nil })
		s.want(request{path: "/readyz"}, 503, "restoring a backup")
		s.want(request{path: "/livez"}, 200, "ok")
		resume()
		restoring.Wait()
		s.want(request{path: "/readyz"}, 200, "ok")
	})
}

func TestRestoreEnsemble(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "pppppo", options(keys{"snapshotSizeFactor": "0"})) // a leader prefers its log
		e.Start()
		id := e.Leader()
		leader, follower, absent := attach(t, e.Server(id)), attach(t, e.Server(id%5+1)), (id+1)%5+1
		create(t, follower.host, "/kept")
		file := follower.want(snapshot, 200, "")
		create(t, e.Server(absent), "/late")
		e.Kill(absent)
		follower.want(restore(file), 409, fmt.Sprint("server ", id))

		defer keepWriting(t, leader.host)()
		defer keepWriting(t, follower.host)()
		for range 2 { // the second time in an epoch without transactions
			leader.want(restore(file), 200, "")
			e.Leader()
		}
		follower.want(snapshot, 200, "ZKSN") // its log ends before its tree
		create(t, leader.host, "/new")
		e.Kill(id)
		e.Start(absent, id)
		e.Leader()
		wantTop(t, "/kept /new", e.Servers...)
		for _, s := range e.Servers {
			s.Kill()
		}
		e.Start()
		e.Leader()
		wantTop(t, "/kept /new", e.Servers...)
	})
}

// The snapshot has later zxids than its targets, and other members.
func TestRestoreElsewhere(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		old := servertest.NewEnsemble(t, "pp", options(nil))
		for range 4 {
			old.Kill(1)
			old.Kill(2)
			old.Start()
			old.Leader()
		}
		kept := create(t, old.Server(1), "/kept")
		file := attach(t, old.Server(1)).want(snapshot, 200, "")

		e := servertest.NewEnsemble(t, "ppp", options(nil))
		e.Start()
		single := servertest.Start(t, options(nil))
		for _, host := range []*servertest.Server{e.Server(e.Leader()), single} {
			members := func() string {
				data, _, err := connect(t, host).Get(t.Context(), proto.ConfigPath)
				must(t, err)
				return string(data)
			}
			before := members()
			attach(t, host).want(restore(file), 200, "")
			if after := members(); after != before {
				t.Errorf("members %q, want %q", after, before)
			}
			if z := create(t, host, "/new").Czxid; z <= kept.Czxid {
				t.Errorf("zxid %v after %v", z, kept.Czxid)
			}
		}
		wantTop(t, "/kept /new", append(e.Servers, single)...)
	})
}

// The leader's disk stalls, and the others go on without it. Their writes must stay.
func TestOvertakenRestoreIsUndone(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		disk := &hookedFS{FS: vfs.NewMem()}
		opt := optionsOn(disk, nil)
		e := servertest.NewEnsemble(t, "ppp", opt)
		e.Start()
		id := e.Leader()
		leader, others := attach(t, e.Server(id)), []int{id%3 + 1, (id+1)%3 + 1}
		file := leader.want(snapshot, 200, "")
		create(t, leader.host, "/before")

		stall, resume := context.WithCancel(t.Context())
		defer resume()
		disk.hook.Store(new(func() { disk.hook.Store(nil); <-stall.Done() }))
		answer := make(chan string, 1)
		go func() { _, body, _ := leader.try(restore(file)); answer <- body }()
		servertest.Await(t, "the stall", func() bool { return disk.hook.Load() == nil })
		servertest.Await(t, "another leader", func() bool { return e.Server(others[0]).Mode() == "leader" || e.Server(others[1]).Mode() == "leader" })
		wantTop(t, "/before", e.Server(others[0]))
		create(t, e.Server(others[0]), "/during")
		resume()
		if body := <-answer; !strings.Contains(body, "another server became the leader") {
			t.Errorf("the answer is %s", body)
		}
		wantTop(t, "/before /during", e.Servers...)
		e.Kill(id)
		e.Start(id)
		wantTop(t, "/before /during", e.Server(id))
	})
}

// tricklingFS reads snapshots byte by byte, until a deadline.
type tricklingFS struct {
	vfs.FS
	until atomic.Pointer[time.Time]
}

func (f *tricklingFS) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	file, err := f.FS.OpenFile(name, flag, perm)
	if until := f.until.Load(); err == nil && until != nil && strings.Contains(name, "snapshot.") {
		file = tricklingFile{file, *until}
	}
	return file, err
}

type tricklingFile struct {
	vfs.File
	until time.Time
}

func (f tricklingFile) Read(b []byte) (int, error) {
	if time.Now().Before(f.until) {
		time.Sleep(40 * time.Millisecond) // the disk's speed
		b = b[:min(1, len(b))]
	}
	return f.File.Read(b)
}

// The leader needs longer than syncLimit to load the backup, but makes progress.
func TestSlowRestoreKeepsTheLead(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		disk := &tricklingFS{FS: vfs.NewMem()}
		opt := optionsOn(disk, nil)
		e := servertest.NewEnsemble(t, "ppp", opt)
		e.Start()
		leader := attach(t, e.Server(e.Leader()))
		create(t, leader.host, "/kept")
		file := leader.want(snapshot, 200, "")
		create(t, leader.host, "/late")
		until := time.Now().Add(15 * time.Second) // syncLimit is 10 s
		disk.until.Store(&until)
		if leader.want(restore(file), 200, ""); time.Now().Before(until) {
			t.Error("the restore was not slow")
		}
		wantTop(t, "/kept", e.Servers...)
	})
}

// A fuzzy snapshot would lose a znode that moves while it is written.
func TestSnapshotIsExact(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := start(t, nil)
		c, ctx := connect(t, s.host), t.Context()
		for _, path := range []string{"/a", "/a/b", "/a/c", "/d"} {
			create(t, s.host, path)
		}
		list := func(snap *tree.Snapshot) (lines []string) {
			defer snap.Close()
			must(t, snap.Nodes(func(path, data []byte, acl int64, st *proto.StatPersisted) error {
				lines = append(lines, fmt.Sprintf("%q %#v %d %v", path, data, acl, *st))
				return nil
			}))
			slices.Sort(lines)
			return append(lines, fmt.Sprint(snap.End()))
		}
		want, exact := list(s.zk.Tree().Snapshot()), s.zk.Tree().ExactSnapshot()
		_, err := c.Multi(ctx, zk.DeleteOp("/a/b", -1), zk.CreateOp("/d/b", nil, open, 0), zk.SetOp("/a/c", nil, -1))
		must(t, err)
		s.protect(proto.PermAll, "auth", "")
		if got := list(exact); !slices.Equal(got, want) {
			t.Errorf("got %q\nwant %q", got, want)
		}
	})
}

func apacheSnapshots(t testing.TB) (files []string) {
	paths, _ := filepath.Glob("../../data/storage/testdata/snapshot-*/data/version-2/snapshot.36*")
	if len(paths) < 3 {
		t.Fatalf("want a file for each compression: %q", paths)
	}
	for _, path := range paths {
		data, err := os.ReadFile(path)
		must(t, err)
		files = append(files, string(data))
	}
	return files
}

func TestRestoreSnapshotsOfApache(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		for _, file := range apacheSnapshots(t) {
			s := start(t, nil)
			if s.want(restore(file), 200, `"last_zxid" : 54,`); top(s.zk) == "" {
				t.Error("no znodes")
			}
		}
	})
}

// No upload may stop the server.
func FuzzRestore(f *testing.F) {
	for _, file := range apacheSnapshots(f) {
		f.Add(file)
	}
	opt := options(nil)
	opt.Hooks.FS, opt.Net = vfs.NewMem(), servertest.NewNetwork(f, false)
	opt.Settings["preAllocSize"] = "0"
	s := servertest.Start(f, opt).Local()
	f.Fuzz(func(t *testing.T, file string) {
		s.Restore(t.Context(), strings.NewReader(file), func([]proto.ACL) error { return nil })
		must(t, s.Admin().Live())
	})
}
