// SPDX-License-Identifier: Apache-2.0

//go:build unix

package server_test

import (
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"paddock/internal/sys/dirlock"
	"paddock/internal/test/servertest"
	"paddock/zk"
)

// shell runs a script in the parent of a server's dataDir, whose name is $d.
func shell(t *testing.T, s *servertest.Server, script string) {
	t.Helper()
	s.BeforeFileChange()
	cmd := exec.Command("sh", "-ec", "d="+filepath.Base(s.DataDir)+"; "+script)
	cmd.Dir = filepath.Dir(s.DataDir)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
}

func TestRepairOfAStandaloneServer(t *testing.T) {
	const switchToCopy = "mv $d old; cp -a old $d; "
	for name, tc := range map[string]struct {
		accident string
		later    string // runs after a minute; "" stops the server at once
		wiped    bool
	}{
		"a log is deleted just before a stop": {accident: "rm $d/version-2/log.*"},
		"a cleanup just before a stop":        {accident: "rm $d/version-2/snapshot.*"},
		"version-2 is renamed for a while":    {accident: "mv $d/version-2 old", later: "test ! -e $d/version-2; mv old $d/version-2"},
		"version-2 is renamed, then deleted":  {accident: "mv $d/version-2 old", later: "rm -r old"},
		"a wipe just before a stop":           {accident: "rm -r $d/version-2", wiped: true},
		"dataDir is missing for a while":      {accident: "mv $d old", later: "test ! -e $d; cp -a old new; ln -s new $d"},
		"the copied log ends inside an entry": {accident: switchToCopy + "head -c 110 old/version-2/log.1 >$d/version-2/log.1", later: ":"},
		"the copied log has a hole":           {accident: switchToCopy + "dd if=/dev/zero of=$d/version-2/log.1 bs=1 seek=20 count=30 conv=notrunc", later: ":"},
		"the copied log is empty":             {accident: switchToCopy + ": >$d/version-2/log.1", later: ":"},
		"the log is truncated in place":       {accident: ": >$d/version-2/log.1", later: ":"},
		"the log is replaced by its copy":     {accident: "cp $d/version-2/log.1 copy; mv copy $d/version-2/log.1", later: ":"},
		"the log is compressed":               {accident: "gzip $d/version-2/log.1", later: ":"},
		"another snapshot is put in, as by a restore": {
			accident: "mv $d old; mkdir -p $d/version-2; cp old/version-2/snapshot.0 $d/version-2/snapshot.99",
			later:    "test $(ls -A $d/version-2) = snapshot.99", wiped: true,
		},
	} {
		runInBubble(t, name, func(t *testing.T) {
			c := &cluster{t: t}
			s := servertest.Start(t, servertest.Options{OnDisk: true, Settings: map[string]string{"preAllocSize": "0"}})
			client, paths := servertest.Connect(t, s.Addr()), []string{"/before", "/during"}
			c.create(client, "/before")
			shell(t, s, tc.accident)
			c.create(client, "/during")
			if tc.later != "" {
				time.Sleep(time.Minute)
				shell(t, s, tc.later)
				time.Sleep(2 * time.Second)
				c.create(client, "/after")
				paths = append(paths, "/after")
			}
			c.must(s.Stop())
			c.must(s.Start())
			for _, path := range paths {
				_, _, err := servertest.Connect(t, s.Addr()).Get(t.Context(), path)
				if (err == nil) == tc.wiped || (tc.wiped && !errors.Is(err, zk.ErrNoNode)) {
					t.Errorf("%s: %v", path, err)
				}
			}
		})
	}
}

func TestRepairRestoresMarkersAndTheLock(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newClusterOnDisk(t, "ppp", "members.managed=true")
		c.Start()
		c.create(c.connect(c.Leader()), "/before")
		time.Sleep(time.Second)
		markers := func() map[string]string {
			contents := map[string]string{}
			for _, name := range []string{"acceptedEpoch", "currentEpoch", ".paddock.lineage", ".paddock.members", "../.paddock.server"} {
				text, err := os.ReadFile(c.file(1, name))
				c.must(err)
				contents[name] = string(text)
			}
			return contents
		}
		want := markers()
		shell(t, c.Server(1), "mv $d old; mkdir $d")
		time.Sleep(time.Minute)
		if got := c.Server(1).Local().Repairs(); got.Count != 1 || !got.PreviousExists {
			t.Errorf("got %+v, want one repair that left a directory behind", got)
		}
		if got := markers(); !maps.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		if _, err := dirlock.Lock(c.data(1)); !errors.Is(err, dirlock.ErrInUse) {
			t.Errorf("locking the new directory: %v", err)
		}
		c.stopAll()
		c.recovers(1, "/before")
	})
}

func TestElectionBeforeTheRepair(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newClusterOnDisk(t, "ppp", "")
		c.Start()
		leader := c.Leader()
		c.create(c.connect(leader), "/before")
		time.Sleep(time.Second)
		for _, sid := range others(leader) {
			shell(t, c.Server(sid), "rm -r $d/version-2")
		}
		c.Kill(leader)
		c.create(c.connect(c.Leader()), "/after")
		c.awaitRepair(others(leader)...)
		c.stopAll()
		c.Start(others(leader)...)
		c.has(c.Leader(), "/before", "/after")
	})
}
