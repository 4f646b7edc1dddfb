// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"testing"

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
