// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"net"
	"testing"
)

func TestAdminPortInUse(t *testing.T) {
	t.Parallel()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer taken.Close()
	cmd := paddock("server", "--data-dir", t.TempDir(), "--port", "0", "--set", "preAllocSize=0",
		"--set", fmt.Sprint("admin.serverPort=", taken.Addr().(*net.TCPAddr).Port))
	_, log := startLogged(t, cmd, "msg=serving")
	log.Await(t, "the admin server is not started on its configured port, but has a fallback")
	log.Await(t, "; change admin.serverPort")
}
