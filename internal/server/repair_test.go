// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/zk"
)

func (c *cluster) awaitRepair(sids ...int) {
	c.t.Helper()
	for _, sid := range sids {
		c.await("a repair", func() bool { return c.Server(sid).Local().Repairs().Count > 0 })
	}
}

// lose deletes the matching files of a running server, and returns their contents by path.
func (c *cluster) lose(sid int, pattern string) map[string][]byte {
	c.t.Helper()
	c.Server(sid).BeforeFileChange()
	disk, lost := c.Server(sid).Disk(), map[string][]byte{}
	files, err := disk.ReadDir(c.file(sid, ""))
	c.must(err)
	for _, f := range files {
		if matches, _ := filepath.Match(pattern, f.Name); matches {
			path := c.file(sid, f.Name)
			lost[path], err = vfs.ReadFile(disk, path)
			c.must(err)
			c.must(disk.Remove(path))
		}
	}
	if len(lost) == 0 {
		c.t.Fatalf("server %d has no file that matches %s", sid, pattern)
	}
	c.must(disk.SyncDir(c.file(sid, "")))
	return lost
}

// recovers restarts a stopped ensemble's member alone, and checks that its own files have the znodes.
func (c *cluster) recovers(sid int, paths ...string) {
	c.t.Helper()
	c.Start(sid)
	for _, path := range paths {
		if !c.holds(sid, path) {
			c.t.Errorf("the files of server %d lack %s", sid, path)
		}
	}
}

// The followers are slow, so the leader's log is always ahead of its tree.
func TestRepairWaitsForLoggedTransactions(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "")
		for _, s := range c.Servers[:2] {
			s.Hooks.FS = slowFS{s.Disk(), func() { time.Sleep(77 * time.Millisecond) }}
		}
		c.Start(3, 2, 1)
		client := c.connect(c.Leader())
		c.lose(3, "log.*")
		var paths []string
		for i := range 100 {
			paths = append(paths, fmt.Sprint("/", i))
			c.create(client, paths[i])
		}
		c.awaitRepair(3)
		c.stopAll()
		c.recovers(3, paths...)
	})
}

func TestRepairOfAnObserverWithoutALog(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "pppo", "syncEnabled=false")
		c.Start()
		client := c.connect(c.Leader())
		c.create(client, "/before")
		wantRepairs := func(n int) {
			time.Sleep(time.Minute)
			if want := fmt.Sprintf("paddock_data_repairs_total\t%d\n", n); !strings.Contains(c.ask(4, "mntr"), want) {
				t.Errorf("mntr lacks %q", want)
			}
		}
		wantRepairs(0)
		c.lose(4, "*")
		wantRepairs(1)
		c.create(client, "/after")
		c.stopAll()
		c.recovers(4, "/before")
		c.Start(1, 2, 3)
		c.has(4, "/before", "/after")
	})
}

func TestRepairSparesATreeInDoubt(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := withThreeLogs(t, "ppp", "")
		c.loseMiddleLog(3)
		c.Start(3)
		c.lose(3, "snapshot.*")
		c.said(3, "may be incomplete")
		if files := c.snapshots(3); len(files) > 0 {
			t.Errorf("the incomplete tree was saved as %q", files)
		}
		c.Start(1, 2)
		c.wantRepaired()
		c.awaitRepair(3)
	})
}

func TestFailedRepairIsRetriedAfterAMinute(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "")
		disk := vfs.NewFaulty(vfs.NewMem())
		c.Server(1).Hooks.FS = disk
		c.Start()
		c.create(c.connect(1), "/before")
		disk.FailWrites("snapshot", syscall.EIO)
		c.lose(1, "log.*")
		time.Sleep(90 * time.Second)
		if got := c.Server(1).Local().Repairs(); got.Failures != 2 || got.Count != 0 {
			t.Errorf("got %+v, want two failures", got)
		}
		c.create(c.connect(1), "/after")
		disk.FailWrites("", nil)
		c.awaitRepair(1)
		c.stopAll()
		c.recovers(1, "/before", "/after")
	})
}

// fullDisk has too little space for a snapshot beside a running log, until a log is closed or for good.
type fullDisk struct {
	vfs.FS
	full, staysFull atomic.Bool
}

func (d *fullDisk) Free(name string) (int64, error) {
	if d.full.Load() {
		return 1 << 20, nil
	}
	return d.FS.Free(name)
}

