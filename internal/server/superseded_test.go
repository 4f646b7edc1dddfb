// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/servertest"
	"paddock/zk"
)

// grownToFive returns an ensemble that a reconfig has grown from three voters to five. Members has all five lines.
func grownToFive(t *testing.T) *cluster {
	c := newClusterWithFiles(t, "ppp", "reconfigEnabled=true\nskipACL=yes")
	c.Start()
	c.Leader()
	for _, sid := range []int{4, 5} {
		line := c.Add('p')
		clientAddr := ";" + c.Server(sid).Addr()
		c.Members = append(c.Members, line+":observer"+clientAddr)
		line += clientAddr
		c.Start(sid)
		c.Leader()
		c.change(zk.Reconfiguration{Joining: []string{line}}, func(string) bool { return true })
		c.Members[sid-1] = line
	}
	c.Leader()
	c.fill(c.connect(1), "grown", 1)
	c.agree()
	return c
}

// putListIntoMainFile replaces the dynamicConfigFile of a stopped server with a list of voters.
func (c *cluster) putListIntoMainFile(sid int, voters ...int) {
	c.t.Helper()
	file := c.Server(sid).ConfigFile()
	text, err := os.ReadFile(file)
	c.must(err)
	text = regexp.MustCompile(`dynamicConfigFile=.*\n`).ReplaceAll(text, nil)
	for _, id := range voters {
		text = append(text, c.Members[id-1]+"\n"...)
	}
	c.must(os.WriteFile(file, text, 0o600))
}

func TestRestoredConfigurationFormsNoSecondQuorum(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := grownToFive(t)
		c.Stop(1)
		c.Stop(2)
		c.Leader()
		c.create(c.connect(3), "/acknowledged")
		c.kill(3, 4, 5)

		for _, sid := range []int{1, 2} {
			file := c.Server(sid).ConfigFile()
			current, err := os.ReadFile(file)
			c.must(err)
			remedy := "dynamicConfigFile=" + c.load(sid).Ensemble.DynamicConfigFile + ". "
			c.must(os.Rename(file+".bak", file))
			for range 2 { // the first refusal must leave the evidence
				if err := c.Server(sid).Start(); err == nil || !strings.Contains(err.Error(), remedy) {
					t.Fatalf("got %v, want a refusal with %q", err, remedy)
				}
			}
			c.must(os.WriteFile(file, current, 0o600))
		}
		c.Start()
		c.Leader()
		c.has(1, "/acknowledged")
	})
}

func TestListsInTheMainFileThatStillStart(t *testing.T) {
	for _, tc := range []struct {
		name    string
		voters  []int
		prepare func(c *cluster)
	}{
		{"the current voters", []int{1, 2, 3, 4, 5}, nil},
		{"earlier voters whose quorums overlap the current ones", []int{1, 2, 3, 4}, nil},
		{"an edit", []int{1, 2, 5}, nil},
		{"wiped data", []int{1, 2, 3}, func(c *cluster) { c.wipe(1) }},
		{"data that Apache has served since", []int{1, 2, 3}, func(c *cluster) { c.servedByOther(1) }},
		{"a restored backup", []int{1, 2, 3}, func(c *cluster) { c.restore(c.data(2), 1) }},
		{"a copy of the data beside another zoo.cfg", []int{1, 2, 3}, func(c *cluster) {
			files, _ := filepath.Glob(c.Server(1).ConfigFile() + ".dynamic.*")
			for _, file := range files {
				c.must(os.Remove(file))
			}
		}},
	} {
		runInBubble(t, tc.name, func(t *testing.T) {
			c := grownToFive(t)
			c.stopAll()
			if tc.prepare != nil {
				tc.prepare(c)
			}
			c.putListIntoMainFile(1, tc.voters...)
			c.Start(1)
		})
	}
}

func TestRemovedServerReturnsWithItsOriginalFile(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := newClusterWithFiles(t, "ppp", "reconfigEnabled=true\nskipACL=yes")
		c.Start()
		c.Leader()
		c.removeVoters("3")
		c.Stop(3)
		file := c.Server(3).ConfigFile()
		c.must(os.Rename(file+".bak", file))
		c.Start(3)
		c.Leader()
		joining := zk.Reconfiguration{Joining: []string{c.Members[2] + ";" + c.Server(3).Addr()}}
		c.change(joining, func(text string) bool { return strings.Contains(text, "server.3") })
	})
}

// With the list of all five, two removed servers and a lagging voter would be a quorum.
func TestRemovedServerThatCouldSplitReturnsAsAnObserver(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		c := grownToFive(t)
		c.removeVoters("4", "5")
		c.Stop(5)
		c.putListIntoMainFile(5, 1, 2, 3, 4, 5)
		if err := c.Server(5).Start(); err == nil || !strings.Contains(err.Error(), "this server as an observer") {
			t.Fatalf("got %v, want a refusal", err)
		}
		file := c.Server(5).ConfigFile()
		text, err := os.ReadFile(file)
		c.must(err)
		asObserver := strings.Replace(c.Members[4], ";", ":observer;", 1)
		c.must(os.WriteFile(file, []byte(strings.Replace(string(text), c.Members[4], asObserver, 1)), 0o600))
		c.Start(5)
		c.Leader()
	})
}

// removeVoters returns when all servers, also the removed ones, serve with the new members.
func (c *cluster) removeVoters(ids ...string) {
	c.t.Helper()
	areGone := func(text string) bool { return !strings.Contains(text, "server."+ids[0]) }
	c.change(zk.Reconfiguration{Leaving: ids}, areGone)
	time.Sleep(time.Minute)
	c.Leader()
}
