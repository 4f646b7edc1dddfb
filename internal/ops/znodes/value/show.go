// SPDX-License-Identifier: Apache-2.0

package value

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"io"
	"regexp"
	"strings"
)

// maxHighlighted bounds the bytes that Show lays out. Each token is an element in a browser.
const maxHighlighted = 256 << 10

// Shown is a value that is ready for a screen.
type Shown struct {
	View         View     `json:"view"`
	Null         bool     `json:"null"`
	Size         int      `json:"size"`
	UnpackedSize int      `json:"unpackedSize"`
	Text         string   `json:"text"`               // to edit
	Indented     string   `json:"indented,omitempty"` // to edit in place of Text; see ShowIndented
	Tokens       []Token  `json:"tokens"`             // to read
	Decoded      *Decoded `json:"decoded,omitempty"`  // beside the tokens of Hex
	Note         string   `json:"note,omitempty"`
}

// A Token is a piece of text with one color.
type Token struct {
	Kind string `json:"kind"`
	Text string `json:"text"`
}

// Show indents and highlights v.
func (v *Value) Show() Shown {
	s := Shown{View: v.View, Null: v.Data == nil, Size: len(v.Data), UnpackedSize: len(v.plain), Text: v.Text(), Tokens: []Token{}}
	var note string
	var err error
	switch text := strings.TrimPrefix(s.Text, bom); {
	case len(v.plain) == 0:
	case len(v.plain) > maxHighlighted:
		s.Tokens, note = []Token{{"plain", s.Text}}, fmt.Sprintf("A value above %d KiB is not formatted.",
			maxHighlighted>>10)
	case v.Format == Hex:
		s.Tokens = highlight(nil, hex.Dump(v.plain), hexSyntax)
		s.Decoded = decodeBinary(v.plain)
	case v.Format == JSON:
		s.Tokens, err = showJSON(text)
	case v.Format == XML:
		s.Tokens, err = showXML(text)
	case v.Format == YAML:
		s.Tokens = highlight(nil, s.Text, yamlSyntax)
	case v.Format == Properties:
		s.Tokens = highlight(nil, s.Text, propertiesSyntax)
	default:
		s.Tokens = []Token{{"plain", s.Text}}
	}
	if err != nil {
		s.Tokens, note = []Token{{"plain", s.Text}}, fmt.Sprintf("The value is not shown as %s: %v.", strings.ToUpper(v.Format), err)
	}
	if err != nil && err != errTooDeep {
		note = cmp.Or(problemAs(withoutMark([]byte(s.Text), UTF8), v.Format), note)
	}
	s.Note = strings.TrimSpace(v.note + " " + note)
	return s
}

// ShowIndented is like Show, and adds the indented text of a compact value that is small enough to lay out.
func (v *Value) ShowIndented() Shown {
	s := v.Show()
	if len(v.plain) <= maxHighlighted {
		s.Indented = v.Indented()
	}
	return s
}

// In a syntax, the name of a group is the kind of its token.
var (
	jsonSyntax = regexp.MustCompile(`(?P<key>"(?:[^"\\]|\\.)*"):|(?P<string>"(?:[^"\\]|\\.)*")|(?P<number>-?\d[\d.eE+-]*)|(?P<keyword>true|false|null)`)
	tagSyntax  = regexp.MustCompile(`^</?(?P<tag>[^\s/>]+)|(?P<key>[^\s=]+)\s*=\s*(?P<string>"[^"]*"|'[^']*')`)
	hexSyntax  = regexp.MustCompile(`(?m)^(?P<comment>\w{8})|(?P<string>\|.*\|)$`)

	yamlSyntax = regexp.MustCompile(`(?m)(?:^|[ \t])(?P<comment>#.*)|^[ \t]*(?:- +)*(?P<key>[^\s#:-][^\n#:]*):(?:[ \t]*$|[ \t]+` +
		`(?:(?P<comment>#.*)|(?P<string>"(?:[^"\\\n]|\\.)*"|'[^'\n]*')|(?P<number>-?\d+(?:\.\d+)?)$|(?P<keyword>true|false|null)$)?)`)
	propertiesSyntax = regexp.MustCompile(`(?m)^[ \t]*(?:(?P<comment>[#!].*)|(?P<key>(?:[^\s=:\\]|\\.)+)[ \t]*[=:]?[ \t]*(?P<string>(?:\\\n|\\.|.)*))`)
)

func highlight(tokens []Token, text string, syntax *regexp.Regexp) []Token {
	done := 0
	for _, m := range syntax.FindAllStringSubmatchIndex(text, -1) {
		for i, kind := range syntax.SubexpNames() {
			if start, end := m[2*i], m[2*i+1]; kind != "" && start >= 0 {
				tokens, done = add(add(tokens, "plain", text[done:start]), kind, text[start:end]), end
			}
		}
	}
	return add(tokens, "plain", text[done:])
}

func add(tokens []Token, kind, text string) []Token {
	if text == "" {
		return tokens
	}
	return append(tokens, Token{kind, text})
}

// maxDepth bounds indentation, whose size grows with the square of the depth.
const maxDepth = 40

var errTooDeep = fmt.Errorf("it has more than %d levels", maxDepth)

func showJSON(text string) ([]Token, error) {
	dec := json.NewDecoder(strings.NewReader(text))
	dec.UseNumber()
	for depth := 0; ; {
		t, err := dec.Token()
		if err != nil { // Indent reports it
			break
		}
		switch t {
		case json.Delim('{'), json.Delim('['):
			depth++
		case json.Delim('}'), json.Delim(']'):
			depth--
		}
		if depth > maxDepth {
			return nil, errTooDeep
		}
	}
	var b bytes.Buffer
	if err := json.Indent(&b, []byte(text), "", "  "); err != nil {
		return nil, err
	}
	return highlight(nil, b.String(), jsonSyntax), nil
}

func newXMLDecoder(text string) *xml.Decoder {
	dec := xml.NewDecoder(strings.NewReader(text))
	dec.Entity = xml.HTMLEntity
	dec.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil } // it is decoded already
	return dec
}

// showXML puts each element on a line of its own. It copies the source, so entities and prefixes stay as they are.
func showXML(text string) (tokens []Token, err error) {
	dec := newXMLDecoder(text)
	depth, inline := 0, false // inline: the last tag has opened an element
	newLine := func() {
		if len(tokens) > 0 {
			tokens = add(tokens, "plain", "\n"+strings.Repeat("  ", depth))
		}
		inline = false
	}
	for {
		start := dec.InputOffset()
		t, err := dec.Token()
		if err == io.EOF {
			return append([]Token{}, tokens...), nil
		} else if err != nil {
			return nil, err
		}
		source := text[start:dec.InputOffset()]
		switch t.(type) {
		case xml.StartElement:
			newLine()
			if tokens, depth, inline = highlight(tokens, source, tagSyntax), depth+1, true; depth > maxDepth {
				return nil, errTooDeep
			}
		case xml.EndElement:
			if depth--; !inline {
				newLine()
			}
			tokens, inline = highlight(tokens, source, tagSyntax), false
		case xml.CharData:
			if strings.TrimSpace(source) != "" {
				tokens = add(tokens, "plain", source)
			}
		default:
			newLine()
			tokens = add(tokens, "comment", source)
		}
	}
}
