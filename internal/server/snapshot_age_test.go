// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"paddock/zk"
)

func (c *cluster) snapshots(sid int) []string {
	paths, err := filepath.Glob(c.file(sid, "snapshot.*"))
	c.must(err)
	return paths
}

func TestOldSnapshotIsRenewedOnlyAfterTheSync(t *testing.T) {
	for _, truncates := range []bool{false, true} {
		runInBubble(t, fmt.Sprint("truncates=", truncates), func(t *testing.T) {
			c := threeWithData(t, "")
			writer := c.connect(c.Leader())
			for range 101 { // more than snapCount steps
				_, err := writer.Multi(t.Context(), slices.Repeat([]zk.Op{zk.SetOp("/", nil, -1)}, 1000)...)
				c.must(err)
			}
			c.agree()
			c.stopAll()
			if truncates {
				c.proposeAlone(3, "/uncommitted")
			}
			before := c.snapshots(3)
			for _, path := range before {
				c.must(os.Chtimes(path, time.Time{}, time.Now().AddDate(0, 0, -10)))
			}
			c.Start(1, 2)
			client := c.connect(c.Leader())
			c.create(client, "/missed")
			c.Start(3)
			c.Leader()
			time.Sleep(2 * time.Second)
			if got := c.snapshots(3); len(got) != len(before)+1 {
				t.Fatalf("the start changed the snapshots from %q to %q, want one more", before, got)
			}

			logs := c.logs(3)
			c.create(client, "/after")
			c.agree()
			if got := c.logs(3); !slices.Equal(got, logs) {
				t.Fatalf("the sync rolled the log for a snapshot: the logs were %q, and are %q", logs, got)
			}
			c.Kill(3)
			c.Start(3)
			c.has(3, "/before", "/missed", "/after")
			c.lacks(3, "/uncommitted")
		})
	}
}
