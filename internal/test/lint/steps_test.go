// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"go/ast"
	"go/parser"
	"go/types"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// harmless matches the functions that cmp.Or may call after its first argument. Do not add one for a
// single place: give its result a name first.
var harmless = regexp.MustCompile(`^(` + strings.Join([]string{
	`.+\.Close`, // it has to run after a failure too

	// These make a value.
	`new|make|errors\.New|\w+\.Errorf|fmt\.Sprint\w*|slog\.New\w*|filepath\.Join`,

	// These only look.
	`len|min|max|(cmp|strconv|strings)\.\w+|os\.Getenv|time\.Now|.+\.Err|(.+\.)?check\w*`,
}, "|") + `)$`)

// converts reports whether a call of fun is a conversion, as far as the syntax shows it.
func converts(fun ast.Expr) bool {
	switch fun := fun.(type) {
	case *ast.ArrayType:
		return true
	case *ast.Ident:
		_, isType := types.Universe.Lookup(fun.Name).(*types.TypeName)
		return isType
	}
	return false
}

// callee returns what a call calls, without the type argument that cmp.Or[error] has.
func callee(call *ast.CallExpr) ast.Expr {
	if generic, ok := call.Fun.(*ast.IndexExpr); ok && selected(generic.X, "cmp") != "" {
		return generic.X
	}
	return call.Fun
}

// laterSteps returns the calls below root that follow the first argument of a cmp.Or, and may have an effect.
func laterSteps(root ast.Node) (steps []*ast.CallExpr) {
	collect := func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncLit:
			return false // its body runs only by a call
		case *ast.CallExpr:
			fun := callee(n)
			if !converts(fun) && !harmless.MatchString(types.ExprString(fun)) {
				steps = append(steps, n)
			}
		}
		return true
	}
	for n := range ast.Preorder(root) {
		call, ok := n.(*ast.CallExpr)
		if !ok || selected(callee(call), "cmp") != "Or" || len(call.Args) == 0 {
			continue
		}
		for _, arg := range call.Args[1:] {
			ast.Inspect(arg, collect)
		}
	}
	return steps
}

func TestLaterSteps(t *testing.T) {
	for _, tc := range []struct {
		name, code string
		want       []string
	}{
		{"a second step", `cmp.Or(f.Sync(), rename())`, []string{"rename"}},
		{"steps after an error", `cmp.Or(err, f.Sync(), f.Close(), os.Remove(name))`, []string{"f.Sync", "os.Remove"}},
		{"a type argument", `cmp.Or[error](err, rename())`, []string{"rename"}},
		{"a step in a constructor", `cmp.Or(err, fmt.Errorf("renaming: %w", rename()))`, []string{"rename"}},
		{"a step before Close", `cmp.Or(err, open().Close())`, []string{"open"}},
		{"a step in a second Or", `cmp.Or(err, cmp.Or(rename(), last))`, []string{"rename"}},
		{"a function that is called at once", `cmp.Or(err, func() error { return nil }())`, []string{"(func() error literal)"}},
		{"only the first is a step", `cmp.Or(f.Sync(), f.Close())`, nil},
		{"named results", `cmp.Or(err, flushErr)`, nil},
		{"values", `cmp.Or(a, int64(b), new(T), errors.New("none"))`, nil},
		{"checks", `cmp.Or(ctx.Err(), checkDates(cert), s.checkKeys(), w.ctx.Err())`, nil},
		{"an order", `cmp.Or(cmp.Compare(a.n, b.n), strings.Compare(a.s, b.s))`, nil},
	} {
		t.Run(tc.name, func(t *testing.T) {
			code, err := parser.ParseExpr(tc.code)
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, call := range laterSteps(code) {
				got = append(got, types.ExprString(call.Fun))
			}
			if !slices.Equal(got, tc.want) {
				t.Errorf("%s: got %q, want %q", tc.code, got, tc.want)
			}
		})
	}
}

// Go evaluates every argument, so cmp.Or(f.Sync(), rename()) renames a file that is not durable.
func TestOrRunsNoSteps(t *testing.T) {
	for _, s := range sources(t) {
		if !strings.Contains(s.text, "cmp.Or") {
			continue
		}
		for _, call := range laterSteps(s.ast) {
			t.Errorf("%s: cmp.Or calls %s even if an earlier argument has failed: give the call a statement of its own",
				s.fset.Position(call.Pos()), types.ExprString(call.Fun))
		}
	}
}
