// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"context"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"paddock/internal/sys/vfs"
	"paddock/internal/test/testnet"
	"paddock/zk"
)

// slowFlushes is a file system on which each flush takes some time.
type slowFlushes struct {
	vfs.FS
	takes *atomic.Int64 // ns
}

func (f slowFlushes) wait() { time.Sleep(time.Duration(f.takes.Load())) }

func (f slowFlushes) SyncDir(name string) error {
	f.wait()
	return f.FS.SyncDir(name)
}

func (f slowFlushes) OpenFile(name string, flag int, perm os.FileMode) (vfs.File, error) {
	h, err := f.FS.OpenFile(name, flag, perm)
	return slowFlushFile{h, f}, err
}

type slowFlushFile struct {
	vfs.File
	fs slowFlushes
}

func (h slowFlushFile) Sync() error {
	h.fs.wait()
	return h.File.Sync()
}

func (h slowFlushFile) Datasync() error { return h.Sync() }

// The leader's host vanishes, and each flush of the others takes seconds. All else takes less than a flush,
// so the virtual time counts the flushes in a row.
func TestFlushesOfAnElection(t *testing.T) {
	for _, tt := range []struct {
		name    string
		flush   time.Duration
		epoch   int // of the leader that vanishes
		loaded  bool
		flushes int // until the next leader serves
	}{
		{"idle", 2 * time.Second, 1, false, 2},
		{"two flushes of the log come first", 2 * time.Second, 1, true, 4},
		{"epoch 10 needs new files", 2 * time.Second, 9, false, 4},
		{"each flush counts as hanging", 8 * time.Second, 1, false, 2},
	} {
		runInBubble(t, tt.name, func(t *testing.T) {
			c := newCluster(t, "ppp", "")
			var takes atomic.Int64
			defer takes.Store(0)
			for _, s := range c.Servers {
				s.Hooks.FS = slowFlushes{vfs.NewMem(), &takes}
			}
			c.Start()
			for c.acceptedEpoch(c.Leader()) < tt.epoch {
				old := c.Leader()
				c.Kill(old)
				c.Leader()
				c.Start(old)
			}
			old := c.Leader()
			a, b := old%3+1, (old+1)%3+1
			cl := c.connect(a)
			c.create(cl, "/before")
			time.Sleep(time.Second)

			takes.Store(int64(tt.flush))
			began := time.Now()
			var writes sync.WaitGroup
			defer writes.Wait()
			write := func(path string) {
				if _, err := cl.Create(context.Background(), path, nil, zk.OpenACL, 0); err != nil {
					t.Errorf("%s: %v", path, err)
				}
			}
			for i := 0; tt.loaded && i < 2; i++ {
				writes.Go(func() { write(fmt.Sprint("/during", i)) })
				time.Sleep(50 * time.Millisecond)
			}
			testnet.Of(t).Partition(old)
			c.await("another leader", func() bool { return c.Server(a).Mode() == "leader" || c.Server(b).Mode() == "leader" })
			if took := time.Since(began); int(took/tt.flush) != tt.flushes {
				t.Errorf("the election took %v, want %d flushes", took, tt.flushes)
			}
			if got := c.acceptedEpoch(a); got != tt.epoch+1 {
				t.Errorf("epoch %d follows epoch %d: a timer has given an election up", got, tt.epoch)
			}
			if time.Since(began) < 5*time.Second { // a new log file takes two more flushes
				write("/after")
				if took := time.Since(began); took > 9*time.Second {
					t.Errorf("the first write took %v", took)
				}
			}
		})
	}
}

func (c *cluster) acceptedEpoch(sid int) (epoch int) {
	c.t.Helper()
	text, err := vfs.ReadFile(c.Server(sid).Disk(), c.file(sid, "acceptedEpoch"))
	c.must(err)
	_, err = fmt.Sscan(string(text), &epoch)
	c.must(err)
	return epoch
}
