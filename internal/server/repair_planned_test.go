// SPDX-License-Identifier: Apache-2.0

//go:build unix

package server_test

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/cli/output"
	"paddock/internal/ops/probe/words"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/internal/test/servertest/process"
	"paddock/zk"
)

// This file tests changes that an operator makes to a running server's files on purpose.

// standaloneWith starts a server on disk, and creates znodes in a session that it then closes.
func standaloneWith(t *testing.T, repair bool, paths ...string) *servertest.Server {
	settings := map[string]string{"preAllocSize": "0", "repair.enabled": fmt.Sprint(repair)}
	s := servertest.Start(t, servertest.Options{OnDisk: true, Settings: settings})
	c, client := &cluster{t: t}, servertest.Connect(t, s.Addr())
	for _, path := range paths {
		c.create(client, path)
	}
	client.Close()
	return s
}

func wantAfterRestart(t *testing.T, s *servertest.Server, want string) {
	t.Helper()
	c := &cluster{t: t}
	c.must(s.Stop())
	c.must(s.Start())
	names, err := servertest.Connect(t, s.Addr()).Children(t.Context(), "/")
	c.must(err)
	slices.Sort(names)
	if got := strings.Join(names, " "); got != want {
		t.Errorf("the root has the children %q, want %q", got, want)
	}
}

// stoppedSource returns the version-2 of a stopped server with the znodes /a to /e.
func stoppedSource(t *testing.T) string {
	source := standaloneWith(t, true, "/a", "/b", "/c", "/d", "/e")
	source.Kill()
	return "'" + source.DataDir + "/version-2'"
}

func TestFilesCopiedIntoANewServer(t *testing.T) {
	for name, script := range map[string]string{
		"as new files":      "rm $d/version-2/*; cp %s/* $d/version-2",
		"over the open log": "cp %s/* $d/version-2",
	} {
		for _, pause := range []time.Duration{0, time.Minute} {
			runInBubble(t, fmt.Sprint(name, " and ", pause), func(t *testing.T) {
				s := standaloneWith(t, true, "/fresh")
				shell(t, s, fmt.Sprintf(script, stoppedSource(t)))
				time.Sleep(pause)
				wantAfterRestart(t, s, "a b c d e zookeeper")
			})
		}
	}
}

func TestFilesCopiedAfterARepair(t *testing.T) {
	for _, withClients := range []bool{false, true} {
		runInBubble(t, fmt.Sprint("withClients=", withClients), func(t *testing.T) {
			s := standaloneWith(t, true, "/fresh")
			copyIn := "cp " + stoppedSource(t) + "/* $d/version-2"
			shell(t, s, "rm $d/version-2/*")
			time.Sleep(time.Minute)
			if withClients {
				servertest.Connect(t, s.Addr()).Close()
			}
			shell(t, s, copyIn)
			s.Kill()
			for range 2 { // a service manager tries again
				const want = "copy the files again"
				if err := s.Start(); err == nil || !strings.Contains(err.Error(), want) {
					t.Fatalf("the start returned %v, want an error with %q", err, want)
				}
			}
			if !withClients {
				s.Settings["digest.enforce"] = "false"
				wantAfterRestart(t, s, "c d e fresh zookeeper")
				s.Kill()
				delete(s.Settings, "digest.enforce")
			}
			shell(t, s, "mv $d/version-2 old; mkdir $d/version-2; "+copyIn)
			wantAfterRestart(t, s, "a b c d e zookeeper")
		})
	}
}

func TestWipeOfARunningMemberThatRefusesToJoin(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c, early, _, after := served(t, "ppp", "")
		c.restore(early, 1)
		c.Start(2, 3)
		c.Leader()
		c.Start(1)
		c.staysOut(1, "restored")
		shell(t, c.Server(1), "rm -r $d/version-2")
		time.Sleep(time.Minute)
		var status strings.Builder
		c.must(output.Status(&status, c.status(c.Addr(1)), false))
		if got := status.String(); !strings.Contains(got, staysOut) || !strings.Contains(got, "cannot repair") {
			t.Errorf("the status is %q, want why it refuses to join and why it does not repair", got)
		}
		c.Stop(1)
		c.Start(1)
		c.has(1, after...)
	})
}

