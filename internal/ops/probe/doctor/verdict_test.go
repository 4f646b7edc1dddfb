// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"io/fs"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
)

func TestVerdictWithTheDefaultWhitelist(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		opt := servertest.Options{Settings: map[string]string{"4lw.commands.whitelist": "srvr"}}
		e := servertest.NewEnsemble(t, "ppp", opt)
		for i, s := range e.Servers {
			e.Members[i] += ";" + s.Addr()
		}
		disk := &vfs.Faulty{FS: vfs.NewMem()}
		e.Server(2).Hooks.FS = disk
		e.Start()
		e.Leader()
		newClinic(t).finds(e.Addr(1))
		disk.SetRoom(1 << 20)
		newClinic(t).finds(e.Addr(1), "error server "+e.Addr(2)+": the disk .* is full")
		disk.SetRoom(1 << 40)
		e.Stop(3)
		e.Leader()
		newClinic(t).finds(e.Addr(1), "warning server "+e.Addr(3)+": the member does not respond")
	})
}

// hungDisk blocks flushes and queries of its free space from when hangs is set until the test ends.
type hungDisk struct {
	vfs.FS
	hangs atomic.Bool
	ended <-chan struct{}
}

func (d *hungDisk) wait() {
	if d.hangs.Load() {
		<-d.ended
	}
}

func (d *hungDisk) Free(dir string) (int64, error) {
	d.wait()
	return d.FS.Free(dir)
}

func (d *hungDisk) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	f, err := d.FS.OpenFile(name, flag, perm)
	return hungFile{f, d}, err
}

type hungFile struct {
	vfs.File
	disk *hungDisk
}

func (f hungFile) Datasync() error {
	f.disk.wait()
	return f.File.Datasync()
}

func TestHungDiskOfAStandaloneServer(t *testing.T) {
	for _, whitelist := range []string{"srvr", "*"} {
		testnet.Bubble(t, func(t *testing.T) {
			disk := &hungDisk{FS: vfs.NewMem(), ended: t.Context().Done()}
			opt := servertest.Options{Settings: map[string]string{"4lw.commands.whitelist": whitelist}}
			opt.Hooks.FS = disk
			s := servertest.Start(t, opt)
			synctest.Wait() // the purge at the start also asks for the free space
			disk.hangs.Store(true)
			report := newClinic(t).finds(s.Addr(), "warning server "+s.Addr()+": the disk .* does not respond")
			has(t, report, "Fix that before you restart it")
		})
	}
}

func TestMemberThatHasLeftBecauseOfItsDisk(t *testing.T) {
	for _, whitelist := range []string{"srvr", "*"} {
		testnet.Bubble(t, func(t *testing.T) {
			e := servertest.NewEnsemble(t, "ppp", options("4lw.commands.whitelist="+whitelist))
			for i, s := range e.Servers {
				e.Members[i] += ";" + s.Addr()
			}
			disk := &hungDisk{FS: vfs.NewMem(), ended: t.Context().Done()}
			e.Server(2).Hooks.FS = disk
			e.Start()
			e.Leader()
			c := connect(t, e.Addr(1))
			synctest.Wait()
			disk.hangs.Store(true)
			create(t, c, 3, "/a", 1, 0)
			time.Sleep(time.Minute)
			for _, asked := range []int{1, 2} {
				newClinic(t).finds(e.Addr(asked), "error server "+e.Addr(2)+": .* has waited more than .* for the disk")
			}
		})
	}
}
