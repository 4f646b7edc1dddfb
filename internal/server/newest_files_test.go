// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/test/servertest"
)

// Many runbooks copy only the newest snapshot and the newest log.

func TestSnapshotIncludesTheRolledLog(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "snapCount=10\nautopurge.purgeInterval=0")
		hang := c.gated()
		c.Start()
		leader := c.Leader()
		client := c.connect(leader)
		for i := range 30 { // the leader logs each write well before the commit
			release := hang(leader%3+1, (leader+1)%3+1)
			time.AfterFunc(20*time.Millisecond, release)
			c.create(client, fmt.Sprint("/n", i))
			time.Sleep(100 * time.Millisecond)
		}
		logs := c.logs(leader)
		if len(logs) < 3 {
			t.Fatalf("the logs are %q", logs)
		}
		for _, log := range logs[1:] {
			var first int64
			_, err := fmt.Sscanf(filepath.Ext(log), ".%x", &first)
			c.must(err)
			_, err = c.Server(leader).Disk().Stat(c.file(leader, fmt.Sprintf("snapshot.%x", first-1)))
			c.must(err)
		}
	})
}

func (c *cluster) keepNewestLog(sid int) {
	logs := c.logs(sid)
	for _, log := range logs[:len(logs)-1] {
		c.must(os.Remove(log))
	}
}

func TestNewestLogIsEnoughAfterAnElection(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := threeWithData(t, "")
		old := c.Leader()
		others := []int{old%3 + 1, (old+1)%3 + 1}
		c.Stop(old)
		c.create(c.connect(c.Leader()), "/after")
		c.stopAll()
		for _, sid := range others {
			c.keepNewestLog(sid)
		}
		c.Start(others...)
		c.has(others[0], "/before", "/after")
	})
}

// A restart begins a new log and a new epoch, so the zxids do not show that the older log is missing.
func TestMissingLogBeforeANewEpochIsRefused(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := threeWithData(t, "")
		c.stopAll()
		c.Start(1, 2)
		c.create(c.connect(c.Leader()), "/after")
		c.stopAll()
		c.keepNewestLog(1)
		c.keepOldestSnapshot(1)
		err := c.Server(1).Start()
		if _, isGap := errors.AsType[*storage.GapError](err); !isGap {
			t.Fatalf("the start returned %v", err)
		}
		c.restartWith(1, "digest.enforce=false")
	})
}
