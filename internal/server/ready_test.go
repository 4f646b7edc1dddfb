// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
)

// awaitReadiness waits until a server gives this reason for not being ready; "" means ready.
// The server must be live.
func (c *cluster) awaitReadiness(sid int, reason string) {
	c.t.Helper()
	a := c.Server(sid).Local().Admin()
	c.await(fmt.Sprintf("server %d to give the reason %q", sid, reason), func() bool {
		err := a.Ready()
		return err == nil && reason == "" || err != nil && reason != "" && strings.Contains(err.Error(), reason)
	})
	c.must(a.Live())
}

// A partition shows long before syncLimit ends the servers' roles.
func TestNotReadyInAPartition(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, n := newCluster(t, "ppp", "quickFailover=false\n"), testnet.Of(t) // or the followers elect another
		c.Start(1)
		c.awaitReadiness(1, "not in sync with a leader (looking)")
		c.Start(2, 3)
		leader := c.Leader()
		follower := leader%3 + 1
		c.awaitReadiness(leader, "")
		c.awaitReadiness(follower, "")
		n.Partition(leader)
		c.awaitReadiness(leader, "not heard from a quorum")
		c.awaitReadiness(follower, fmt.Sprint("not heard from server ", leader))
		n.Partition()
		c.awaitReadiness(leader, "")
		c.awaitReadiness(follower, "")

		a := c.Server(follower).Local().Admin()
		c.Stop(follower)
		if err := a.Ready(); err == nil || err.Error() != "the server is stopping" {
			t.Errorf("after the stop: %v", err)
		}
	})
}

func TestNotReadyWhileTheDiskIsBehind(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppp", "")
		hang := c.gated()
		c.Start()
		c.Leader()
		cl := c.connect(2)
		c.agree()
		release := hang(1)
		c.create(cl, "/a")
		c.awaitReadiness(1, "transaction log has waited")
		c.awaitReadiness(2, "")
		release()
		c.awaitReadiness(1, "")
	})
}

// This test runs on real time. The short tick makes its wait as short as it can be, one second.
func TestNotReadyWhileTheTreeIsBehind(t *testing.T) {
	t.Parallel()
	c := newClusterOnRealTime(t, "ppo", "tickTime=500")
	c.Start()
	c.Leader()
	cl := c.connect(2)
	c.agree()
	func() {
		defer c.Server(3).Local().Tree().View(0).Close()
		c.create(cl, "/a")
		c.awaitReadiness(3, "to be applied")
		c.awaitReadiness(2, "")
	}()
	c.awaitReadiness(3, "")
}

func TestLeaderThatDoesNotServeIsNotReady(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "pp", "leaderServes=no\n")
		c.Start()
		c.awaitReadiness(2, "leaderServes is off") // the higher id wins
		c.awaitReadiness(1, "")
	})
}

// readOnlyFS refuses to create log files.
type readOnlyFS struct{ vfs.FS }

func (f readOnlyFS) OpenFile(name string, flag int, perm os.FileMode) (vfs.File, error) {
	if flag&os.O_CREATE != 0 && strings.Contains(filepath.Base(name), "log") {
		return nil, errors.New("read-only file system")
	}
	return f.FS.OpenFile(name, flag, perm)
}

func TestNotLiveAfterAFailedWrite(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newCluster(t, "ppo", "")
		c.Server(3).Hooks.FS = readOnlyFS{c.Server(3).Disk()}
		c.Start()
		c.Leader()
		defer c.Kill(3)
		a := c.Server(3).Local().Admin()
		c.connect(1)
		c.await("the failure", func() bool { return a.Live() != nil })
		if err := a.Ready(); err == nil || !strings.Contains(err.Error(), "read-only file system") {
			t.Errorf("Ready returns %v", err)
		}
		if got := string(a.FourLetter("redy")); got != "not ready: the server has failed\n" {
			t.Errorf("redy answers %q", got)
		}
	})
}