func (d *fullDisk) OpenFile(name string, flag int, perm os.FileMode) (vfs.File, error) {
	h, err := d.FS.OpenFile(name, flag, perm)
	if flag&os.O_CREATE != 0 && strings.HasPrefix(filepath.Base(name), "log.") {
		h = largeLog{h, d}
	}
	return h, err
}

type largeLog struct {
	vfs.File
	disk *fullDisk
}

func (l largeLog) Close() error {
	l.disk.full.Store(l.disk.staysFull.Load())
	return l.File.Close()
}

// A deleted log takes space for as long as it is open.
func TestRepairOfAnIdleServerOnAFullDisk(t *testing.T) {
	for _, staysFull := range []bool{false, true} {
		runInBubble(t, fmt.Sprint("staysFull=", staysFull), func(t *testing.T) {
			c, disk := newCluster(t, "ppp", ""), &fullDisk{FS: vfs.NewMem()}
			c.Server(1).Hooks.FS = disk
			c.Start()
			_, err := c.connect(1).Create(t.Context(), "/large", make([]byte, 500_000), zk.OpenACL, 0)
			c.must(err)
			disk.full.Store(true)
			disk.staysFull.Store(staysFull)
			c.lose(1, "log.*")
			if staysFull {
				c.said(1, "reserved for the log")
			} else {
				c.awaitRepair(1)
			}
			c.stopAll()
			c.recovers(1, "/large")
		})
	}
}

// crashRecorder saves what a power failure would leave at each sync.
type crashRecorder struct {
	*vfs.Mem
	mu     sync.Mutex
	images []*vfs.Mem
}

func (r *crashRecorder) record() {
	r.mu.Lock()
	defer r.mu.Unlock()
	rng := rand.New(rand.NewPCG(1, uint64(len(r.images))))
	r.images = append(r.images, r.CrashClone(nil), r.CrashClone(rng))
}

func (r *crashRecorder) take() (images []*vfs.Mem) {
	r.record()
	r.mu.Lock()
	defer r.mu.Unlock()
	images, r.images = r.images, nil
	return images
}

func (r *crashRecorder) SyncDir(name string) error {
	r.record()
	return r.Mem.SyncDir(name)
}

// After a crash, a member either refuses to start or rejoins with all data. It never refuses once
// the repair's snapshot exists, or once the lost files are back.
func TestCrashAtEachStepOfARepair(t *testing.T) {
	for _, pattern := range []string{"log.*", "snapshot.*", "*"} {
		runInBubble(t, pattern, func(t *testing.T) {
			c := newCluster(t, "ppp", "")
			s, recorder := c.Server(1), &crashRecorder{Mem: vfs.NewMem()}
			s.Hooks.FS = slowFS{recorder, func() {
				recorder.record()
				time.Sleep(flushTime)
			}}
			c.Start()
			client := c.connect(c.Leader())
			c.create(client, "/before")
			time.Sleep(time.Second)
			lost := c.lose(1, pattern)
			recorder.take()
			c.said(1, "deleted or replaced")
			c.create(client, "/during")
			c.awaitRepair(1)
			c.Kill(1)
			marker, err := vfs.ReadFile(recorder, c.file(1, ".paddock.repaired"))
			c.must(err)
			snapshot := c.file(1, "snapshot."+strings.TrimSpace(string(marker[len("0x"):])))

			for step, image := range recorder.take() {
				s.Hooks.FS = image
				err := s.Start()
				if saved, _ := vfs.Exists(image, snapshot); saved && (err != nil || !c.holds(1, "/before")) {
					t.Fatalf("step %d: the snapshot exists, but was not recovered: %v", step, err)
				}
				if err != nil {
					for path, content := range lost {
						c.must(vfs.WriteFileAtomic(image, path, content))
					}
					c.recovers(1, "/before")
				}
				c.has(1, "/before", "/during")
				c.Kill(1)
			}
		})
	}
}

// A log that an operator has renamed is not somebody else's data.
func TestRepairBesideARenamedLog(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := withThreeLogs(t, "ppp", "")
		logs := c.logs(1)
		c.must(os.Rename(logs[0], logs[0]+".bak"))
		c.Start()
		c.Leader()
		c.lose(1, "log.*1")
		c.awaitRepair(1)
		c.stopAll()
		c.recovers(1, "/a", "/b", "/c")
	})
}
