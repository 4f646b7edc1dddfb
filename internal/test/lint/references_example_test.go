// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"
)

const exampleSource = `package tree

import "time"

const key = "tree.maxDepth"

type Tree struct{ age time.Duration }

func (t *Tree) View() { var local int }

func TestViewIsStable() {}
`

// TestReferenceRules adds one file to a small repository, first with a live
// reference and then with a dead one.
func TestReferenceRules(t *testing.T) {
	const page, code, script = "docs/new.md", "internal/tree/new.go", ".ci/run"
	for _, c := range []struct{ name, file, format, live, dead string }{
		{"link", page, "[a](%s)", "guide.md", "gone.md"},
		{"link from the wrong folder", page, "[a](%s)", "../docs/guide.md", "docs/guide.md"},
		{"link to a folder", page, "[a](%s)", "internals/", "choices/"},
		{"link definition", page, "[a]: %s", "https://example.org/gone.md", "gone"},
		{"anchor", page, "[a](%s)", "guide.md#sync-and-reads", "guide.md#sync"},
		{"anchor on the same page", page, "[a](%s)", "#new", "#guide"},
		{"repeated heading", page, "[a](%s)", "guide.md#guide-1", "guide.md#guide-2"},
		{"heading in a fence", page, "[a](%s)", "guide.md#guide", "guide.md#comment"},
		{"page in a comment", code, "// See %s.", "docs/guide.md#guide", "docs/guide.md#gone"},
		{"page in a message", code, `var s = "see %s"`, "docs/guide.md", "docs/gone.md"},
		{"page in a script", script, "# %s", "docs/guide.md", "gone.md"},
		{"page in test data", "testdata/a.txt", "# %s", "docs/guide.md", "gone.md"},
		{"section", code, "// %s", "RFC 1952 section 2.3", "section 4.2"},
		{"section over two lines", code, "// %s", "section\n// of a file", "section\n// 4.2"},
		{"decision", code, "// decision %s", "0001", "0002"},
		{"several decisions", page, "decisions %s", "0001", "0001 and 0002"},
		{"path", page, "`%s`", "internal/tree", "internal/bush"},
		{"path in a command", script, "go test ./%s", "internal/tree/...", "internal/bush/..."},
		{"path with a pattern", page, "`%s`", "docs/*.md", "docs/*.txt"},
		{"path with a name", page, "`%s`", "internal/tree.Tree", "internal/tree.Bush"},
		{"Go file", page, "`%s`", "tree/tree.go", "zk/tree.go"},
		{"Go file of another package", code, "// See %s.", "tree.go", "zk.go"},
		{"Go file of an example", page, "`%s`\n<!-- file: app/main.go -->", "app/main.go", "app/other.go"},
		{"test", code, "// %s checks it.", "TestViewIsStable", "TestView"},
		{"test by prefix", script, "go test -run %s", "TestView", "TestWrite"},
		{"package and name", page, "`%s`", "tree.Tree", "zk.Tree"},
		{"method", page, "`%s()`", "Tree.View", "Tree.Write"},
		{"type that is gone", page, "`%s`", "Tree.View", "Bush.View"},
		{"field", page, "`%s`", "tree.Tree.age", "tree.Tree.size"},
		{"local variable", page, "`%s`", "tree.key", "tree.local"},
		{"key", page, "`%s`", "tree.maxDepth", "tree.minDepth"},
		{"imported name", page, "`%s`", "time.Duration", "time.Span"},
		{"placeholder", page, "`%s`", "log.ZXID", "log.Zxid"},
		{"outside", script, "cd %s/bench", "..", "../shared"},
	} {
		t.Run(c.name, func(t *testing.T) {
			check := func(ref string) []string {
				head := "# New\n"
				if c.file == code {
					head = "package tree\n"
				}
				x, err := indexRepo(fstest.MapFS{
					"docs/guide.md":                      {Data: []byte("# Guide\n```\n# comment\n```\n## `sync`, and reads\n## Guide\n")},
					"docs/internals/decisions/0001-a.md": {},
					"internal/tree/tree.go":              {Data: []byte(exampleSource)},
					"zk/zk.go":                           {Data: []byte("package zk")},
					c.file:                               {Data: fmt.Appendf([]byte(head), c.format, ref)},
				}, func(string) bool { return false })
				if err != nil {
					t.Fatal(err)
				}
				return x.deadReferences()
			}
			if got := check(c.live); len(got) > 0 {
				t.Errorf("live reference: got %q", got)
			}
			got := check(c.dead)
			if len(got) != 1 || !strings.HasPrefix(got[0], c.file+":2: ") || !strings.HasSuffix(got[0], fmt.Sprintf("%q", c.dead)) {
				t.Errorf("got %q, want one message about %q in line 2", got, c.dead)
			}
		})
	}
}
