// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"go/ast"
	"path/filepath"
	"strings"
	"testing"
)

// A direct check of one ACL would leave out acl.subtrees.
func TestZnodesAreCheckedByAGuard(t *testing.T) {
	const exception = "internal/server/access/access.go" // checks all ACLs at once, including those of listed znodes
	for _, s := range shipped(sources(t)) {
		file := filepath.ToSlash(s.fset.Position(s.ast.Pos()).Filename)
		if s.pkg == "internal/security/acl" || strings.HasSuffix(file, exception) {
			continue
		}
		ast.Inspect(s.ast, func(n ast.Node) bool {
			if e, ok := n.(*ast.SelectorExpr); ok && e.Sel.Name == "Allowed" {
				t.Errorf("%s: use an acl.Guard in place of Authority.Allowed", s.fset.Position(e.Pos()))
			}
			return true
		})
	}
}

// Nothing warns at run time when this protection ends, so each page that leads there must.
func TestManualStatesTheLimitsOfSubtrees(t *testing.T) {
	for _, page := range []string{"docs/operate/production.md", "docs/upgrade.md", "docs/start/migration.md"} {
		if !strings.Contains(readText(t, page), "#limits-of-aclsubtrees)") {
			t.Errorf("%s does not link to the limits of acl.subtrees", page)
		}
	}
	_, limits, _ := strings.Cut(readText(t, "docs/security/isolation.md"), "## Limits of acl.subtrees")
	for _, topic := range []string{"not in the data", "downgrade", "rollback", "restore", "`dump`", "/zookeeper/quota"} {
		if !strings.Contains(limits, topic) {
			t.Errorf("the limits of acl.subtrees do not mention %q", topic)
		}
	}
}
