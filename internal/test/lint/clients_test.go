// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// A command with its own client would miss the variables, or the trust in a local server.
func TestCommandsConnectThroughTarget(t *testing.T) {
	banned := strings.Fields("dial.Login dial.Settings dial.LocalTLS local.Find zk.Connect")
	clients := strings.Fields("words.Client control.Admin") // a command may hold one, but not build it
	for _, s := range shipped(sources(t)) {
		if s.pkg != "cmd/paddock" && group(s.pkg) != "cli" {
			continue
		}
		check := func(e ast.Expr, names []string) {
			if e != nil && slices.Contains(names, types.ExprString(e)) {
				t.Errorf("%s: use a target.Resolver in place of %s", s.fset.Position(e.Pos()), types.ExprString(e))
			}
		}
		ast.Inspect(s.ast, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.SelectorExpr:
				check(n, banned)
			case *ast.CompositeLit:
				check(n.Type, clients)
			case *ast.ValueSpec:
				check(n.Type, clients)
			case *ast.CallExpr: // new
				for _, arg := range n.Args {
					check(arg, clients)
				}
			}
			return true
		})
	}
}
