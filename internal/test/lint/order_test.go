// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"fmt"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// systems are the builds that are checked. Every file must be part of one.
var systems = []string{"linux/amd64", "linux/386", "darwin/arm64", "windows/amd64"}

func TestFilesUseOnlyFilesBelow(t *testing.T) {
	for pkg, order := range fileOrder {
		for _, fault := range orderFaults(t, os.DirFS(pkg), strings.Fields(order)) {
			t.Errorf("%s: %s", pkg, fault)
		}
	}
}

// orderFaults checks the package in dir against order, which lists its files
// from the bottom up.
func orderFaults(t *testing.T, dir fs.FS, order []string) (faults []string) {
	t.Helper()
	names, err := fs.Glob(dir, "*.go")
	if err != nil {
		t.Fatal(err)
	}
	names = slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.go") })
	for i, name := range order {
		if !slices.Contains(names, name) {
			faults = append(faults, name+" is in fileOrder and not in the folder")
		} else if slices.Index(order, name) < i {
			faults = append(faults, name+" is in fileOrder twice")
		}
	}

	fset := token.NewFileSet()
	builds := map[string][]*ast.File{}
	for _, name := range names {
		if !slices.Contains(order, name) {
			faults = append(faults, name+" is missing from fileOrder")
			continue
		}
		text, err := fs.ReadFile(dir, name)
		if err != nil {
			t.Fatal(err)
		}
		file, err := parser.ParseFile(fset, name, text, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		builtFor := systemsOf(t, dir, name)
		if len(builtFor) == 0 {
			faults = append(faults, name+" is built for none of the checked systems")
		}
		for _, system := range builtFor {
			builds[system] = append(builds[system], file)
		}
	}

	upward := map[string][]string{}
	level := func(pos token.Pos) int { return slices.Index(order, fset.File(pos).Name()) }
	for _, files := range builds {
		for use, declared := range declarations(fset, files, level) {
			if from, to := level(use.Pos()), level(declared); to > from {
				pair := fmt.Sprintf("%s uses %s, which is above it: ", order[from], order[to])
				upward[pair] = append(upward[pair], use.Name)
			}
		}
	}
	for _, pair := range slices.Sorted(maps.Keys(upward)) {
		slices.Sort(upward[pair])
		faults = append(faults, pair+strings.Join(slices.Compact(upward[pair]), ", "))
	}
	return faults
}

// systemsOf returns the systems whose build includes the named file.
func systemsOf(t *testing.T, dir fs.FS, name string) (list []string) {
	t.Helper()
	ctx := build.Default
	ctx.OpenFile = func(name string) (io.ReadCloser, error) { return dir.Open(name) }
	for _, system := range systems {
		ctx.GOOS, ctx.GOARCH, _ = strings.Cut(system, "/")
		match, err := ctx.MatchFile(".", name)
		if err != nil {
			t.Fatal(err)
		}
		if match {
			list = append(list, system)
		}
	}
	return list
}

// declarations maps each use of a name of the package to its declaration.
//
// Imports are not resolved, which keeps the test fast. A value that has passed
// through an import, as in pointer.Load().name, therefore has no type. If name
// is not exported it is still the package's own, and the lowest field or method
// of that name stands for it.
func declarations(fset *token.FileSet, files []*ast.File, level func(token.Pos) int) map[*ast.Ident]token.Pos {
	info := types.Info{Uses: map[*ast.Ident]types.Object{}, Defs: map[*ast.Ident]types.Object{}}
	config := types.Config{Error: func(error) {}} // go on after the errors of missing imports
	pkg, _ := config.Check("", fset, files, &info)

	found := map[*ast.Ident]token.Pos{}
	for use, obj := range info.Uses {
		if obj.Pkg() == pkg {
			found[use] = obj.Pos()
		}
	}
	members := map[string]token.Pos{}
	for _, obj := range info.Defs {
		if obj == nil || obj.Parent() != nil || obj.Exported() { // fields and methods have no scope
			continue
		}
		if other, ok := members[obj.Name()]; !ok || level(obj.Pos()) < level(other) {
			members[obj.Name()] = obj.Pos()
		}
	}
	for _, file := range files {
		for n := range ast.Preorder(file) {
			if sel, ok := n.(*ast.SelectorExpr); ok && info.Uses[sel.Sel] == nil && members[sel.Sel.Name].IsValid() {
				found[sel.Sel] = members[sel.Sel.Name]
			}
		}
	}
	return found
}

func TestOrderFaults(t *testing.T) {
	type files = map[string]string
	const upward = "a.go uses b.go, which is above it: "
	for _, c := range []struct {
		name, order string
		files       files
		want        string
	}{
		{"downward", "a.go b.go", files{"a.go": "const x = 1", "b.go": "const y = x", "a_test.go": "const z = y"}, ""},
		{"upward", "a.go b.go", files{"a.go": "var v = f(x + x)", "b.go": "const x = 1; func f(int) int"}, upward + "f, x"},
		{"a local name", "a.go b.go", files{"a.go": "func f(x int) int { return x }", "b.go": "const x = 1"}, ""},
		{"a method", "a.go b.go", files{"a.go": "type T int; func f(t T) { t.M() }", "b.go": "func (T) M() {}"}, upward + "M"},
		{"a field", "a.go b.go", files{"a.go": "var v = T{n: 1}", "b.go": "type T struct{ n int }"}, upward + "T, n"},
		{"an interface", "a.go b.go", files{"a.go": "func f(i interface{ m() }) { i.m() }", "b.go": "type T int; func (T) m() {}"}, ""},
		{"an argument to an import", "a.go b.go", files{"a.go": `import "fmt"; var s = fmt.Sprint(x)`, "b.go": "const x = 1"}, upward + "x"},
		{"a result of an import", "a.go b.go", files{
			"a.go": `import "sync/atomic"; type T int; func f(p *atomic.Pointer[T]) { p.Load().m() }`,
			"b.go": "func (T) m() {}"}, upward + "m"},
		{"another system", "x_linux.go a.go x_windows.go", files{"x_linux.go": "const x = 1", "a.go": "const y = x", "x_windows.go": "const x = 2"},
			"a.go uses x_windows.go, which is above it: x"},
		{"an unchecked system", "a_plan9.go", files{"a_plan9.go": ""}, "a_plan9.go is built for none of the checked systems"},
		{"not listed", "a.go", files{"a.go": "", "b.go": ""}, "b.go is missing from fileOrder"},
		{"not there", "a.go b.go", files{"a.go": ""}, "b.go is in fileOrder and not in the folder"},
		{"listed twice", "a.go a.go", files{"a.go": ""}, "a.go is in fileOrder twice"},
	} {
		dir := fstest.MapFS{}
		for name, text := range c.files {
			dir[name] = &fstest.MapFile{Data: []byte("package p; " + text)}
		}
		if got := strings.Join(orderFaults(t, dir, strings.Fields(c.order)), "\n"); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
