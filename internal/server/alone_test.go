// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/servertest"
)

// What a server acknowledged while it served alone is not thrown away when others,
// which began without it, have formed an ensemble before it came.
func TestDataOfAServerAloneStay(t *testing.T) {
	for _, tc := range []struct {
		name   string
		writes int // of the others, before it comes
	}{{"empty ensemble", 0}, {"ensemble with data", 3}} {
		runInBubble(t, tc.name, func(t *testing.T) {
			c := newCluster(t, "ppp", "")
			paths := c.servedAlone()

			c.Start(2, 3)
			c.Leader()
			c.fill(c.connect(2), "others", tc.writes)
			c.refuses("standalone", paths)
		})
	}
}

// Three servers with copies of what one had when it served alone are an ensemble
// like any other, though one comes late or is sent the whole tree.
func TestCopiesOfAServerAlone(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newClusterWithFiles(t, "ppp", "forceSnapshotSync=true")
		paths := c.servedAlone()
		for _, sid := range []int{2, 3} {
			c.must(os.CopyFS(filepath.Join(c.data(sid), "version-2"), os.DirFS(filepath.Join(c.data(1), "version-2"))))
		}
		c.Start(2, 3)
		c.Leader()
		paths = append(paths, c.fill(c.connect(2), "later", 3)...)
		c.Start(1)
		c.Leader()
		c.has(1, paths...)
	})
}

// Two of three have lost their disks and are started first: the last one does not
// let them have its data removed.
func TestDataOfTheLastServerStay(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "")
		var paths []string
		for i := range 3 { // elections
			c.Start()
			c.Leader()
			paths = append(paths, c.fill(c.connect(1), fmt.Sprint("before-", i), 2)...)
			c.agree()
			for sid := 1; sid <= 3; sid++ {
				c.Kill(sid)
			}
		}
		c.wipe(2)
		c.wipe(3)
		c.Start(2, 3)
		c.Leader()
		c.refuses("initialized from an empty tree", paths)
	})
}

// A member that is started without the others' lines says what becomes of its writes;
// a server that never was one does not.
func TestMemberServesAlone(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		const warning = "was a member of an ensemble"
		c := newCluster(t, "ppp", "")
		c.servedAlone()
		if text := c.Server(1).Log.String(); strings.Contains(text, warning) {
			t.Error(text)
		}
		c.Start()
		c.Leader()
		c.Stop(1)
		c.must(os.Remove(filepath.Join(c.Dir, "zoo1.cfg")))
		c.servedAlone()
		c.said(1, warning)
	})
}

// copyOfData returns a copy of a stopped server's version-2 directory.
func (c *cluster) copyOfData(sid int) (dir string) {
	dir = filepath.Join(c.t.TempDir(), "version-2")
	c.must(os.CopyFS(dir, os.DirFS(c.file(sid, ""))))
	return dir
}

// putBack replaces the data of a stopped server by a result of copyOfData.
func (c *cluster) putBack(dir string, sid int) {
	c.wipe(sid)
	c.must(os.CopyFS(c.file(sid, ""), os.DirFS(dir)))
}

// failsAfterSnap has server 1 send its tree to a follower. It then puts server 1's earlier files back, as a
// crash would leave them before that server has saved anything of its epoch.
func (c *cluster) failsAfterSnap(follower int) {
	beforeLeading := c.copyOfData(1)
	c.Start(1, follower)
	c.Leader()
	c.stopAll()
	c.putBack(beforeLeading, 1)
}

// No log of the others has the writes of server 1.
func TestServerThatRanAloneJoinsThoseWithItsSnapshot(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, _, _, _ := served(t, "ppp", "forceSnapshotSync=true")
		alone := c.runAlone()
		c.failsAfterSnap(2)

		c.Start(2, 3)
		c.Leader()
		c.Start(1)
		c.Leader()
		for sid := 1; sid <= 3; sid++ {
			c.has(sid, alone...)
		}
	})
}

// Two runs alone end with one zxid. Server 2 has the note of the second run, and gets the files of the first.
func TestNoteDoesNotVouchForTheSnapshotOfAFork(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, _, _, _ := served(t, "ppp", "forceSnapshotSync=true")
		beforeFork := c.copyOfData(1)
		c.runAlone()
		c.failsAfterSnap(3)
		c.putBack(beforeFork, 1)
		time.Sleep(time.Second) // virtual time: the znodes of the second run get another ctime
		c.runAlone()
		c.failsAfterSnap(2)
		c.copyVisible(c.file(3, ""), 2)
		c.wipe(3)

		c.Start(2, 3)
		c.Leader()
		c.Start(1)
		c.staysOut(1, "former member")
	})
}

// servedAlone returns what server 1 has from before it was one of three.
func (c *cluster) servedAlone() []string {
	lines := c.Members
	c.Members = nil
	c.Start(1)
	paths := c.fill(c.connect(1), "alone", 3)
	c.Stop(1)
	c.must(os.Remove(filepath.Join(c.Dir, "zoo1.cfg")))
	c.Members = lines
	return paths
}

// refuses has server 1 come back to the others, which are without its znodes: it stays
// out for this reason, and keeps them if one does as it says.
func (c *cluster) refuses(why string, paths []string) {
	c.t.Helper()
	for range 2 { // a supervisor starts it again
		c.Start(1)
		c.awaitReadiness(1, why)
		c.Kill(1)
	}
	for _, sid := range []int{2, 3} {
		c.Stop(sid)
		c.wipe(sid)
	}
	for sid := 1; sid <= 3; sid++ {
		c.Start(sid)
		if sid > 1 {
			c.Leader()
		}
	}
	for sid := 1; sid <= 3; sid++ {
		c.has(sid, paths...)
	}
}
