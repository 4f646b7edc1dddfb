// SPDX-License-Identifier: Apache-2.0

package config

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"os"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"mvdan.cc/sh/v3/syntax"
)

// shellVars is the environment after the plain assignments of shell scripts. The scripts are parsed, never run.
// Values that need a shell are marked as unread.
type shellVars struct {
	env      func(string) string
	set      map[string]shellVar // by the scripts
	warnings []string
}

type shellVar struct {
	value  string
	origin Origin
}

// unread replaces a part of a value that only a shell could evaluate. No environment variable can contain it.
const unread = "\x00"

func (v *shellVars) get(name string) shellVar {
	if s, ok := v.set[name]; ok {
		return s
	}
	return shellVar{v.env(name), Origin{File: name}}
}

// flagVars are the variables whose flags reach Apache's server by way of its scripts.
var flagVars = []string{"SERVER_JVMFLAGS", "JVMFLAGS"}

// optionVars are all variables that are searched for settings.
var optionVars = append([]string{"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS", "JAVA_OPTS", "KAFKA_OPTS",
	"ZOO_DATADIR_AUTOCREATE_DISABLE"}, flagVars...)

// source reads a script if there is one, as a shell's "." does. It warns of a statement that is not a plain
// assignment only if the statement may change one of optionVars.
func (v *shellVars) source(file string) {
	if !isFile(file) {
		if target, err := os.Readlink(file); err == nil && target != os.DevNull {
			v.warn("%s: is not read: it links to %s, which is not a readable file", file, printable(target))
		}
		return
	}
	data, err := readFile(file)
	if err != nil {
		v.warn("%s: cannot be read, so that the Java options in it are lost: %s", file, plainOS(err))
		return
	}
	if isUTF16(data) {
		v.warn("%s: %s; the Java options in it are lost", file, inUTF16)
		return
	}
	data = bytes.TrimPrefix(data, []byte(bom))
	if !utf8.Valid(data) { // the parser requires UTF-8, even in comments
		data = []byte(latin1(data))
	}
	lines := bytes.SplitAfter(data, []byte("\n"))
	text := func(from, to uint) []byte { // of these lines, counted from 1
		to = min(to, uint(len(lines)))
		return bytes.Join(lines[min(max(from, 1)-1, to):to], nil)
	}
	for stmt, err := range syntax.NewParser().StmtsSeq(bytes.NewReader(data)) {
		if err != nil {
			at, why := Origin{File: file}, err.Error()
			if e := (syntax.ParseError{}); errors.As(err, &e) {
				at.Line, why = int(e.Pos.Line()), e.Text
			}
			v.warn("%s: is not read from here on: %s%s", at, printable(why), namesOfProperties(text(uint(at.Line), math.MaxUint)))
			return
		}
		if !v.assign(file, stmt) && v.skip(stmt) {
			v.warn(`%s: is not read, because only plain assignments are, such as JVMFLAGS="-Dname=value"%s`,
				Origin{file, int(stmt.Pos().Line())}, namesOfProperties(text(stmt.Pos().Line(), stmt.End().Line())))
		}
	}
}

func (v *shellVars) warn(format string, args ...any) {
	v.warnings = append(v.warnings, fmt.Sprintf(format, args...))
}

// assign applies stmt if it consists of plain assignments, and reports whether it does.
func (v *shellVars) assign(file string, stmt *syntax.Stmt) bool {
	if stmt.Negated || stmt.Background || len(stmt.Redirs) > 0 {
		return false
	}
	var assigns []*syntax.Assign
	switch c := stmt.Cmd.(type) {
	case *syntax.CallExpr:
		if len(c.Args) > 0 {
			return v.unset(Origin{file, int(stmt.Pos().Line())}, c.Args)
		}
		assigns = c.Assigns
	case *syntax.DeclClause:
		assigns = c.Args
	default:
		return false
	}
	for _, a := range assigns {
		if a.Naked { // an option, a name alone, or a word such as "NAME=value"
			if a.Value != nil && !strings.HasPrefix(a.Value.Lit(), "-") {
				return false
			}
			continue
		}
		if a.Array != nil || a.Index != nil {
			return false
		}
		value := ""
		if a.Value != nil {
			value = v.expand(a.Value.Parts, false)
		}
		if a.Append {
			value = v.get(a.Name.Value).value + value
		}
		v.set[a.Name.Value] = shellVar{value, Origin{file, int(a.Pos().Line())}}
	}
	return true
}

