// SPDX-License-Identifier: Apache-2.0

package manual

import (
	"go/scanner"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// TestMessagesExist looks for each message in the first column of
// docs/operate/troubleshooting.md among the strings of the program.
func TestMessagesExist(t *testing.T) {
	all := literals(t)
	quoted := regexp.MustCompile("`([^`]+)`")
	tables := regexp.MustCompile(`(?m)^\| Message \|.*(\n\|.*)+`).FindAllString(read(t, "docs/operate/troubleshooting.md"), -1)
	rows := regexp.MustCompile(`(?m)^\| (.*?) \|`).FindAllStringSubmatch(strings.Join(tables, "\n"), -1)
	if len(rows) == 0 {
		t.Fatal("the page has no table")
	}
	for _, row := range rows {
		messages := quoted.FindAllStringSubmatch(row[1], -1)
		if messages == nil && row[1] != "Message" {
			t.Errorf("the row %q quotes no message", row[1])
		}
		for _, m := range messages {
			pattern := regexp.MustCompile(strings.ReplaceAll(regexp.QuoteMeta(m[1]), "…", ".*"))
			if !slices.ContainsFunc(all, pattern.MatchString) {
				t.Errorf("the program has no message %q", m[1])
			}
		}
	}
}

func TestAutomaticBehaviourQuotesTheProgram(t *testing.T) {
	all := strings.Join(literals(t), "\n")
	page := read(t, "docs/reference/differences.md")
	tables := regexp.MustCompile(`(?m)^\| Trigger \|.*(\n\|.*)+`).FindAllString(page, -1)
	if len(tables) == 0 {
		t.Fatal("the page has no table")
	}
	all += read(t, "docs/reference/metrics.md") // generated; the program assembles some names
	quoted := regexp.MustCompile("`([^`]+)`")
	for row := range strings.Lines(strings.Join(tables, "\n")) {
		for _, m := range quoted.FindAllStringSubmatch(strings.Split(row, "|")[3], -1) {
			if !strings.Contains(all, m[1]) {
				t.Errorf("the program has no message or metric %q", m[1])
			}
		}
	}
}

// literals returns the strings of cmd/paddock and of the packages of this module that
// it imports. Tests and comments do not count.
func literals(t *testing.T) []string {
	var all []string
	packages := []string{"cmd/paddock"}
	for i := 0; i < len(packages); i++ {
		files, err := os.ReadDir(filepath.Join(root, packages[i]))
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range files {
			if !strings.HasSuffix(f.Name(), ".go") || strings.HasSuffix(f.Name(), "_test.go") {
				continue
			}
			for _, s := range stringsOf(read(t, packages[i]+"/"+f.Name())) {
				all = append(all, s)
				if pkg, ok := strings.CutPrefix(s, "paddock/"); ok && !slices.Contains(packages, pkg) {
					packages = append(packages, pkg)
				}
			}
		}
	}
	return all
}

// stringsOf returns the string literals of a Go file. It joins those that + joins.
func stringsOf(source string) []string {
	var (
		all    []string
		s      scanner.Scanner
		joined bool
	)
	s.Init(token.NewFileSet().AddFile("", -1, len(source)), []byte(source), nil, 0)
	for {
		switch _, tok, text := s.Scan(); tok {
		case token.EOF:
			return all
		case token.STRING:
			if !joined {
				all = append(all, "")
			}
			text, _ = strconv.Unquote(text)
			all[len(all)-1] += text
			joined = true
		case token.ADD:
		default:
			joined = false
		}
	}
}
