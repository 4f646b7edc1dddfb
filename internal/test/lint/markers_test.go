// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"go/ast"
	"regexp"
	"testing"
)

// Package datadir names the markers, so that a reader finds all users of a marker from there.
func TestMarkersAreSpelledOnce(t *testing.T) {
	marker := regexp.MustCompile(`^"/?version-2/?"$|\.paddock\.(lineage|digest|members|restores|kept|server|recover|before-recover|founded|served|new)\b`)
	seen := map[string]bool{}
	for _, s := range shipped(sources(t)) {
		if g := group(s.pkg); g == "test" || (g == "" && s.pkg != "cmd/paddock") {
			continue
		}
		for node := range ast.Preorder(s.ast) {
			lit, ok := node.(*ast.BasicLit)
			if !ok || !marker.MatchString(lit.Value) {
				continue
			}
			// Package dirlock lies below datadir, and lends it the name version-2.
			if owns := s.pkg == "internal/data/datadir" || s.pkg == "internal/sys/dirlock"; !owns || seen[lit.Value] {
				t.Errorf("%s: take %s from package datadir", s.fset.Position(lit.Pos()), lit.Value)
			}
			seen[lit.Value] = true
		}
	}
	if !seen[`"version-2"`] {
		t.Error("the name version-2 was not found at all")
	}
}
