// SPDX-License-Identifier: Apache-2.0

// Package shellenv reads the plain assignments of java.env and zookeeper-env.sh for package config.
// It parses the scripts and never runs them.
package shellenv

import (
	"bytes"
	"errors"
	"regexp"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"paddock/internal/config"
)

// LoadConfig is like config.Load, but also reads the scripts beside the configuration file.
func LoadConfig(src config.Source) (*config.Config, error) {
	src.Shell = func(s *config.Script) { script{s}.read() }
	return config.Load(src)
}

type script struct{ *config.Script }

func (s script) read() {
	for stmt, err := range syntax.NewParser().StmtsSeq(bytes.NewReader(s.Text)) {
		if err != nil {
			e := syntax.ParseError{Text: err.Error()}
			errors.As(err, &e)
			s.WarnSyntax(e.Pos.Line(), e.Text)
			return
		}
		if !s.assign(stmt) {
			s.Skipped(stmt.Pos().Line(), stmt.End().Line(), s.skip(stmt))
		}
	}
}

// assign applies stmt if it consists of plain assignments, and reports whether it does.
func (s script) assign(stmt *syntax.Stmt) bool {
	if stmt.Negated || stmt.Background || len(stmt.Redirs) > 0 {
		return false
	}
	var assigns []*syntax.Assign
	switch c := stmt.Cmd.(type) {
	case *syntax.CallExpr:
		if len(c.Args) > 0 {
			return s.unset(stmt.Pos().Line(), c.Args)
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
			value = s.expand(a.Value.Parts, false)
		}
		if a.Append {
			if before, ok := s.Get(a.Name.Value); ok {
				value = before + value
			}
		}
		s.Set(a.Name.Value, value, a.Pos().Line())
	}
	return true
}

// unset runs the command "unset NAME..." and reports whether args are that command.
func (s script) unset(line uint, args []*syntax.Word) bool {
	if args[0].Lit() != "unset" || slices.ContainsFunc(args, func(w *syntax.Word) bool { return !syntax.ValidName(w.Lit()) }) {
		return false
	}
	for _, name := range args[1:] {
		s.Set(name.Lit(), "", line)
	}
	return true
}

var (
	escaped       = regexp.MustCompile(`(?s)\\(.)`)
	escapedQuoted = regexp.MustCompile("\\\\([$`\"\\\\])")
)

// expand evaluates and joins the parts of a word.
func (s script) expand(parts []syntax.WordPart, quoted bool) string {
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
			b.WriteString(s.expand(p.Parts, true))
		case *syntax.ParamExp:
			b.WriteString(s.param(p, quoted))
		default:
			b.WriteString(config.Unread)
		}
	}
	return b.String()
}

// param is the value of $NAME, ${NAME}, ${NAME-default} or ${NAME:-default}.
func (s script) param(p *syntax.ParamExp, quoted bool) string {
	if p.Param == nil || p.Excl || p.Length || p.Width || p.Index != nil || p.Slice != nil || p.Repl != nil || p.Names != 0 {
		return config.Unread
	}
	value, ok := s.Get(p.Param.Value)
	switch {
	case p.Exp == nil:
	case p.Exp.Op != syntax.DefaultUnset && p.Exp.Op != syntax.DefaultUnsetOrNull:
		return config.Unread
	case !ok && p.Exp.Word == nil:
		return ""
	case !ok:
		return s.expand(p.Exp.Word.Parts, quoted)
	}
	return value
}

// skip passes over a statement that only a shell can run, and reports whether it may change the Java options.
func (s script) skip(stmt *syntax.Stmt) (setsOptions bool) {
	changes := func(name string) { setsOptions = s.MayChange(name) || setsOptions }
	syntax.Walk(stmt, func(node syntax.Node) bool {
		switch n := node.(type) {
		case *syntax.Assign:
			if n.Name != nil {
				changes(n.Name.Value)
			} else if n.Value != nil {
				name, _, _ := strings.Cut(s.expand(n.Value.Parts, false), "=")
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
