// SPDX-License-Identifier: Apache-2.0

package past_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/ops/history/past"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testutil"
	"paddock/proto"
	"paddock/zk"
	"paddock/zktest"
)

// A query for everything skips nothing, so it is the reference for one that names a path.
func TestSkippingLosesNoChangeAndNoGap(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		rng := rand.New(rand.NewPCG(testutil.Seed(t), 0))
		server := zktest.Start(t, zktest.WithTempDir(),
			zktest.WithSettings(map[string]string{"snapCount": "80", "autopurge.purgeInterval": "0"}))
		c, began := server.Connect(), time.Now()
		randomOp := func() zk.Op {
			at := []string{"/a", "/b", "/c"}[rng.IntN(3)]
			return []zk.Op{zk.CreateOp(at, nil, zk.OpenACL, 0), zk.SetOp(at, nil, zk.AnyVersion),
				zk.DeleteOp(at, zk.AnyVersion)}[rng.IntN(3)]
		}
		for range 400 { // the failed writes are part of the history
			c.Async(t.Context(), randomOp()).Wait()
			c.Multi(t.Context(), randomOp(), randomOp())
			time.Sleep(time.Second)
		}
		synctest.Wait()
		logs, err := filepath.Glob(filepath.Join(server.DataDir(), "version-2", "log.*"))
		if err != nil || len(logs) < 5 || os.Remove(logs[1]) != nil {
			t.Fatal(logs, err)
		}
		list := func(q past.Query) (lines []string) {
			err := (&past.Files{DataDir: server.DataDir()}).Changes(t.Context(), q, func(c past.Change) error {
				if c.Path == "/a" {
					lines = append(lines, fmt.Sprint(c.Point, c.Op))
				}
				return nil
			}, func(g past.Gap) error {
				lines = append(lines, fmt.Sprint(g))
				return nil
			})
			return append(lines, fmt.Sprint(err))
		}
		moment := func(n int) past.Moment {
			at := began.Add(time.Duration(n) * time.Second / 2)
			return []past.Moment{{}, past.AtZxid(proto.Zxid(n)), past.AtTime(at)}[rng.IntN(3)]
		}
		for range 60 {
			q := past.Query{Since: moment(rng.IntN(400)), Until: moment(400 + rng.IntN(400))}
			want := list(q)
			q.Path = "/a"
			if got := list(q); !slices.Equal(got, want) {
				t.Fatalf("from %s to %s:\n%s\nwant\n%s", q.Since, q.Until, strings.Join(got, "\n"), strings.Join(want, "\n"))
			}
		}
	})
}
