// SPDX-License-Identifier: Apache-2.0

package console_test

import (
	"bufio"
	"testing"
	"time"

	"paddock/internal/test/consoletest"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testutil"
	"paddock/internal/web/console"
	"paddock/internal/web/console/api"
	"paddock/zk"
	"paddock/zktest"
)

func TestRoundTrips(t *testing.T) {
	const delay = 30 * time.Millisecond
	for name, paths := range testutil.Shapes("/t") {
		testnet.Bubble(t, func(t *testing.T) {
			server := zktest.Start(t)
			var creates []zk.Op
			for _, path := range paths {
				creates = append(creates, zk.CreateOp(path, []byte("value"), zk.OpenACL, 0))
			}
			if _, err := server.Connect().Multi(t.Context(), creates...); err != nil {
				t.Fatal(err)
			}
			e := consoletest.Ensemble(t, "default", server.Addr())
			e.Login.Dialer = testnet.Delayed(server.Dial, delay)
			c := consoletest.Start(t, console.Options{Ensembles: []*api.Ensemble{e}})
			start := time.Now()
			check := func(what string, limit time.Duration) {
				if trips := time.Since(start) / delay; trips > limit || trips < 2 {
					t.Errorf("%s: %s takes %d round trips, want at most %d", name, what, trips, limit)
				}
				start = time.Now()
			}
			for _, route := range []string{"search?q=absent&", "space?", "locks?", "export?"} {
				c.Get("/api/v1/" + route + "path=/t").Want(200)
				check(route, 150)
			}
			stream := c.Open("GET", "/watch/v1/t?recursive=true", nil)
			lines := bufio.NewScanner(stream.Body)
			for lines.Text() != "event: synced" {
				if !lines.Scan() {
					t.Fatalf("%s: the stream ends early: %v", name, lines.Err())
				}
			}
			check("watch", 150)
			stream.Body.Close()
			c.Do("POST", "/api/v1/copy", map[string]string{"path": "/t", "target": "/copy"}).Want(200)
			check("copy", 150)
			c.Do("POST", "/api/v1/move", map[string]string{"path": "/copy", "target": "/moved"}).Want(200)
			check("move", 200)
			c.Do("POST", "/api/v1/delete", map[string]string{"path": "/moved"}).Want(200)
			check("delete", 150)
			if name == "wide" {
				c.Do("POST", "/api/v1/delete", map[string][]string{"paths": paths[1:1001]}).Want(200)
				check("delete of many roots", 150)
			}
			c.Do("DELETE", "/znodes/v1/t?recursive=true", nil).Want(204)
			check("the gateway's delete", 150)
		})
	}
}