// unset runs the command "unset NAME..." and reports whether args are that command.
func (v *shellVars) unset(at Origin, args []*syntax.Word) bool {
	if args[0].Lit() != "unset" || slices.ContainsFunc(args, func(w *syntax.Word) bool { return !syntax.ValidName(w.Lit()) }) {
		return false
	}
	for _, name := range args[1:] {
		v.set[name.Lit()] = shellVar{origin: at}
	}
	return true
}

var (
	escaped       = regexp.MustCompile(`(?s)\\(.)`)
	escapedQuoted = regexp.MustCompile("\\\\([$`\"\\\\])")
)

// expand evaluates and joins the parts of a word.
func (v *shellVars) expand(parts []syntax.WordPart, quoted bool) string {
	var b strings.Builder
	for _, part := range parts {
		switch p := part.(type) {
		case *syntax.Lit:
			if quoted {
				b.WriteString(escapedQuoted.ReplaceAllString(p.Value, "$1"))
			} else {
				b.WriteString(escaped.ReplaceAllString(p.Value, "$1"))
			}
		case *syntax.SglQuoted:
			b.WriteString(p.Value)
		case *syntax.DblQuoted:
			b.WriteString(v.expand(p.Parts, true))
		case *syntax.ParamExp:
			b.WriteString(v.param(p, quoted))
		default:
			b.WriteString(unread)
		}
	}
	return b.String()
}

// param is the value of $NAME, ${NAME}, ${NAME-default} or ${NAME:-default}.
func (v *shellVars) param(p *syntax.ParamExp, quoted bool) string {
	if p.Param == nil || p.Excl || p.Length || p.Width || p.Index != nil || p.Slice != nil || p.Repl != nil || p.Names != 0 {
		return unread
	}
	value := v.get(p.Param.Value).value
	switch {
	case p.Exp == nil:
	case p.Exp.Op != syntax.DefaultUnset && p.Exp.Op != syntax.DefaultUnsetOrNull:
		return unread
	case value == "" && p.Exp.Word != nil:
		return v.expand(p.Exp.Word.Parts, quoted)
	}
	return value
}

// skip passes over a statement that only a shell can run, and reports whether it may change one of optionVars. Other
// variables that it may change are marked as unread, so that a flag made from one of them gets a warning.
func (v *shellVars) skip(stmt *syntax.Stmt) (setsOptions bool) {
	changes := func(name string) {
		if slices.Contains(optionVars, name) || strings.Contains(name, unread) {
			setsOptions = true
			return
		}
		s := v.get(name)
		if strings.HasPrefix(strings.TrimSpace(s.value), "-") {
			s.value += " " // the flags that it has so far still count
		}
		s.value += unread
		v.set[name] = s
	}
	syntax.Walk(stmt, func(node syntax.Node) bool {
		switch n := node.(type) {
		case *syntax.Assign:
			if n.Name != nil {
				changes(n.Name.Value)
			} else if n.Value != nil {
				name, _, _ := strings.Cut(v.expand(n.Value.Parts, false), "=")
				changes(name)
			}
		case *syntax.ParamExp:
			if n.Param != nil && n.Exp != nil && (n.Exp.Op == syntax.AssignUnset || n.Exp.Op == syntax.AssignUnsetOrNull) {
				changes(n.Param.Value)
			}
		case *syntax.CallExpr:
			if len(n.Args) == 0 {
				break
			}
			switch n.Args[0].Lit() {
			case ".", "source", "eval":
				setsOptions = true
			case "read", "unset", "printf", "mapfile", "readarray":
				for _, arg := range n.Args[1:] {
					changes(arg.Lit())
				}
			}
		}
		return true
	})
	return setsOptions
}

var propertyName = regexp.MustCompile(`-D[\w.-]+`)

// namesOfProperties returns a message suffix with the names, never the values, of the properties in text.
func namesOfProperties(text []byte) string {
	var names []string
	for _, name := range propertyName.FindAllString(string(text), -1) {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if names == nil {
		return ""
	}
	return "; it has " + strings.Join(names, " ")
}
