// SPDX-License-Identifier: Apache-2.0

package config

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/consensus/quorum"
	"paddock/internal/data/datadir"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/testutil"
)

// managedVolume writes the files of server 1, with further lines in its zoo.cfg, and returns the path of that file.
func managedVolume(t *testing.T, members datadir.MembersNote, currentEpoch, lines string) string {
	dir := t.TempDir()
	write := func(name, text string) error { return os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600) }
	note, _ := json.Marshal(members)
	const settings = "\ntickTime=2000\ninitLimit=5\nsyncLimit=2\nmembers.managed=true\n"
	if err := errors.Join(os.Mkdir(filepath.Join(dir, "version-2"), 0o700), write("myid", "1"),
		write("version-2/.paddock.members", string(note)), write("version-2/currentEpoch", currentEpoch),
		write("zoo.cfg", "dataDir="+filepath.ToSlash(dir)+settings+lines)); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, "zoo.cfg")
}

// keptVolume has the members 1 and 2, and a list of three. It returns a function that starts on it.
func keptVolume(t *testing.T, currentEpoch string) func() (*Config, *MembersFile) {
	note := datadir.MembersNote{Committed: "server.1=10.0.0.1:2888:3888\nserver.2=10.0.0.2:2888:3888\nversion=100000001"}
	file := managedVolume(t, note, currentEpoch,
		"server.1=0.0.0.0:2888:3888;2181\nserver.2=10.0.0.2:2888:3888\nserver.3=10.0.0.3:2888:3888\n")
	return func() (*Config, *MembersFile) {
		c, err := Load(Source{File: file})
		if err != nil {
			t.Fatal(err)
		}
		k, err := NewMembersFile(c, vfs.OS)
		if err != nil {
			t.Fatal(err)
		}
		return c, k
	}
}

// The ensemble may have grown under another program, which writes currentEpoch without a newline.
func TestKeptMembersGoStale(t *testing.T) {
	for epoch, voters := range map[string]int{"3\n": 2, "3": 3} {
		c, _ := keptVolume(t, epoch)()
		if _, err := os.Stat(datadir.MembersPath(c.DataDir)); c.Voters() != voters || (err == nil) != (voters == 2) {
			t.Errorf("currentEpoch %q: %d voters, want %d; the file: %v", epoch, c.Voters(), voters, err)
		}
	}
}

func TestForcedMembersCanBeDialled(t *testing.T) {
	start := keptVolume(t, "3\n")
	if c, _ := start(); ForceMembers(c, vfs.OS, c.Ensemble.Members, 0) != nil {
		t.Fatal("the list is not forced")
	}
	c, _ := start()
	if self, _ := c.Ensemble.Members.Member(1); c.Voters() != 3 || self.Addrs[0].Host != "10.0.0.1" {
		t.Errorf("the members are %s", c.Ensemble.Members)
	}
}

// The server was killed while it saved the first reconfig.
func TestForcedMembersReplaceAProposal(t *testing.T) {
	start := keptVolume(t, "3\n")
	c, _ := start()
	note, _ := json.Marshal(datadir.MembersNote{Committed: c.Ensemble.Members.WithVersion(0).String(), Seen: c.Ensemble.Members.String()})
	if err := os.WriteFile(datadir.MembersPath(c.DataDir), note, 0o600); err != nil {
		t.Fatal(err)
	}
	if c, _ := start(); ForceMembers(c, vfs.OS, c.Ensemble.Members, 0) != nil {
		t.Fatal("the list is not forced")
	}
	if c, _ = start(); c.Voters() != 3 || c.Ensemble.Seen != nil {
		t.Errorf("the members are %s, and %v are proposed", c.Ensemble.Members, c.Ensemble.Seen)
	}
}

// Up to 0.8.0, a server stored the addresses of its first leader's list. Here that was server 2, behind NAT.
func TestListedAddressesReplaceStoredOnes(t *testing.T) {
	const (
		stored = "server.1=host1:2889:3889:participant;0.0.0.0:2182\nserver.2=0.0.0.0:2888:3888:observer\n"
		listed = "server.1=0.0.0.0:2888:3888;2181\nserver.2=host2:2890:3890\n"
		second = "server.2=host2:2890:3890:observer\n"
	)
	for _, tc := range []struct{ name, stored, settings, want string }{
		{"published ports", stored, "", "server.1=0.0.0.0:2888:3888:participant;0.0.0.0:2181\n" + second},
		{"a name with the same ports", strings.Replace(stored, "2889:3889", "2888:3888", 1), "",
			"server.1=host1:2888:3888:participant;0.0.0.0:2181\n" + second},
		{"a reconfig has moved the server", stored, "reconfigEnabled=true\n",
			"server.1=host1:2889:3889:participant;0.0.0.0:2182\n" + second},
	} {
		t.Run(tc.name, func(t *testing.T) {
			note := datadir.MembersNote{Committed: tc.stored + "version=1", Seen: tc.stored + "version=2"}
			c, err := Load(Source{File: managedVolume(t, note, "3\n", tc.settings+listed)})
			if err != nil {
				t.Fatal(err)
			}
			if got := c.Ensemble.Members.String(); got != tc.want+"version=1" {
				t.Errorf("the membership is\n%s\nwant\n%s", got, tc.want)
			}
			if got := c.Ensemble.Seen.String(); tc.settings == "" && got != tc.want+"version=2" {
				t.Errorf("the proposed membership is\n%s\nwant\n%s", got, tc.want)
			}
		})
	}
}

func TestDesiredMembersRoundTrip(t *testing.T) {
	start := keptVolume(t, "3\n")
	fromZooCfg := []string{"DesiredMembers.Self", "DesiredMembers.List", "DesiredMembers.FormerLine"}
	states := []quorum.ListState{quorum.ListReached, quorum.ListPending, quorum.ListReturned}
	testutil.RoundTrip(t, func(want *quorum.DesiredMembers) quorum.DesiredMembers {
		c, file := start()
		want.State = states[int(want.State)%len(states)]
		want.Self, want.List = c.Ensemble.DesiredMembers.Self, c.Ensemble.DesiredMembers.List
		if err := file.SetDesired(*want); err != nil {
			t.Fatal(err)
		}
		c, _ = start()
		return *c.Ensemble.DesiredMembers
	}, fromZooCfg...)
}