func TestFailingRepairIsVisible(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newClusterOnDisk(t, "ppp", "4lw.commands.whitelist=*")
		c.Start()
		c.create(c.connect(c.Leader()), "/before")
		time.Sleep(time.Second)
		for _, step := range []struct{ script, metric, warning string }{
			{"mv $d/version-2 old", "1", "version-2 was renamed"},
			{"mv old $d/version-2", "0", ""},
		} {
			shell(t, c.Server(1), step.script)
			time.Sleep(time.Minute)
			if want := "paddock_data_repair_failing\t" + step.metric; !strings.Contains(c.ask(1, "mntr"), want) {
				t.Errorf("after %q, mntr lacks %q", step.script, want)
			}
			got := c.status(c.Addr(1))[0]
			matches := strings.Contains(got.Warning, step.warning) && (got.Warning == "") == (step.warning == "")
			if got.State != words.Ready || !matches {
				t.Errorf("after %q, the status is %+v, want ready with the warning %q", step.script, got, step.warning)
			}
		}
	})
}

func TestRepairAndDataLimitShareTheWarning(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newClusterOnDisk(t, "ppp", "memory.dataLimit=1M")
		c.Start()
		leader := c.Leader()
		client := c.connect(leader)
		shell(t, c.Server(leader), "mv $d/version-2 old")
		for range 20 { // the later ones are rejected
			client.Create(t.Context(), "/n", make([]byte, 100_000), zk.OpenACL, zk.Sequential)
			time.Sleep(time.Second)
		}
		got := c.status(c.Addr(leader))[0].Warning
		for _, want := range []string{"memory.dataLimit", "version-2 was renamed"} {
			if !strings.Contains(got, want) {
				t.Errorf("the warning is %q, want %q in it", got, want)
			}
		}
	})
}

func TestDisabledRepairAllowsAResetAndARollback(t *testing.T) {
	for name, tc := range map[string]struct{ script, want string }{
		"reset":    {"rm -r $d/version-2", "zookeeper"},
		"rollback": {"rm -r $d/version-2; cp -r backup $d/version-2", "early zookeeper"},
	} {
		for _, pause := range []time.Duration{0, 5 * time.Minute} {
			runInBubble(t, fmt.Sprint(name, " and ", pause), func(t *testing.T) {
				c, s := &cluster{t: t}, standaloneWith(t, false, "/early")
				shell(t, s, "cp -r $d/version-2 backup")
				c.create(servertest.Connect(t, s.Addr()), "/late")
				shell(t, s, tc.script)
				time.Sleep(pause)
				wantAfterRestart(t, s, tc.want)
				if got := s.Log.Lines(process.RepairWarning); len(got) != 1 {
					t.Errorf("got the warnings %q, want one", got)
				}
			})
		}
	}
}

func TestServerStopsInsteadOfRecreatingADirectory(t *testing.T) {
	const lateMount = "mv $d/version-2 old; mkdir $d/version-2; touch -t 200001010000 $d/version-2"
	for name, tc := range map[string]struct {
		repair, write bool
		script        string
		want          error
	}{
		"renamed":                    {true, true, "mv $d/version-2 old", fs.ErrNotExist},
		"deleted with repair off":    {false, true, "rm -r $d/version-2", fs.ErrNotExist},
		"late mount with repair off": {false, false, lateMount, vfs.ErrDirReplaced},
	} {
		runInBubble(t, name, func(t *testing.T) {
			c, s := &cluster{t: t}, standaloneWith(t, tc.repair)
			s.Kill()
			s.Settings["txnLogSizeLimitInKb"] = "1"
			c.must(s.Start())
			client := servertest.Connect(t, s.Addr())
			_, err := client.Set(t.Context(), "/", make([]byte, 2048), -1) // the next write needs a new log
			c.must(err)
			shell(t, s, tc.script)
			if tc.write {
				if _, err := client.Create(t.Context(), "/lost", nil, zk.OpenACL, 0); err == nil {
					t.Error("the write was acknowledged, want an error")
				}
			}
			select {
			case err = <-s.Local().Fatal():
			case <-time.After(time.Minute):
			}
			if !errors.Is(err, tc.want) {
				t.Errorf("the server stopped with %v, want %v", err, tc.want)
			}
		})
	}
}
