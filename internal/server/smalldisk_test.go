// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"paddock/internal/sys/vfs"
	"paddock/zk"
)

// slowSnapshotFS makes the flushes of snapshots slower than the others, as compression or a separate disk would.
type slowSnapshotFS struct {
	vfs.FS
	snapshotFlush time.Duration
}

func (f slowSnapshotFS) OpenFile(name string, flag int, perm os.FileMode) (vfs.File, error) {
	takes := flushTime
	if strings.Contains(name, "snapshot") {
		takes = f.snapshotFlush
	}
	return slowFS{f.FS, func() { time.Sleep(takes) }}.OpenFile(name, flag, perm)
}

// Each slow snapshot takes longer than syncLimit and the session timeout. The log's wait for it must cause no election
// and no reconnect. If a majority waits, the writers are slowed down, and can rewrite more than the disks hold.
func TestSlowSnapshotsOnSmallDisks(t *testing.T) {
	const diskBytes, valueBytes, writers = 48 << 20, 50 << 10, 2
	for _, tc := range []struct {
		name  string
		slow  []int // server 3 leads
		bytes int
	}{
		{"all members", []int{1, 2, 3}, diskBytes},
		{"both followers", []int{1, 2}, diskBytes},
		{"the leader", []int{3}, diskBytes / 3},
		{"a follower", []int{1}, diskBytes / 3},
	} {
		runInBubble(t, tc.name, func(t *testing.T) {
			c := newCluster(t, "ppp", "tickTime=2000\nsyncLimit=5\npreAllocSize=0")
			for _, s := range c.Servers {
				disk := vfs.NewFaulty(s.Disk())
				disk.SetDisk(diskBytes)
				s.Hooks.FS = slowSnapshotFS{disk, flushTime}
				if slices.Contains(tc.slow, s.ID) {
					s.Hooks.FS = slowSnapshotFS{disk, 2 * time.Second}
				}
			}
			c.Start(3, 2)
			leader := c.Leader()
			c.Start(1)
			c.Leader()
			epoch := c.acceptedEpoch(leader)
			var holders []*zk.Client
			for sid := 1; sid <= 3; sid++ {
				holder := c.at(sid, shortest)
				_, err := holder.Create(t.Context(), fmt.Sprint("/lock", sid), nil, zk.OpenACL, zk.Ephemeral)
				c.must(err)
				holders = append(holders, holder)
			}
			writer := c.at(leader, shortest)
			for i := range 40 {
				_, err := writer.Create(t.Context(), fmt.Sprint("/value", i), make([]byte, valueBytes), zk.OpenACL, 0)
				c.must(err)
			}
			handshakes := c.handshakes(1, 2, 3)

			var load sync.WaitGroup
			for range writers {
				load.Go(func() {
					for range tc.bytes / valueBytes / writers {
						began := time.Now()
						_, err := writer.Set(t.Context(), "/value0", make([]byte, valueBytes), -1)
						if took := time.Since(began); err != nil || took > 1500*time.Millisecond {
							t.Errorf("a write took %v: %v", took, err)
							return
						}
					}
				})
			}
			load.Wait()

			for _, sid := range tc.slow {
				c.said(sid, "delaying writes until the current snapshot is finished")
			}
			for i, holder := range holders {
				_, err := holder.Set(t.Context(), fmt.Sprint("/lock", i+1), nil, -1)
				c.must(err)
			}
			c.agree()
			if now := c.acceptedEpoch(c.Leader()); now != epoch {
				t.Errorf("the epoch went from %d to %d", epoch, now)
			}
			if n := c.handshakes(1, 2, 3) - handshakes; n != 0 {
				t.Errorf("the clients reconnected %d times", n)
			}
		})
	}
}
