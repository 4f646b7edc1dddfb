// SPDX-License-Identifier: Apache-2.0

//go:build unix

package servertest

import (
	"net"
	"os/exec"
	"sync"
	"testing"

	"paddock/internal/server"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testport"
)

// keepForking starts processes until the test ends. From its fork to its exec, each has a copy
// of every socket of this process.
func keepForking(t *testing.T) {
	var forks sync.WaitGroup
	t.Cleanup(forks.Wait)
	for range 2 {
		forks.Go(func() {
			for t.Context().Err() == nil {
				if err := exec.Command("true").Run(); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
}

func TestFreePortsBesideForks(t *testing.T) {
	keepForking(t)
	for range 400 {
		ln, err := net.Listen("tcp", loopback(testport.Free(t)))
		must(t, err)
		ln.Close()
	}
}

func TestRestartsBesideForks(t *testing.T) {
	keepForking(t)
	for _, network := range []*testnet.Network{nil, NewNetwork(t, true)} {
		s := NewWithoutFiles(t, Options{Net: network, Hooks: server.Options{FS: vfs.NewMem()}})
		for range 50 {
			must(t, s.Start())
			s.Kill()
		}
	}
}
