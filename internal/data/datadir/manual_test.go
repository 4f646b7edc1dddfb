// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// literals returns the strings in the constants of a file. If typ is not "", only constants of that type count.
func literals(t *testing.T, file, typ string) (texts []string) {
	parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, 0)
	must(t, err)
	for node := range ast.Preorder(parsed) {
		spec, ok := node.(*ast.ValueSpec)
		if !ok || (typ != "" && fmt.Sprint(spec.Type) != typ) {
			continue
		}
		for inner := range ast.Preorder(spec) {
			if lit, ok := inner.(*ast.BasicLit); ok && lit.Kind == token.STRING {
				text, _ := strconv.Unquote(lit.Value)
				texts = append(texts, text)
			}
		}
	}
	if len(texts) == 0 {
		t.Fatalf("%s has no such constants", file)
	}
	return texts
}

func TestManualListsTheMarkers(t *testing.T) {
	want := []string{CurrentEpoch, AcceptedEpoch, myIDName}
	for _, text := range literals(t, "names.go", "") {
		if strings.Contains(text, ".paddock") {
			want = append(want, path.Base(text))
		}
	}
	for _, r := range []Record{Founded, Served} {
		want = append(want, r.Beside(""), r.In(""))
	}
	page, err := os.ReadFile("../../../docs/protocol/storage-format.md")
	must(t, err)
	_, table, _ := strings.Cut(string(page), "| marker | says |")
	table, _, _ = strings.Cut(table, "\n\n")
	var got []string
	for _, row := range regexp.MustCompile("(?m)^\\|[^|`]*`([^`*]+)").FindAllStringSubmatch(table, -1) {
		got = append(got, path.Base(row[1]))
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("the manual lists %q, and the package has %q", got, want)
	}
}
