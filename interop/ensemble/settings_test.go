// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const applicationsPage = "../../docs/operate/applications.md"

// TestApplicationsTable holds the first table of docs/operate/applications.md to the tests: each application has
// a row, and each version and setting in a row is one that the application's tests use.
func TestApplicationsTable(t *testing.T) {
	sources := map[string]string{
		"patroni":    textOf(t, "../patroni"),
		"clickhouse": textOf(t, "../clickhouse"),
		"kafka":      textOf(t, "../secure/kafka") + textOf(t, "../secure/kafka_test.go"),
	}
	for _, app := range applications {
		sources[app.name] += fmt.Sprintln(app, app.serverSettings()) + textOf(t, "../applications/"+app.name)
	}
	row := regexp.MustCompile(`(?m)^\| (\w+) (\d[\d.]*)(.*)$`)
	versions, _ := applicationsTables(t)
	for _, m := range row.FindAllStringSubmatch(versions, -1) {
		name, version := strings.ToLower(m[1]), m[2]
		source := strings.ReplaceAll(sources[name], fmt.Sprint(clientPort), "2181")
		source = strings.ReplaceAll(source, "</name><value>", "=")
		delete(sources, name)
		if !strings.Contains(source, version) {
			t.Errorf("no test runs %s %s", name, version)
		}
		for _, setting := range codeSpan.FindAllStringSubmatch(m[3], -1) {
			if !settingPattern(setting[1]).MatchString(source) {
				t.Errorf("no test of %s uses %s", name, setting[0])
			}
		}
	}
	for name := range sources {
		t.Errorf("the table has no row for %s", name)
	}
}

// TestSecuredApplicationsTable checks that the page's second table marks exactly the tested applications as tested,
// and that the test can follow their rows.
func TestSecuredApplicationsTable(t *testing.T) {
	_, table := applicationsTables(t)
	var marked, tested []string
	for _, m := range regexp.MustCompile(`(?m)^\| (\w+).*\| Yes[^|]* \|$`).FindAllStringSubmatch(table, -1) {
		marked = append(marked, strings.ToLower(m[1]))
	}
	for _, app := range tenants {
		readRow(t, app.name)
		tested = append(tested, app.name)
	}
	marked = slices.Compact(marked)
	if !slices.Equal(marked, tested) {
		t.Errorf("the table marks %q as tested, want %q", marked, tested)
	}
}

// applicationsTables returns the page up to its second table, and the rest.
func applicationsTables(t *testing.T) (versions, secured string) {
	versions, secured, _ = strings.Cut(textOf(t, applicationsPage), "| Application | Chroot |")
	return versions, secured
}

// settingPattern matches "key", "key=value" or "key: value", whatever signs stand between the key and the value.
func settingPattern(setting string) *regexp.Regexp {
	return regexp.MustCompile(regexp.MustCompile(`=|: `).ReplaceAllLiteralString(regexp.QuoteMeta(setting), `\W+`))
}

// textOf returns the text of a file, or of all files below a directory.
func textOf(t *testing.T, path string) string {
	t.Helper()
	var text []byte
	must(t, filepath.WalkDir(path, func(file string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		b, err := os.ReadFile(file)
		text = append(text, b...)
		return err
	}))
	return string(text)
}
