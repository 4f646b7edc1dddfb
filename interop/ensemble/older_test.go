// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"os"
	"strings"
	"syscall"
	"testing"
)

// olderApache returns the release of a line, such as "3.5", that apache/older names.
func olderApache(t *testing.T, line string) program {
	t.Helper()
	if sutIsApache() {
		t.Skip("the server under test is not paddock")
	}
	text, err := os.ReadFile("../apache/older")
	must(t, err)
	for release := range strings.FieldsSeq(string(text)) {
		if strings.HasPrefix(release, line+".") {
			return program{apache, release}
		}
	}
	t.Fatalf("apache/older has no release of %s", line)
	return program{}
}

// TestOlderApache mixes paddock with each line of Apache's server from 3.5 to 3.8. Both kinds take
// writes, lead, bring the other up to date, and go on from the other's files.
func TestOlderApache(t *testing.T) {
	for _, line := range []string{"3.5", "3.6", "3.7", "3.8"} {
		t.Run(line, func(t *testing.T) {
			// Apache's server often cannot load a snapshot that it took under this load (see mend).
			c := newCluster(t, "APA", "snapCount=1000000\n")
			older := olderApache(t, line)
			c.use(older)
			cr := c.startUnderLoad()
			cr.mixWith(older)
			cr.verify()
			cr.close()
		})
	}
}

// mixWith begins and ends with the members APA. The last leads at the beginning, and paddock at the end.
func (cr *crew) mixWith(older program) {
	c := cr.c
	c.t.Helper()
	cr.catchUp(c.at(2))
	cr.replace(c.at(1), syscall.SIGTERM, current)
	cr.promote(c.at(2))
	cr.catchUp(c.at(3))
	cr.catchUp(c.at(1)) // so that all its files are paddock's
	cr.replace(c.at(1), syscall.SIGTERM, older)
}
