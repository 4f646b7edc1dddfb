// SPDX-License-Identifier: Apache-2.0

package backupmodel

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing/synctest"
	"time"

	"paddock/internal/data/datadir"
	"paddock/internal/data/storage"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/zk"
)

// A cluster is a standalone server or an ensemble, and the record of what it has held.
type cluster struct {
	w        *world
	name     string
	servers  []*servertest.Server
	ensemble *servertest.Ensemble // nil for a standalone server
	lost     bool                 // it has stopped for good

	states []state // oldest first
	gaps   int     // counts the events that may leave a gap in a server's logs
}

// A state is what a cluster has held from some time on.
type state struct {
	since  time.Time
	znodes map[string]string // the data of the children of root, by path; nil if root does not exist
	digest uint64            // as the running server had it; it also covers the znodes' metadata
}

const root = "/app"

func (w *world) newCluster(name string, replicated bool) *cluster {
	// Long ticks make idle time cheap.
	opt := servertest.Options{OnDisk: true, Settings: map[string]string{
		"tickTime": "600000", "minSessionTimeout": "4000", "preAllocSize": "1", "forceSync": "no",
		"autopurge.purgeInterval": "0", "admin.rateLimiterIntervalInMS": "0",
	}}
	opt.Hooks.TreeOnHeap = true
	opt.Hooks.FileCheck = time.Hour
	opt.Hooks.Memory = plenty
	c := &cluster{w: w, name: name}
	if replicated {
		c.ensemble = servertest.NewEnsemble(w.T, "ppp", opt)
		c.servers = c.ensemble.Servers
	} else {
		c.servers = []*servertest.Server{servertest.New(w.T, opt)}
	}
	return c
}

// plenty is the available memory. Asking the system takes longer than a small backup.
func plenty() int64 { return 1 << 40 }

// start starts the servers that are stopped.
func (c *cluster) start() {
	for _, s := range c.servers {
		if !s.Running() {
			c.w.must(s.Start())
		}
	}
	c.leader()
}

func (c *cluster) stop() {
	for _, s := range c.servers {
		s.Kill()
	}
	c.settle()
}

// leader waits until all running servers serve.
func (c *cluster) leader() *servertest.Server {
	defer c.settle()
	if c.ensemble == nil {
		return c.servers[0]
	}
	return c.ensemble.Server(c.ensemble.Leader())
}

func (c *cluster) running() []*servertest.Server {
	return slices.DeleteFunc(slices.Clone(c.servers), func(s *servertest.Server) bool { return !s.Running() })
}

// settle waits until the servers are idle, and gives the virtual time to the files that they have written.
func (c *cluster) settle() {
	synctest.Wait()
	for _, s := range c.servers {
		dateFiles(c.w, filepath.Join(s.DataDir, datadir.Version2))
	}
}

// dateFiles gives the virtual time to the files at and below dir that have the real one, which is decades later.
func dateFiles(w *world, dir string) {
	entries, _ := os.ReadDir(dir) // a wiped server has none
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		info, err := e.Info()
		w.must(err)
		if e.IsDir() {
			dateFiles(w, path)
		} else if info.ModTime().After(time.Now()) {
			w.must(os.Chtimes(path, time.Now(), time.Now()))
		}
	}
}

// write creates, changes or deletes a znode.
func (c *cluster) write() {
	w, ctx := c.w, c.w.Context()
	w.pause(tick)
	client := servertest.Connect(w.T, c.leader().Addr())
	znodes := maps.Clone(c.states[len(c.states)-1].znodes)
	if znodes == nil {
		_, err := client.Create(ctx, root, nil, zk.OpenACL, 0)
		w.must(err)
		znodes = map[string]string{}
	}
	path := fmt.Sprint(root, "/", w.rand.IntN(4))
	data := fmt.Sprint(c.name, " ", len(c.states))
	_, exists := znodes[path]
	znodes[path] = data
	var err error
	switch {
	case !exists:
		_, err = client.Create(ctx, path, []byte(data), zk.OpenACL, 0)
	case w.oneIn(3):
		err = client.Delete(ctx, path, -1)
		delete(znodes, path)
	default:
		_, err = client.Set(ctx, path, []byte(data), -1)
	}
	w.must(err)
	w.must(client.Close())
	c.record(znodes)
}

// record adds a state, and checks that all running servers have these znodes.
func (c *cluster) record(znodes map[string]string) {
	c.settle()
	now := state{since: time.Now(), znodes: znodes}
	for _, s := range c.running() {
		v := s.Local().Tree().View(0)
		found := map[string]string{}
		if parent := v.Find(root); parent != 0 {
			for child := range v.EachChild(parent) {
				found[v.Path(child)] = string(v.Data(child))
			}
		}
		now.digest = v.Digest()
		v.Close()
		if !maps.Equal(found, znodes) {
			c.w.Fatalf("server %d of %s has %v, want %v", s.ID, c.name, found, znodes)
		}
	}
	c.states = append(c.states, now)
}

func (c *cluster) snapshot() {
	for _, s := range c.running() {
		file, _, _, err := s.Local().Backup()
		c.w.must(err)
		c.w.must(file.Close())
	}
	c.settle()
}

// purge does what zkCleanup.sh does.
func (c *cluster) purge() {
	for _, s := range c.running() {
		files, err := storage.OpenSource(vfs.OS, s.DataDir, "")
		c.w.must(err)
		logs, err := files.Logs()
		c.w.must(err)
		snapshots, err := files.Snapshots()
		c.w.must(err)
		for _, path := range storage.PlanPurge(logs, snapshots, storage.MinRetain).Remove {
			c.w.must(os.Remove(path))
			c.gaps++
		}
	}
}

func (c *cluster) wipe(s *servertest.Server) {
	s.Kill()
	c.gaps++
	c.w.must(os.RemoveAll(filepath.Join(s.DataDir, datadir.Version2)))
}

// between returns the states that the cluster has had in a period, with both ends.
func (c *cluster) between(from, to time.Time) (found []state) {
	for i, s := range c.states {
		replacedBefore := i+1 < len(c.states) && !c.states[i+1].since.After(from)
		if !replacedBefore && !s.since.After(to) {
			found = append(found, s)
		}
	}
	return found
}
