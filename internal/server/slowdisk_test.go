// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"fmt"
	"os"
	"sync"
	"testing"

	"paddock/internal/vfs"
)

// gatedFS is the system's files, whose flushes stand still while the gate is held.
type gatedFS struct {
	vfs.FS
	gate *sync.RWMutex
}

func (f gatedFS) OpenFile(name string, flag int, perm os.FileMode) (vfs.File, error) {
	h, err := f.FS.OpenFile(name, flag, perm)
	return gatedFile{h, f.gate}, err
}

type gatedFile struct {
	vfs.File
	gate *sync.RWMutex
}

func (h gatedFile) Datasync() error {
	h.gate.RLock()
	defer h.gate.RUnlock()
	return h.File.Datasync()
}

// One stalled disk, the leader's or a follower's, delays no client. Two of three servers log
// each write, and the third still answers its clients.
func TestOneDiskStandsStill(t *testing.T) {
	c := newCluster(t, "ppp", "")
	var gates [3]sync.RWMutex
	for i, n := range c.Servers {
		n.Hooks.FS = gatedFS{vfs.OS, &gates[i]}
	}
	c.Start()
	c.Leader()
	for i := range c.Servers {
		cl := c.connect(i + 1)
		c.create(cl, fmt.Sprintf("/before%d", i))
		func() {
			gates[i].Lock()
			defer gates[i].Unlock()
			c.create(cl, fmt.Sprintf("/meanwhile%d", i))
		}()
		c.agree()
	}
	c.has(1, "/meanwhile0", "/meanwhile1", "/meanwhile2")
}
