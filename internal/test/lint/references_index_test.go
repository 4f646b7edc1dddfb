// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// A passageKind says where a text comes from. Each rule applies to some kinds.
type passageKind int

const (
	inPage    passageKind = 1 << iota // Markdown, outside fenced blocks
	inFence                           // a fenced block of Markdown
	inComment                         // a Go comment
	inString                          // a Go string literal
	inScript                          // any other source file
	inData                            // a file under testdata
)

// A passage is a text that may contain references.
type passage struct {
	kind passageKind
	file string
	line int
	text string
}

// A repoIndex holds the passages of a repository and all that they can refer to.
type repoIndex struct {
	passages []passage
	paths    map[string]bool // files and folders
	tails    map[string]bool // paths without any number of their leading folders
	anchors  map[string]bool // "page#anchor"
	names    map[string]bool // "Name", "package.Name", "Type.member" and "package.Type.member"
	dotted   map[string]bool // other dotted words that code uses: keys, file names, imported names
	examples map[string]bool // "page file" for each file that a page tells the reader to create
}

var dottedWord = regexp.MustCompile(`\w+(\.\w+)+`)

// indexRepo reads all files of fsys, except those for which skip returns true.
func indexRepo(fsys fs.FS, skip func(name string) bool) (*repoIndex, error) {
	x := &repoIndex{paths: map[string]bool{}, tails: map[string]bool{}, anchors: map[string]bool{},
		names: map[string]bool{}, dotted: map[string]bool{}, examples: map[string]bool{}}
	return x, fs.WalkDir(fsys, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		x.paths[name] = true
		for tail := name; tail != ""; _, tail, _ = strings.Cut(tail, "/") {
			x.tails[tail] = true
		}
		if d.IsDir() && skip(name) {
			return fs.SkipDir
		}
		if !d.Type().IsRegular() || skip(name) {
			return nil
		}
		b, err := fs.ReadFile(fsys, name)
		if err != nil || !utf8.Valid(b) {
			return err
		}
		switch text := string(b); {
		case strings.Contains(name, "testdata/") && d.Name() != "README.md":
			x.add(passage{inData, name, 1, text})
		case path.Ext(name) == ".md":
			x.addPage(name, text)
		case path.Ext(name) == ".go":
			return x.addGo(name, text)
		default:
			x.add(passage{inScript, name, 1, text})
		}
		return nil
	})
}

func (x *repoIndex) add(p passage) {
	x.passages = append(x.passages, p)
	if p.kind&(inString|inScript) != 0 || p.file == keysPage {
		for _, word := range dottedWord.FindAllString(p.text, -1) {
			x.dotted[word] = true
		}
	}
}

// keysPage is generated from the code, which builds some keys from parts.
const keysPage = "docs/reference/configuration.md"

var (
	headingLine = regexp.MustCompile(`^#+ +(.*\S)`)
	notInAnchor = regexp.MustCompile(`\]\(.*?\)|[^\pL\pN _-]`)
)

// addPage indexes a Markdown file. It derives anchors as GitHub does.
func (x *repoIndex) addPage(name, text string) {
	kind := inPage
	seen := map[string]int{}
	for i, line := range strings.Split(text, "\n") {
		if strings.HasPrefix(strings.TrimSpace(line), "```") {
			kind ^= inPage | inFence
		}
		x.add(passage{kind, name, i + 1, line})
		if file, ok := strings.CutPrefix(line, "<!-- file: "); ok {
			x.examples[name+" "+strings.TrimSuffix(file, " -->")] = true
		}
		if m := headingLine.FindStringSubmatch(line); m != nil && kind == inPage {
			anchor := strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-")
			if seen[anchor]++; seen[anchor] > 1 {
				anchor += "-" + strconv.Itoa(seen[anchor]-1)
			}
			x.anchors[name+"#"+anchor] = true
		}
	}
}

func (x *repoIndex) addGo(name, text string) error {
	fset := token.NewFileSet()
	f, err := parser.ParseFile(fset, name, text, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	for _, declared := range declaredNames(f) {
		x.names[declared] = true
		x.names[f.Name.Name+"."+declared] = true
	}
	if ok, _ := path.Match("internal/test/lint/references*_test.go", name); ok {
		return nil // These files quote dead references as examples.
	}
	for _, c := range f.Comments {
		from, to := fset.Position(c.Pos()), fset.Position(c.End())
		x.add(passage{inComment, name, from.Line, text[from.Offset:to.Offset]})
	}
	var imports []string
	for n := range ast.Preorder(f) {
		switch n := n.(type) {
		case *ast.ImportSpec:
			imports = append(imports, path.Base(strings.Trim(n.Path.Value, `"`)))
		case *ast.SelectorExpr:
			if pkg, ok := n.X.(*ast.Ident); ok && slices.Contains(imports, pkg.Name) {
				x.dotted[pkg.Name+"."+n.Sel.Name] = true
			}
		case *ast.BasicLit:
			if s, err := strconv.Unquote(n.Value); err == nil {
				x.add(passage{inString, name, fset.Position(n.Pos()).Line, s})
			}
		}
	}
	return nil
}

// declaredNames returns the top-level names of f, and its methods and fields as
// "Type.member".
func declaredNames(f *ast.File) (names []string) {
	var typ string
	add := func(prefix string, ids []*ast.Ident) {
		for _, id := range ids {
			names = append(names, prefix+id.Name)
		}
	}
	ast.Inspect(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			names = append(names, funcName(n))
		case *ast.ValueSpec:
			add("", n.Names)
		case *ast.Field:
			add(typ+".", n.Names)
		case *ast.TypeSpec:
			typ = n.Name.Name
			names = append(names, typ)
			return true
		default:
			return true
		}
		return false
	})
	return names
}
