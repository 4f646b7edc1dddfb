// SPDX-License-Identifier: Apache-2.0

package jaas

import (
	"errors"
	"fmt"
	"os"
	"os/user"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// The lexical rules are those of Java's reader. There a single slash also begins a comment,
// and the end of a line also ends a string.
var (
	blank     = regexp.MustCompile(`^(?:[\x00- \x{FEFF}]|/\*(?s:.*?)(?:\*/|$)|/[^\r\n]*)*`)
	word      = regexp.MustCompile(`^[\w$*.\x{A0}-\x{10FFFF}-]+`)
	quoted    = regexp.MustCompile(`^"((?:[^"\\\r\n]|\\(?s:.))*)"?`)
	escape    = regexp.MustCompile(`\\(?:[0-3][0-7]{2}|[0-7]{1,2}|(?s:.))`)
	reference = regexp.MustCompile(`\$\{[^{}][^}]*\}`)
)

var flags = []string{"required", "requisite", "sufficient", "optional"}

// parser keeps its first error, which ends all loops.
type parser struct {
	text       string
	at         int
	properties map[string]string
	err        error
}

func parse(text string, properties map[string]string) (File, error) {
	p := &parser{text: text, properties: properties}
	f := File{}
	for p.err == nil && p.rest() != "" {
		name := p.value("the name of a section")
		if _, twice := f[name]; twice {
			p.fail("an earlier section has the same name")
		}
		p.expect("{")
		f[name] = nil
		for p.err == nil && !p.accept("}") {
			f[name] = append(f[name], p.entry())
		}
		p.expect(";")
	}
	return f, p.err
}

func (p *parser) entry() Entry {
	const wantFlag = "required, requisite, sufficient or optional"
	e := Entry{Module: p.value(`a login module or "}"`), Options: map[string]string{}}
	if e.Flag = strings.ToLower(p.value(wantFlag)); !slices.Contains(flags, e.Flag) {
		p.fail("expected " + wantFlag)
	}
	for p.err == nil && !p.accept(";") {
		key := p.value(`an option or ";"`)
		p.expect("=")
		e.Options[key] = reference.ReplaceAllStringFunc(p.value("a value in double quotes"), p.expand)
	}
	return e
}

// rest skips space and comments, and returns the text after them.
func (p *parser) rest() string {
	p.at += len(blank.FindString(p.text[p.at:]))
	return p.text[p.at:]
}

func (p *parser) accept(mark string) bool {
	found := strings.HasPrefix(p.rest(), mark)
	if found {
		p.at += len(mark)
	}
	return found
}

func (p *parser) expect(mark string) {
	if !p.accept(mark) {
		p.fail("expected " + strconv.Quote(mark))
	}
}

// value reads a word or a quoted string.
func (p *parser) value(want string) string {
	rest := p.rest()
	if m := quoted.FindStringSubmatch(rest); m != nil {
		p.at += len(m[0])
		return escape.ReplaceAllStringFunc(m[1], unescape)
	}
	w := word.FindString(rest)
	if w == "" {
		p.fail("expected " + want)
	}
	p.at += len(w)
	return w
}

func (p *parser) fail(why string) {
	if p.err != nil {
		return
	}
	before := p.text[:p.at]
	// Later in a line, the hint could tell how a password begins.
	if line := before[strings.LastIndex(before, "\n")+1:]; strings.TrimSpace(line) == "" && strings.HasPrefix(p.text[p.at:], "#") {
		why += "; a comment begins with //, not with #"
	}
	p.err = fmt.Errorf("line %d: %s", 1+strings.Count(before, "\n"), why)
}

func unescape(sequence string) string {
	s := sequence[1:]
	if n, err := strconv.ParseUint(s, 8, 8); err == nil {
		return string(rune(n))
	}
	if i := strings.Index("abfnrtv", s); i >= 0 {
		return "\a\b\f\n\r\t\v"[i : i+1]
	}
	return s
}

// expand returns the value of ${name}.
func (p *parser) expand(ref string) string {
	name := ref[2 : len(ref)-1]
	if value, ok := p.properties[name]; ok {
		return value
	}
	value, err := defaultProperty(name)
	if err != nil {
		p.fail("a value refers with ${...} to a system property that is not set")
	}
	return value
}

func defaultProperty(name string) (string, error) {
	switch name {
	case "/", "file.separator":
		return string(os.PathSeparator), nil
	case "java.io.tmpdir":
		return os.TempDir(), nil
	case "user.dir":
		return os.Getwd()
	case "user.home":
		return os.UserHomeDir()
	case "user.name":
		u, err := user.Current()
		if err != nil {
			return "", err
		}
		return u.Username, nil
	}
	return "", errors.ErrUnsupported
}
