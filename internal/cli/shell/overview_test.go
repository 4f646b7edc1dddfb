// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// helpOutput returns what help prints on standard output. Standard error is always a terminal.
func helpOutput(t *testing.T, terminal bool, args ...string) string {
	t.Helper()
	var stdout strings.Builder
	s := &shell{out: &output{w: &stdout, terminal: terminal}, err: &output{w: io.Discard, terminal: true}}
	status := s.do(t.Context(), append([]string{"help"}, args...))
	if status != exitOK {
		t.Fatalf("exit status %d", status)
	}
	return stdout.String()
}

func TestHelpOnATerminalDescribesEveryCommand(t *testing.T) {
	entry := regexp.MustCompile(`^  (\w+)  +\w`)
	var described []string
	for line := range strings.SplitSeq(helpOutput(t, true), "\n") {
		if len(line) >= 80 {
			t.Errorf("line is too long: %q", line)
		}
		if match := entry.FindStringSubmatch(line); match != nil {
			described = append(described, match[1])
		}
	}
	if got, want := sorted(described), sorted(Commands()); !slices.Equal(got, want) {
		t.Errorf("help describes %q, want %q", got, want)
	}
}

func TestHelpForScriptsHasNoOverview(t *testing.T) {
	var usage strings.Builder
	Usage(&usage)
	if got := helpOutput(t, false); got != usage.String() {
		t.Errorf("piped help:\n%s", got)
	}
	if got := helpOutput(t, true, "--json"); !strings.HasPrefix(got, `{"commands":`) {
		t.Errorf("help --json on a terminal:\n%s", got)
	}
}
