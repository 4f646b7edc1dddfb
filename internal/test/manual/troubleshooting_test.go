// SPDX-License-Identifier: Apache-2.0

//go:build linux

package manual

import (
	"maps"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// troublesFile has an entry for each row of the page. Its head says how to write one.
const troublesFile = "internal/test/manual/testdata/troubleshooting.txt"

const lockedOut = "Locked out by an ACL"

// A trouble is a row of the page.
type trouble struct{ messages, remedy string }

var link = regexp.MustCompile(`\[([^]]+)\]\([^)]+\)`)

func troublesOfPage(t *testing.T) (all []trouble) {
	for line := range strings.Lines(read(t, troubleshootingPage)) {
		cells := strings.Split(strings.Trim(line, "| \n"), " | ")
		if strings.HasPrefix(line, "| ") && cells[0] != "Message" {
			all = append(all, trouble{cells[0], link.ReplaceAllString(cells[len(cells)-1], "$1")})
		}
	}
	return all
}

// pattern matches any of the row's messages, for Go and for grep -E.
func (row trouble) pattern() string {
	var all []string
	for _, m := range regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(row.messages, -1) {
		all = append(all, asPattern(m[1]))
	}
	return strings.Join(all, "|")
}

var (
	playedBy  = regexp.MustCompile(`(?m)^Played by (Test\w+)`)
	provoking = regexp.MustCompile(`(?m)^(\$ (seen|refuses) \d|Not provoked: .)`)
)

func playTroubles(t *testing.T, bin string) {
	headings := []string{
		"Error contacting service. It is probably not running",
		"The server fails to start",
		"Address already in use",
		"myid file is missing",
		"Unable to load database on disk",
		"This ZooKeeper instance is not currently serving requests",
		"Cannot open channel to a server at its election address",
		"ConnectionLoss and connection refused",
		"Unable to read additional data from client",
		"Too many connections",
		"Len error and Packet len is out of range",
		"SessionExpired (session expired)",
		"NoAuth and authentication failures",
		lockedOut,
		"Command is not executed because it is not in the whitelist",
		"TTL nodes or reconfig are disabled",
		"Slow fsync",
		"Disk full (no space left on device)",
		"Out of memory (OOM) or quota exceeded",
		"Other warnings",
	}
	checkHeadings(t, troubleshootingPage, headings)
	entries := casesOfPage(t, troublesFile)
	delete(entries, "")
	for _, row := range troublesOfPage(t) {
		entry := entries[row.messages]
		delete(entries, row.messages)
		t.Run(strings.Trim(row.messages, "`"), func(t *testing.T) { playTrouble(t, bin, row, entry) })
	}
	entry := entries[lockedOut]
	delete(entries, lockedOut)
	t.Run(lockedOut, func(t *testing.T) { playEntry(t, bin, "", entry) })
	if len(entries) > 0 {
		t.Errorf("the page no longer has %q", slices.Sorted(maps.Keys(entries)))
	}
}

func playTrouble(t *testing.T, bin string, row trouble, entry string) {
	_, play, quotes := strings.Cut(entry, "\n> "+row.remedy+"\n")
	if !quotes {
		t.Fatalf("%s lacks this remedy. Play it below:\n## %s\n> %s", troublesFile, row.messages, row.remedy)
	}
	test := playedBy.FindStringSubmatch(play)
	switch {
	case strings.Contains(play, "```"):
		if !provoking.MatchString(play) && !regexp.MustCompile(row.pattern()).MatchString(play) {
			t.Error("the entry does not show the message")
		}
		playEntry(t, bin, row.pattern(), entry)
	case test != nil:
		if exec.Command("git", "-C", root, "grep", "-q", "^func "+test[1]+"(").Run() != nil {
			t.Errorf("there is no %s", test[1])
		}
	case !strings.HasPrefix(play, "Nothing to run.") || strings.Contains(row.remedy, "`"):
		t.Error("the entry plays nothing")
	}
}

func playEntry(t *testing.T, bin, pattern, entry string) {
	t.Parallel()
	d := newDrill(t, bin)
	if !strings.Contains(entry, "\nOpen cluster: ") {
		d.secure()
	}
	d.shell.run(read(t, "internal/test/manual/testdata/troubles.sh"))
	must(t, d.shell.take(step{file: "message", text: pattern}, false))
	d.startHosts()
	d.write()
	d.play(troublesFile, entry, nil)
	d.write()
}
