// SPDX-License-Identifier: Apache-2.0

//go:build linux

package manual

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/testutil"
)

// notRun matches the pages whose blocks are tests, benchmarks, syntax or bytes on the wire. The
// examples of every other page are run.
var notRun = regexp.MustCompile(`^docs/(internals/|protocol/|reference/(commands|performance)\.md)`)

// pagesWithExamples returns the README and the pages at any depth below docs.
func pagesWithExamples(t *testing.T) []string {
	pages := []string{"README.md"}
	must(t, fs.WalkDir(os.DirFS(root), "docs", func(name string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(name, ".md") && !notRun.MatchString(name) {
			pages = append(pages, name)
		}
		return err
	}))
	return pages
}

// TestNoPageIsOverlooked holds the pages that are run against the manual's index, so that a
// page can drop out of neither unnoticed.
func TestNoPageIsOverlooked(t *testing.T) {
	const index = "docs/README.md"
	indexed := []string{frontPage, chinesePage, index}
	for _, m := range regexp.MustCompile(`\]\((\w[^)#]+\.md)`).FindAllStringSubmatch(read(t, index), -1) {
		if page := "docs/" + m[1]; !notRun.MatchString(page) {
			indexed = append(indexed, page)
		}
	}
	slices.Sort(indexed)
	indexed = slices.Compact(indexed)
	if run := slices.Sorted(slices.Values(pagesWithExamples(t))); !slices.Equal(run, indexed) {
		t.Errorf("the test runs\n%v\nbut the index links\n%v", run, indexed)
	}
}

var (
	// timedPages cannot outlast a stall of the machine. An ensemble would replace its leader in the
	// middle of an example, and top would find no requests in its interval.
	timedPages = []string{"docs/operate/ensembles.md", "docs/operate/top.md"}

	// buildingPages compile programs of their own.
	buildingPages = []string{"docs/develop/clients.md", "docs/develop/zktest.md", "docs/security/schemes.md"}
)

// The examples run the program, so they use real sockets, files and time.
func TestExamples(t *testing.T) {
	bin := buildProgram(t)
	drilled := []string{productionPage, recoverPage, sitePage, containersPage, applicationsPage}
	elsewhere := slices.Concat(defaultPages, timedPages, buildingPages, drilled)
	followPages(t, bin, slices.DeleteFunc(pagesWithExamples(t), func(page string) bool { return slices.Contains(elsewhere, page) }))
	t.Run("metrics", func(t *testing.T) { checkMetrics(t, newShell(t, bin)) })
}

func TestTimedExamples(t *testing.T) {
	testutil.Timed(t)
	followPages(t, buildProgram(t), timedPages)
}

func TestExamplesThatBuild(t *testing.T) {
	needLongBuilds(t)
	followPages(t, buildProgram(t), buildingPages)
}

func needLongBuilds(t *testing.T) {
	if !testutil.Full() {
		t.Skip("compiles for long: .ci/run full")
	}
}

// buildProgram returns a directory that holds paddock. It leaves CGO_ENABLED as it is, so that it
// can use the packages that go test has compiled.
func buildProgram(t *testing.T) (bin string) {
	if testing.Short() {
		t.Skip("builds the program")
	}
	needBash(t)
	literals(t) // go test caches a result until a file changes that the test itself has read
	bin = t.TempDir()
	out, err := exec.Command("go", "build", "-C", root, "-ldflags=-w", "-o", bin, "./cmd/paddock").CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return bin
}

func followPages(t *testing.T, bin string, pages []string) {
	for _, page := range pages {
		t.Run(filepath.Base(page), func(t *testing.T) {
			t.Parallel()
			s := newShell(t, bin)
			if err := s.follow(read(t, page)); err != nil {
				s.run("tail -n 30 log? demo/log? 2>/dev/null")
				t.Fatalf("%s, %v\n%s", page, err, s.output())
			}
		})
	}
}

func needBash(t *testing.T) {
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip(err)
	}
}

// follow does what a reader of the page does, up to the first surprise.
func (s *shell) follow(page string) error {
	steps, err := parse(page)
	if err != nil {
		return err
	}
	for i, st := range steps {
		if err := s.take(st, showsStatus(steps, i)); err != nil {
			return err
		}
	}
	return nil
}

// showsStatus reports whether the page prints the exit status of a step.
func showsStatus(steps []step, i int) bool {
	return i+1 < len(steps) && steps[i+1].text == "echo $?"
}

