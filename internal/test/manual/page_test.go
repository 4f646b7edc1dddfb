// SPDX-License-Identifier: Apache-2.0

// Package manual has only tests. They run the examples of the README and the
// operators' pages, and compare the messages and metrics on those pages with the
// program. docs/internals/testing.md#examples-in-the-manual says how to write an example.
//
// A few pages need more than that:
//
//   - A command that begins with ask, grep or paddock status is repeated until its output matches, unless it has --wait.
//   - The ports 218x, 2199x, 2299x, 2399x, 2888, 3888, 7000, 808x and 9998, and the default ports, are
//     replaced with free ones. The host zkN.example.com becomes 127.0.0.N.
//   - The README and the Chinese page rely on the default ports, so they get a network namespace instead.
//   - "A$ COMMAND" starts a program on the pseudo-terminal A. "A> INPUT" types into it, and "A>" only reads.
//   - In docs/recovery/cluster.md, "zk1,zk2$ COMMAND" runs on each of these hosts, where shell functions stand
//     in for systemd and Compose. TestRecoveries plays each heading as a case, and then compares every
//     member with a writer's acknowledged writes. It also plays docs/recovery/containers.md.
//   - TestRemedies does the same for docs/operate/applications.md, and for each row of
//     docs/operate/troubleshooting.md, whose commands are in testdata/troubleshooting.txt.
//     Its hosts have the certificates, variables and ACLs of docs/operate/production.md, as do those of TestRunbook.
package manual

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
)

const root = "../../.."

