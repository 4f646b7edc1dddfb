// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"sync/atomic"
	"testing"
	"testing/synctest"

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

// hungDisk does not report its free space while hangs is set, until the test ends.
type hungDisk struct {
	vfs.FS
	hangs atomic.Bool
	ended <-chan struct{}
}

func (d *hungDisk) Free(dir string) (int64, error) {
	if d.hangs.Load() {
		<-d.ended
	}
	return d.FS.Free(dir)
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
			newClinic(t).finds(s.Addr(), "warning server "+s.Addr()+": the disk .* does not respond")
		})
	}
}
