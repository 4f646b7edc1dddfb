// SPDX-License-Identifier: Apache-2.0

package value

import (
	"encoding/json/jsontext"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"
)

// A flaw is the first place at which a text does not parse.
type flaw struct {
	offset int // of a byte in the text; its length if the text ends too early
	reason string
}

// findFlaw returns nil if the text parses, or if the format has no syntax.
func findFlaw(text, format string) *flaw {
	switch format {
	case JSON:
		return flawOfJSON(text)
	case XML:
		return flawOfXML(text)
	case YAML:
		return flawOfYAML(text)
	}
	return nil
}

// describe names the line and the whole character, where a parser may name only a byte.
func (f *flaw) describe(text, format string) string {
	verdict := fmt.Sprintf("The value is not valid %s.", strings.ToUpper(format))
	if f.offset >= len(text) {
		last := 1 + strings.Count(strings.TrimRight(text, whiteSpace), "\n")
		return fmt.Sprintf("%s It ends in line %d: %s.", verdict, last, f.reason)
	}
	at := max(0, f.offset)
	for at > 0 && !utf8.RuneStart(text[at]) {
		at--
	}
	line := 1 + strings.Count(text[:at], "\n")
	column := 1 + utf8.RuneCountInString(text[strings.LastIndexByte(text[:at], '\n')+1:at])
	r, _ := utf8.DecodeRuneInString(text[at:])
	return fmt.Sprintf("%s Line %d has %s in column %d: %s.", verdict, line, nameOf(r), column, f.reason)
}

// nameOf adds the code of a character that may look like one of ASCII, or like nothing.
func nameOf(r rune) string {
	switch {
	case r == '\t':
		return "a tab"
	case r == '\n':
		return "its end"
	case r == ' ':
		return "a space"
	case r > ' ' && r <= '~':
		return fmt.Sprintf("‘%c’", r)
	}
	return fmt.Sprintf("‘%c’ (%[1]U)", r)
}

// flawOfJSON uses jsontext, because encoding/json reports only where a mistake ends, which can be on another line.
// Compact serves only to validate. Like encoding/json, it accepts repeated names.
func flawOfJSON(text string) *flaw {
	document := jsontext.Value(text)
	e, failed := errors.AsType[*jsontext.SyntacticError](document.Compact())
	if !failed {
		return nil
	}
	if errors.Is(e, io.ErrUnexpectedEOF) {
		return &flaw{len(text), "a bracket, a quote or a value is missing"}
	}
	at := int(e.ByteOffset)
	if strings.HasPrefix(text[at:], `\`) { // the parser's message would quote the following bytes
		return &flaw{at, `a backslash must be in a string, and begin an escape such as \\, \n or \u00e9`}
	}
	return &flaw{at, e.Err.Error()}
}

var entityDeclaration = regexp.MustCompile(`ENTITY\s+(\S+)`)

// flawOfXML adds the rules that Go's decoder leaves to its caller.
func flawOfXML(text string) *flaw {
	dec := newXMLDecoder(text)
	dec.Entity = nil
	depth, roots := 0, 0
	for {
		start := int(dec.InputOffset())
		token, err := dec.Token()
		switch {
		case err == io.EOF && roots == 0:
			return &flaw{len(text), "it has no element"}
		case err == io.EOF:
			return nil
		case err != nil:
			return flawOfDecoder(err, text, int(dec.InputOffset()))
		}
		switch t := token.(type) {
		case xml.Directive: // a document type, which may be in another file
			dec.Entity = maps.Clone(xml.HTMLEntity)
			for _, m := range entityDeclaration.FindAllSubmatch(t, -1) {
				dec.Entity[string(m[1])] = ""
			}
		case xml.StartElement:
			if depth == 0 {
				roots++
			}
			depth++
			if roots > 1 {
				return &flaw{start, "a second root element begins"}
			}
			if name := repeatedAttribute(t); name != "" {
				return &flaw{start, "this tag repeats the attribute " + name}
			}
		case xml.EndElement:
			depth--
		case xml.CharData:
			rest := strings.TrimLeft(text[start:dec.InputOffset()], whiteSpace)
			if depth == 0 && rest != "" {
				return &flaw{int(dec.InputOffset()) - len(rest), "this text is outside the root element"}
			}
		}
	}
}

// flawOfDecoder places an error at the last byte that the decoder has accepted.
func flawOfDecoder(err error, text string, end int) *flaw {
	reason := err.Error()
	if e, ok := errors.AsType[*xml.SyntaxError](err); ok {
		reason = e.Msg
	}
	if end == len(text) {
		return &flaw{end, reason}
	}
	return &flaw{end - 1, reason}
}

func repeatedAttribute(element xml.StartElement) string {
	seen := map[xml.Name]bool{}
	for _, a := range element.Attr {
		if seen[a.Name] {
			return a.Name.Local
		}
		seen[a.Name] = true
	}
	return ""
}

// flawOfYAML reads nodes and no values. So it expands no alias, and accepts the tags of any program.
func flawOfYAML(text string) *flaw {
	loader, err := yaml.NewLoader(strings.NewReader(asYAML11(text)))
	for err == nil {
		var document yaml.Node
		err = loader.Load(&document)
		if key := repeatedKey(&document); key != nil {
			return &flaw{offsetOf(text, key.Line, key.Column), fmt.Sprintf("the key %s is there already", key.Value)}
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	e, placed := errors.AsType[*yaml.LoadError](err)
	if !placed {
		return &flaw{0, err.Error()}
	}
	reason := e.Message
	if e.ContextMsg != "" { // the parser may notice an open quote or a missing colon many lines later
		reason += fmt.Sprintf(" %s in line %d", e.ContextMsg, e.ContextMark.Line)
	}
	if e.Mark.Line == 0 { // the reader counts only bytes
		return &flaw{e.Mark.Index, reason}
	}
	return &flaw{offsetOf(text, e.Mark.Line, e.Mark.Column), reason}
}

var yaml12 = regexp.MustCompile(`(?m)^(%YAML[ \t]+1\.)2\b`)

// asYAML11 replaces the directive %YAML 1.2, which the parser rejects. Offsets stay the same.
func asYAML11(text string) string { return yaml12.ReplaceAllString(text, "${1}1") }

// repeatedKey returns a key that its mapping has twice. Some programs refuse that, and others drop a value.
func repeatedKey(n *yaml.Node) *yaml.Node {
	seen := map[[2]string]bool{}
	for i, child := range n.Content {
		isKey := n.Kind == yaml.MappingNode && i%2 == 0 && child.Kind == yaml.ScalarNode && child.Value != "<<"
		if isKey {
			key := [2]string{child.ShortTag(), child.Value}
			if seen[key] {
				return child
			}
			seen[key] = true
		}
		if key := repeatedKey(child); key != nil {
			return key
		}
	}
	return nil
}

// isYAMLCollection tells YAML of several lines from prose, which is a valid scalar.
func isYAMLCollection(text string) bool {
	var document yaml.Node
	if !strings.Contains(text, "\n") || yaml.Unmarshal([]byte(asYAML11(text)), &document) != nil {
		return false
	}
	return len(document.Content) > 0 && len(document.Content[0].Content) > 0 && flawOfYAML(text) == nil
}

// offsetOf returns the offset of a character. Lines and columns count from 1.
func offsetOf(text string, line, column int) int {
	for offset, r := range text {
		switch {
		case line <= 1 && (column <= 1 || r == '\n'):
			return offset
		case line <= 1:
			column--
		case r == '\n':
			line--
		}
	}
	return len(text)
}
