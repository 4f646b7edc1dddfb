// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"paddock/zk"
)

// newCluster34 is newCluster for Apache 3.4, whose server lines have no client address.
func newCluster34(t *testing.T, kinds string) (*cluster, program) {
	t.Helper()
	c := newCluster(t, kinds, "snapCount=1000000\n")
	return c, c.use34()
}

// use34 chooses Apache 3.4, and rewrites the servers' files for it.
func (c *cluster) use34() program {
	t := c.t
	t.Helper()
	older := olderApache(t, "3.4")
	c.use(older)
	c.as34 = true
	for _, s := range c.servers {
		text, err := os.ReadFile(filepath.Join(s.dir, "zoo.cfg"))
		must(t, err)
		s.writeFile("zoo.cfg", regexp.MustCompile(`:participant;.*`).ReplaceAllString(string(text), ""))
		s.configure("clientPortAddress="+c.lab.addr(s.id), fmt.Sprint("clientPort=", clientPort))
	}
	return older
}

// TestSingle34 moves a single server from Apache 3.4 to paddock, and back while that is possible.
func TestSingle34(t *testing.T) {
	c, older := newCluster34(t, "A")
	s := c.at(1)
	s.run(older)
	c.await()
	cr := newCrew(c, 3)
	work := func(p program) {
		t.Helper()
		s.run(p)
		c.await()
		cr.start()
		cr.more(200)
		cr.verify()
		s.end(syscall.SIGTERM)
	}
	refuses := func(p program, text string) {
		t.Helper()
		s.run(p)
		status := s.proc.Wait(t)
		s.proc = nil
		if status == 0 || !s.said(text) {
			t.Fatalf("%v ended with status %d, and was to say %q", s, status, text)
		}
	}
	cr.start()
	cr.more(200)
	cr.verify()
	s.kill()

	// 3.4 writes its first snapshot only after many transactions.
	refuses(current, "snapshot.trust.empty")
	flags := c.flags
	c.flags += " -Dzookeeper.snapshot.trust.empty=true"
	work(current)
	c.flags = flags
	work(current)
	work(older)

	// 3.4 skips a create2 inside a multi without a word, and cannot read one that stands alone.
	visit := func(p program, do func(context.Context, *zk.Client) error) {
		t.Helper()
		s.run(p)
		c.await()
		ctx, cancel := within()
		defer cancel()
		must(t, do(ctx, c.connectTo(s, sessionTimeout)))
		s.end(syscall.SIGTERM)
	}
	has := func(path string, want bool) func(context.Context, *zk.Client) error {
		return func(ctx context.Context, cl *zk.Client) error {
			_, ok, err := cl.Exists(ctx, path)
			if err == nil && ok != want {
				t.Errorf("%v has %s: %v, want %v", s, path, ok, want)
			}
			return err
		}
	}
	visit(current, func(ctx context.Context, cl *zk.Client) error {
		_, err := cl.Multi(ctx, zk.CreateWithStatOp("/in-multi", nil, zk.OpenACL, 0))
		return err
	})
	visit(older, has("/in-multi", false))
	visit(current, func(ctx context.Context, cl *zk.Client) error {
		_, _, err := cl.CreateWithStat(ctx, "/alone", nil, zk.OpenACL, 0)
		return err
	})
	refuses(older, "Unsupported Txn with type=%d15")
	visit(current, has("/alone", true)) // the attempt has done no harm
}

// TestEnsemble34 mixes paddock with Apache 3.4, as long as the clients use only what 3.4 has.
func TestEnsemble34(t *testing.T) {
	c, older := newCluster34(t, "APA")
	c.flags += " -Dzookeeper.snapshot.trust.empty=true"
	cr := c.startUnderLoad()
	cr.mixWith(older)
	cr.verify()
	cr.close()
}

// TestStatusBeside34 runs the migration guide's check after the first server has moved.
func TestStatusBeside34(t *testing.T) {
	for _, whitelist := range []string{"conf", "mntr"} { // without conf, it needs a session
		t.Run(whitelist, func(t *testing.T) {
			c, _ := newCluster34(t, "PAA")
			for _, s := range c.servers {
				s.configure("4lw.commands.whitelist=srvr,mntr," + whitelist)
			}
			c.startAll()
			c.awaitLeader()
			status := func(flag string) (string, error) {
				args := append([]string{"status", "--ensemble", "--json", flag}, c.addrs()...)
				out, err := exec.Command(c.at(1).program().command(t)[0], args...).CombinedOutput()
				return string(out), err
			}
			out, err := status("--wait=1m")
			if err != nil || !strings.Contains(out, `"id":"3","product":"zookeeper","version":"3.4.14"`) {
				t.Fatalf("%v:\n%s", err, out)
			}
			c.at(2).end(syscall.SIGKILL)
			out, err = status("--wait=0s")
			if err == nil || !strings.Contains(out, `"state":"down"`) {
				t.Errorf("with a member down: %v:\n%s", err, out)
			}
		})
	}
}