// take takes one step, and compares its output with the page's.
func (s *shell) take(st step, mayFail bool) error {
	missing := func(program string) bool { _, err := exec.LookPath(program); return err != nil }
	switch {
	case st.hosts != "":
		return fmt.Errorf("line %d: only a drill has hosts", st.line)
	case st.file != "":
		name := filepath.Join(s.dir, st.file)
		must(s.t, os.MkdirAll(filepath.Dir(name), 0o755))
		mode := os.FileMode(0o644)
		if filepath.Ext(name) == ".auth" {
			mode = 0o600
		}
		return os.WriteFile(name, []byte(s.withFreePorts(st.text)+"\n"), mode)
	case slices.ContainsFunc(strings.Fields(st.needs), missing):
		s.t.Logf("line %d is not run: it needs %s", st.line, st.needs)
		return nil
	case st.terminal != "":
		return s.interact(st)
	}
	want := s.withFreePorts(st.output)
	asPrinted := func(got string) bool {
		return matches(want, got) || st.varies && matches(withoutFigures(want), withoutFigures(got))
	}
	expected := func(got string) bool { return asPrinted(got) && (s.status == 0 || mayFail) }
	got := s.await(st.text, expected)
	if !expected(got) {
		return fmt.Errorf("line %d:\n$ %s\n%s(exit status %d); the page shows:\n%s", st.line, st.text, got, s.status, want)
	}
	return nil
}

var (
	query       = regexp.MustCompile(`^(ask|grep|(docker compose exec \w+ )?paddock status)\b`)
	localStatus = regexp.MustCompile(`^paddock status( --wait \w+)?$`)
	background  = regexp.MustCompile(`&( +#.*)?$`)
)

// await runs a command and returns its output. As a reader would, it waits for a
// command in the background to print what the page shows, and repeats a query until it does.
func (s *shell) await(command string, expected func(string) bool) string {
	repeat := query.MatchString(command) && !strings.Contains(command, " --wait ")
	wait := repeat || background.MatchString(command)
	s.run(command)
	deadline, poll := time.Now().Add(time.Minute), time.Tick(20*time.Millisecond)
	for {
		got := s.output()
		if !wait || expected(got) || (<-poll).After(deadline) {
			return got
		}
		if repeat {
			s.run(command)
		}
	}
}

func TestWrongExamplesFail(t *testing.T) {
	needBash(t)
	for _, tt := range []struct {
		name, transcript string
		right            bool
	}{
		{"right output", "$ a=1\n$ echo $a\n1", true},
		{"wrong output", "$ echo 1\n2", false},
		{"output left out", "$ echo 1 >&2", false},
		{"failure", "$ false", false},
		{"failure in a function", "$ f() { false; true; }; f", false},
		{"right status", "$ false\n$ echo $?\n1", true},
		{"right answer on a terminal", "A$ head -1\nA> a\na", true},
		{"wrong answer on a terminal", "A$ head -1\nA> a\nb", false},
		{"input without a program", "A> a", false},
		{"wrong status", "$ true\n$ echo $?\n1", false},
	} {
		err := newShell(t, t.TempDir()).follow("```console\n" + tt.transcript + "\n```")
		if (err == nil) != tt.right {
			t.Errorf("%s: %v", tt.name, err)
		}
	}
}

// checkMetrics looks up the keys of a leader's mntr in docs/reference/metrics.md.
// admin.TestMetricsPageIsUpToDate checks that the page lists no others.
func checkMetrics(t *testing.T, s *shell) {
	must(t, s.follow("```console"+`
$ echo 1 > myid; cat > zoo.cfg <<END
dataDir=$PWD
initLimit=10
syncLimit=5
standaloneEnabled=false
4lw.commands.whitelist=mntr
server.1=127.0.0.1:22991:23991;127.0.0.1:21991
END
$ paddock server zoo.cfg 2> log &
$ ask() { (echo $1 >&0; cat) <> /dev/tcp/127.0.0.1/21991; }
$ ask mntr
…
zk_leader_uptime…
…
`+"```"))
	page := read(t, "docs/reference/metrics.md")
	keyed := regexp.MustCompile("`(\\w+){").FindAllStringSubmatch(page, -1) // mntr puts the key before such a name
	for _, m := range regexp.MustCompile(`\bzk_((?:avg_|min_|max_|cnt_|sum_|p\d+_)?(\w+))`).FindAllStringSubmatch(s.output(), -1) {
		listed := slices.ContainsFunc(m, func(name string) bool { return strings.Contains(page, "`"+name+"`") })
		listedWithKey := slices.ContainsFunc(keyed, func(name []string) bool { return strings.HasSuffix(m[0], "_"+name[1]) })
		if !listed && !listedWithKey {
			t.Errorf("%s is not in docs/reference/metrics.md", m[0])
		}
	}
}
