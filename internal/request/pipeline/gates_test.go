// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A callGraph maps a function to the names that it calls. Methods with the same name are merged, which can only add
// paths. A channel operation that may block is a call of "<-".
type callGraph map[string][]string

func (g callGraph) add(caller string, body ast.Node) {
	isDefault := func(s ast.Stmt) bool { return s.(*ast.CommClause).Comm == nil }
	nonBlocking := map[ast.Node]bool{}
	ast.Inspect(body, func(node ast.Node) bool {
		if nonBlocking[node] {
			return false
		}
		callee := ""
		switch n := node.(type) {
		case *ast.SelectStmt:
			for _, clause := range n.Body.List {
				nonBlocking[clause.(*ast.CommClause).Comm] = slices.ContainsFunc(n.Body.List, isDefault)
			}
		case *ast.SendStmt:
			callee = "<-"
		case *ast.UnaryExpr:
			callee = n.Op.String()
		case *ast.CallExpr:
			switch f := n.Fun.(type) {
			case *ast.Ident:
				callee = f.Name
			case *ast.SelectorExpr:
				callee = f.Sel.Name
			}
		}
		if callee != "" {
			g[caller] = append(g[caller], callee)
		}
		argumentsMayBlock := callee == "wait" || callee == "Go" || callee == "AfterFunc"
		return !argumentsMayBlock
	})
}

var readerEntryPoints = []string{"Serve", "ReserveFrame", "SubmitWrites"}

// reach returns a call chain to each name that a Reader reaches without entering one of the functions in stop.
func (g callGraph) reach(stop []string) map[string]string {
	chains := map[string]string{}
	var visit func(chain string, names []string)
	visit = func(chain string, names []string) {
		for _, name := range names {
			if chains[name] == "" && !slices.Contains(stop, name) {
				chains[name] = chain + " > " + name
				visit(chains[name], g[name])
			}
		}
	}
	visit("Reader", readerEntryPoints)
	return chains
}

// parseGates returns the package's calls, and the gates in the table at the top of gates.go.
func parseGates(t *testing.T) (calls callGraph, gates []string) {
	calls = callGraph{}
	names, _ := filepath.Glob("*.go")
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		for _, decl := range file.Decls {
			if f, ok := decl.(*ast.FuncDecl); ok {
				calls.add(f.Name.Name, f.Body)
			}
		}
		if name == "gates.go" {
			rows := regexp.MustCompile(`(?m)^\t(\w+)  `).FindAllStringSubmatch(file.Comments[1].Text(), -1)
			for _, row := range rows[1:] {
				gates = append(gates, row[1])
			}
		}
	}
	return calls, gates
}

func TestReaderWaitsOnlyAtGates(t *testing.T) {
	calls, gates := parseGates(t)
	for _, name := range append([]string{"wait"}, readerEntryPoints...) {
		if calls[name] == nil {
			t.Fatalf("the package has no function %s; if it was renamed, update this test", name)
		}
	}
	reached := calls.reach(nil)
	for _, blocking := range []string{"<-", "Sleep", "Wait", "WaitRoom", "WaitPartRoom", "Reserve"} {
		if chain := reached[blocking]; chain != "" {
			t.Errorf("blocks outside Reader.wait: %s", chain)
		}
	}
	for _, gate := range gates {
		if reached[gate] == "" {
			t.Errorf("gates.go lists %s, which no Reader calls", gate)
		}
	}
	if chain := calls.reach(gates)["wait"]; chain != "" {
		t.Errorf("waits at a gate that gates.go does not list: %s", chain)
	}
}