func read(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(root, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// A step is a command that a page runs, or a file that it has the reader save.
type step struct {
	line   int
	text   string // the command, or the content of the file
	file   string
	output string
	needs  string // programs that not every machine has
	varies bool   // the figures in the output are those of one run

	hosts    string // such as "zk1,zk2", if the prompt names where the command runs
	terminal string // a letter, if the step has a terminal of its own
	typed    bool   // the text is input for the program in that terminal
}

var (
	marker = regexp.MustCompile(`^<!-- (not run|file|needs|setup|varies): (.+) -->$`)
	// commandLine matches "$ command", for the terminal A "A$ command" and "A> input", and for hosts "zk1,zk2$ command".
	commandLine = regexp.MustCompile(`^(?:([A-Z])?\$ |([A-Z])>(?: |$)|(zk\d(?:,zk\d)*)\$ )(.*)`)
	hereDoc     = regexp.MustCompile(`<<'?(\w+)'?$`)
	// otherBlock matches the forms of a code block that parse would overlook.
	otherBlock = regexp.MustCompile("^(    |\t|[ >]+```|[ >]*~~~)")
)

// parse returns the steps of a page. A code block that yields none and does not
// say why is an error.
func parse(page string) ([]step, error) {
	var steps []step
	lines := strings.Split("\n"+page, "\n") // an index is a line number
	for i := 1; i < len(lines); i++ {
		if otherBlock.MatchString(lines[i]) {
			return nil, fmt.Errorf("line %d: a code block must begin with ``` in the first column", i)
		}
		language, ok := strings.CutPrefix(lines[i], "```")
		if !ok {
			continue
		}
		marks := map[string]string{}
		for above := i - 1; marker.MatchString(lines[above]); above-- {
			m := marker.FindStringSubmatch(lines[above])
			marks[m[1]] = m[2]
		}
		if name := marks["setup"]; name != "" {
			script, err := os.ReadFile(filepath.Join("testdata", name))
			if err != nil {
				return nil, err
			}
			steps = append(steps, step{line: i, text: string(script)})
		}
		first := i + 1
		for i = first; i < len(lines) && lines[i] != "```"; {
			i++
		}
		if i == len(lines) {
			return nil, fmt.Errorf("line %d: the block does not end", first)
		}
		body := lines[first:i]
		switch {
		case marks["not run"] != "":
		case marks["file"] != "" || language == "sh":
			steps = append(steps, step{line: first, text: strings.Join(body, "\n"), file: marks["file"], needs: marks["needs"]})
		case language == "console" && commandLine.MatchString(lines[first]):
			steps = append(steps, transcript(body, first, marks)...)
		default:
			return nil, fmt.Errorf("line %d: the block is neither run nor marked with a reason", first)
		}
	}
	return steps, nil
}

// transcript splits a console block into commands and their output.
func transcript(lines []string, first int, marks map[string]string) []step {
	var steps []step
	for i := 0; i < len(lines); i++ {
		m := commandLine.FindStringSubmatch(lines[i])
		if m == nil {
			steps[len(steps)-1].output += lines[i] + "\n"
			continue
		}
		s := step{line: first + i, text: m[4], needs: marks["needs"], varies: marks["varies"] != "", hosts: m[3], terminal: m[1] + m[2], typed: m[2] != ""}
		doc := hereDoc.FindStringSubmatch(s.text)
		for i+1 < len(lines) && (strings.HasSuffix(lines[i], `\`) || doc != nil && lines[i] != doc[1]) {
			i++
			s.text += "\n" + lines[i]
		}
		steps = append(steps, s)
	}
	return steps
}

// matches reports whether got is the printed output. An ellipsis stands for any
// text within a line or, on a line of its own, for any number of lines.
func matches(printed, got string) bool {
	var pattern strings.Builder
	for line := range strings.Lines(printed) {
		if line == "…\n" {
			pattern.WriteString(`(.*\n)*`)
		} else {
			pattern.WriteString(asPattern(line))
		}
	}
	return regexp.MustCompile("^" + pattern.String() + "$").MatchString(got)
}

// asPattern returns the regular expression for a printed line.
func asPattern(line string) string { return strings.ReplaceAll(regexp.QuoteMeta(line), "…", ".*") }

var figure = regexp.MustCompile(` *\S*\d\S*`)

// withoutFigures makes all words with a digit equal, whatever their width in a column.
func withoutFigures(text string) string { return figure.ReplaceAllString(text, " 0") }

func TestParse(t *testing.T) {
	for _, tt := range []struct {
		name, page string
		want       []step
		refused    bool
	}{
		{name: "transcript", page: "```console\n$ a \\\n  b\nc\n$ d <<E\n$ e\nE\nf\n```",
			want: []step{{line: 2, text: "a \\\n  b", output: "c\n"}, {line: 5, text: "d <<E\n$ e\nE", output: "f\n"}}},
		{name: "terminals", page: "```console\nA$ a\nA> b\nc\nB>\n```", want: []step{{line: 2, text: "a", terminal: "A"},
			{line: 3, text: "b", output: "c\n", terminal: "A", typed: true}, {line: 5, terminal: "B", typed: true}}},
		{name: "hosts", page: "```console\nzk1,zk2$ a\nb\n```", want: []step{{line: 2, text: "a", output: "b\n", hosts: "zk1,zk2"}}},
		{name: "no such setup", page: "<!-- setup: gone -->\n```sh\na\n```", refused: true},
		{name: "script", page: "```sh\na\nb\n```", want: []step{{line: 2, text: "a\nb"}}},
		{name: "file", page: "<!-- file: f -->\n```go\na\n```", want: []step{{line: 3, text: "a", file: "f"}}},
		{name: "marked", page: "<!-- not run: it needs systemd -->\n```sh\na\n```"},
		{name: "marked without a reason", page: "<!-- not run: -->\n```ini\na\n```", refused: true},
		{name: "no language", page: "```\na\n```", refused: true},
		{name: "no command", page: "```console\na\n```", refused: true},
		{name: "indented", page: "text\n\n    a\n", refused: true},
		{name: "in a list", page: "- text\n  ```sh\n  a\n  ```", refused: true},
		{name: "no end", page: "```sh\na\n", refused: true},
	} {
		got, err := parse(tt.page)
		if (err != nil) != tt.refused || !reflect.DeepEqual(got, tt.want) {
			t.Errorf("%s: got %+v, %v", tt.name, got, err)
		}
	}
}

func TestMatches(t *testing.T) {
	for _, tt := range []struct {
		printed, got string
		want         bool
	}{
		{"", "", true},
		{"", "a\n", false},
		{"a\n", "a\nb\n", false},
		{"b\n", "a\nb\n", false},
		{"a.c\n", "abc\n", false},
		{"a…d\n", "abcd\n", true},
		{"a…d\n", "ab\ncd\n", false},
		{"…\nc\n", "a\nb\nc\n", true},
	} {
		if matches(tt.printed, tt.got) != tt.want {
			t.Errorf("matches(%q, %q) is not %t", tt.printed, tt.got, tt.want)
		}
	}
}
