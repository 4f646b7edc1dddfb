// SPDX-License-Identifier: Apache-2.0

//go:build linux

package manual

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const (
	applicationsPage    = "docs/operate/applications.md"
	troubleshootingPage = "docs/operate/troubleshooting.md"
)

// TestRemedies plays the advice of the manual on the ensemble of docs/operate/production.md, on which two
// teams have closed their znodes. TestRecoveries also plays docs/recovery/cluster.md without TLS.
func TestRemedies(t *testing.T) {
	switch os.Getenv("PADDOCK_REMEDIES") {
	case "hosts":
	case "image":
		playInImage(t)
		return
	default:
		t.Skip("starts an ensemble for each remedy: .ci/run remedies")
	}
	bin := buildProgram(t)
	t.Run("commands in the text", checkCommandsInText)
	t.Run("applications", func(t *testing.T) {
		checkHeadings(t, applicationsPage, slices.Collect(maps.Keys(complaints)))
		for heading, play := range complaints {
			t.Run(heading, func(t *testing.T) {
				t.Parallel()
				d := newSecuredDrill(t, bin)
				d.page = applicationsPage
				d.run(heading, play)
			})
		}
	})
	for _, page := range []string{recoverPage, sitePage} {
		for heading, play := range disasters[page] {
			t.Run(heading, func(t *testing.T) {
				t.Parallel()
				d := newSecuredDrill(t, bin)
				d.page = page
				d.run(heading, play)
			})
		}
	}
	for name, play := range asides {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := newSecuredDrill(t, bin)
			d.startHosts()
			d.write()
			play(d)
			d.write()
		})
	}
	t.Run("troubleshooting", func(t *testing.T) { playTroubles(t, bin) })
}

// checkHeadings fails unless the page has exactly these headings below its title.
func checkHeadings(t *testing.T, page string, played []string) {
	cases := casesOfPage(t, page)
	if strings.Contains(cases[""], "```") {
		t.Errorf("%s has commands outside its cases", page)
	}
	delete(cases, "")
	slices.Sort(played)
	if printed := slices.Sorted(maps.Keys(cases)); !slices.Equal(printed, played) {
		t.Errorf("%s has the cases\n%q\nbut the test plays\n%q", page, printed, played)
	}
	if strings.Contains(read(t, page), "<!-- not run:") {
		t.Errorf("%s leaves commands out", page)
	}
}

// checkCommandsInText fails if a sentence advises a command or a flag that no block of these pages and no drill runs.
func checkCommandsInText(t *testing.T) {
	pages := []string{entryPage, recoverPage, sitePage, containersPage, applicationsPage, troubleshootingPage}
	drills, err := filepath.Glob("*_test.go")
	must(t, err)
	played := read(t, troublesFile)
	for _, file := range drills {
		played += read(t, "internal/test/manual/"+file)
	}
	played += read(t, "internal/test/manual/testdata/troubles.sh")
	advised := regexp.MustCompile("`(paddock [^`]+)`|`(?:[a-z]+ )?(--[a-z-]+)")
	for _, page := range pages {
		steps, err := parse(read(t, page))
		must(t, err)
		for _, st := range steps {
			played += st.text + "\n"
		}
	}
	for _, page := range pages {
		for _, m := range advised.FindAllStringSubmatch(read(t, page), -1) {
			if advice := m[1] + m[2]; !strings.Contains(played, advice) {
				t.Errorf("%s advises %q, which no drill runs", page, advice)
			}
		}
	}
}
