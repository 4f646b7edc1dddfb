// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"go/ast"
	"slices"
	"strings"
	"testing"
)

// One call of package os would let root leave a file that its user cannot open, or follow that user's link.
func TestWritesGoThroughUserdir(t *testing.T) {
	writes := strings.Fields("Chmod Chown Chtimes CopyFS Create Lchown Link Mkdir MkdirAll OpenFile OpenRoot " +
		"Remove RemoveAll Rename Symlink Truncate WriteFile")
	for _, s := range shipped(sources(t)) {
		inProgram := s.pkg == "cmd/paddock" || (strings.HasPrefix(s.pkg, "internal/") && group(s.pkg) != "test")
		if !inProgram || s.pkg == "internal/sys/userdir" || strings.HasSuffix(s.name, "_windows.go") {
			continue
		}
		ast.Inspect(s.ast, func(n ast.Node) bool {
			if name := selected(n, "os"); slices.Contains(writes, name) {
				t.Errorf("%s: use package userdir in place of os.%s", s.fset.Position(n.Pos()), name)
			}
			return true
		})
	}
}
