// SPDX-License-Identifier: Apache-2.0

// Command longtests prints the package and the name of each test that has a long form, for the stage full of .ci/run.
// It reads the module in the current directory.
//
// A test has a long form if it can reach the variable that testutil.Full reads, through any chain of functions,
// variables, types and packages. The search goes by names, so it may print a test too many, but never one too few.
package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"log"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
)

const (
	module   = "paddock"
	variable = "PADDOCK_FULL"
)

var testName = regexp.MustCompile(`^(Test|Fuzz|Example)`)

func main() {
	log.SetFlags(0)
	tests, err := longTests(os.DirFS("."))
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(strings.Join(tests, "\n"))
}

// A symbol is a name at the top level of a package, or of its tests.
type symbol struct{ dir, name string }

// longForm stands for the variable, which declarations mention in a string.
var longForm = symbol{name: variable}

// startup stands for what a package runs before its tests, and before those of the packages that import it.
func startup(dir string) symbol { return symbol{dir, "init"} }

type source struct {
	dir  string
	test bool
	*ast.File
}

// A graph says who mentions whom.
type graph struct {
	packages map[string]string // the name of the package in each directory
	users    map[symbol][]symbol
	tests    []symbol
}

func longTests(tree fs.FS) ([]string, error) {
	sources, err := parse(tree)
	if err != nil {
		return nil, err
	}
	g := &graph{packages: map[string]string{}, users: map[symbol][]symbol{}}
	for _, s := range sources {
		if !s.test && s.Name.Name != "main" {
			g.packages[s.dir] = s.Name.Name
		}
	}
	for _, s := range sources {
		g.addFile(s)
	}
	reached := map[symbol]bool{}
	g.mark(longForm, reached)

	var lines []string
	for _, test := range g.tests {
		if reached[test] {
			lines = append(lines, "./"+test.dir+" "+test.name)
		}
	}
	if len(lines) == 0 {
		return nil, errors.New("no test depends on " + variable)
	}
	slices.Sort(lines)
	return slices.Compact(lines), nil
}

// parse reads the Go files for all systems.
func parse(tree fs.FS) ([]source, error) {
	var sources []source
	err := fs.WalkDir(tree, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		ignored := d.Name() == "testdata" || strings.HasPrefix(d.Name(), ".")
		if d.IsDir() && ignored && name != "." {
			return fs.SkipDir
		}
		if path.Ext(name) != ".go" {
			return nil
		}
		text, err := fs.ReadFile(tree, name)
		if err != nil {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution)
		sources = append(sources, source{path.Dir(name), strings.HasSuffix(name, "_test.go"), file})
		return err
	})
	return sources, err
}

func (g *graph) use(used, user symbol) { g.users[used] = append(g.users[used], user) }

func (g *graph) mark(s symbol, reached map[symbol]bool) {
	if reached[s] {
		return
	}
	reached[s] = true
	for _, user := range g.users[s] {
		g.mark(user, reached)
	}
}

// A scope says in which directories a file's names are declared, by their qualifier. Plain names have an empty one.
type scope map[string][]string

func (g *graph) addFile(s source) {
	names := scope{"": {s.dir}}
	for _, spec := range s.Imports {
		dir, ours := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), module+"/")
		if !ours {
			continue
		}
		qualifier := g.packages[dir]
		if spec.Name != nil {
			qualifier = strings.TrimPrefix(spec.Name.Name, ".")
		}
		names[qualifier] = append(names[qualifier], dir)
		g.use(startup(dir), startup(s.dir))
	}
	for _, decl := range s.Decls {
		switch decl := decl.(type) {
		case *ast.FuncDecl:
			g.addMentions(decl, names, g.addFunc(s, decl))
		case *ast.GenDecl:
			for _, spec := range decl.Specs {
				for _, name := range declared(spec) {
					g.addMentions(spec, names, symbol{s.dir, name.Name})
				}
			}
		}
	}
}

// addFunc returns the symbol that a function counts for. A method counts for its type, since it may be called
// through an interface, where nobody names it.
func (g *graph) addFunc(s source, f *ast.FuncDecl) symbol {
	own := symbol{s.dir, f.Name.Name}
	switch {
	case f.Recv != nil:
		return symbol{s.dir, firstName(f.Recv.List[0].Type)}
	case own.name == "TestMain":
		return startup(s.dir)
	case s.test && testName.MatchString(own.name):
		g.tests = append(g.tests, own)
		g.use(startup(s.dir), own)
	}
	return own
}

func (g *graph) addMentions(n ast.Node, names scope, user symbol) {
	mention := func(qualifier, name string) {
		for _, dir := range names[qualifier] {
			g.use(symbol{dir, name}, user)
		}
	}
	for n := range ast.Preorder(n) {
		switch n := n.(type) {
		case *ast.BasicLit:
			if strings.Contains(n.Value, variable) {
				g.use(longForm, user)
			}
		case *ast.Ident:
			mention("", n.Name)
		case *ast.SelectorExpr:
			if qualifier, ok := n.X.(*ast.Ident); ok {
				mention(qualifier.Name, n.Sel.Name)
			}
		}
	}
}

func declared(spec ast.Spec) []*ast.Ident {
	switch spec := spec.(type) {
	case *ast.ValueSpec:
		return spec.Names
	case *ast.TypeSpec:
		return []*ast.Ident{spec.Name}
	}
	return nil
}

// firstName returns T for T, *T and *T[K].
func firstName(receiver ast.Expr) string {
	for n := range ast.Preorder(receiver) {
		if name, ok := n.(*ast.Ident); ok {
			return name.Name
		}
	}
	return ""
}
