// SPDX-License-Identifier: Apache-2.0

package vmlab

import (
	"testing"

	"paddock/internal/test/servertest"
)

const kazooSession = `
import sys, threading
from kazoo.client import KazooClient

client = KazooClient(sys.argv[1], timeout=30)
client.start(60)
client.create("/kazoo", b"old")
changed = threading.Event()
client.get("/kazoo", watch=lambda event: changed.set())
with client.Lock("/lock"):
    client.set("/kazoo", b"new", version=0)
assert changed.wait(60)
assert client.get("/kazoo")[0] == b"new"
client.stop()
`

func TestARM64(t *testing.T) {
	command := []string{"qemu-aarch64", artifact(t, "arm64/usr/bin/paddock"), "server"}
	s := servertest.Start(t, servertest.Options{Command: command, Settings: map[string]string{"snapCount": "300"}})
	onHost(t, "/usr/bin/python3", "-c", kazooSession, s.Addr()) // Debian's Python, which has python3-kazoo

	l := newLedger(t, s.Addr())
	stop := l.startLoad()
	l.awaitWrites(1000)
	s.Kill()
	stop()
	must(t, s.Start())
	l.verify("kill -9")
}
