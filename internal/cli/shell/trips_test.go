// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"io"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testutil"
	"paddock/zk"
	"paddock/zktest"
)

func TestRoundTrips(t *testing.T) {
	const delay = 30 * time.Millisecond
	for name, paths := range testutil.Shapes("/t") {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			servertest.Bubble(t, func(t *testing.T) {
				server := zktest.Start(t)
				var creates, sets []zk.Op
				for _, path := range paths {
					creates = append(creates, zk.CreateOp(path, []byte("value"), zk.OpenACL, 0))
					sets = append(sets, zk.SetOp(path, []byte("other"), zk.AnyVersion))
				}
				direct := server.Connect()
				write := func(ops ...zk.Op) {
					if _, err := direct.Multi(t.Context(), ops...); err != nil {
						t.Fatal(err)
					}
				}
				slow := testnet.Delayed(server.Dial, delay)
				check := func(what string, limit time.Duration, start time.Time) {
					trips := time.Since(start) / delay
					t.Logf("%s: %d round trips", what, trips)
					if trips > limit || trips < 3 {
						t.Errorf("%s takes %d round trips, want at most %d", what, trips, limit)
					}
				}
				write(creates...)
				file := succeed(t, server.Addr(), "export", "/t")
				run := func(command string, limit time.Duration, want int) {
					start, args := time.Now(), split("-server "+server.Addr()+" "+command)
					var stderr strings.Builder
					status := RunWith(t.Context(), slow, args, strings.NewReader(file), io.Discard, &stderr)
					if status != want {
						t.Errorf("%s: status %d, %q", command, status, stderr.String())
					}
					check(command, limit, start)
				}
				for _, command := range []string{"ls -R /t", "tree /t", "find /t", "grep value /t", "du /t",
					"export /t", "diff -", "import - /imported", "cp /t /copy", "deleteall -n /copy"} {
					run(command, 150, exitOK)
				}
				write(append(sets, zk.CreateOp("/t/surplus", nil, zk.OpenACL, 0))...)
				run("diff -", 150, exitDifferent)
				run("import -f --prune -", 150, exitOK)
				write(zk.CreateOp("/copy/surplus", nil, zk.OpenACL, 0))
				run("cp -f --prune /t /copy", 150, exitOK)
				run("mv /copy /moved", 200, exitOK)
				run("setAcl -R /moved ip:127.0.0.1:cdrwa", 150, exitOK)
				run("deleteall /moved", 150, exitOK)

				c, start := server.Connect(zk.WithDialer(slow)), time.Now()
				if err := c.DeleteAll(t.Context(), "/t"); err != nil {
					t.Error(err)
				}
				check("DeleteAll", 150, start)
				diff(t, succeed(t, server.Addr(), "ls", "/"), "[imported, zookeeper]\n")
			})
		})
	}
}
