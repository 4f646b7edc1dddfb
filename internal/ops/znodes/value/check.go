// SPDX-License-Identifier: Apache-2.0

package value

import (
	"path"
	"strings"
)

var formatsByExtension = map[string]string{".json": JSON, ".xml": XML, ".yml": YAML, ".yaml": YAML}

// Problem says why text, as a new text for v, does not parse, or is "". It names the place as the text
// has it. The view does not matter: a program parses the value however a person has looked at it.
// The name is that of the znode.
func (v *Value) Problem(name, text string) string {
	if v.Format == Hex {
		edited, err := v.Edit(text)
		if err != nil { // the save reports it
			return ""
		}
		text = decode(edited.plain, v.Charset)
	}
	text = withoutMark([]byte(text), UTF8)
	return problemAs(text, v.syntax(name, text))
}

func problemAs(text, format string) string {
	if f := findFlaw(text, format); f != nil {
		return f.describe(text, format)
	}
	return ""
}

// Breaks is like Problem for bytes that replace others.
func Breaks(name string, old, data []byte) string {
	if data == nil {
		return ""
	}
	return Open(old, View{Format: Text}).Problem(name, Open(data, View{Format: Text}).Text())
}

func withoutMark(data []byte, charset string) string {
	return strings.TrimPrefix(decode(data, charset), bom)
}

// syntax returns the format in which a new text for v must parse. It may be "", or one without a syntax.
func (v *Value) syntax(name, text string) string {
	old, named := withoutMark(v.plain, v.Charset), formatsByExtension[strings.ToLower(path.Ext(name))]
	switch {
	case v.Format == JSON:
		return JSON
	case v.Format == XML || v.Format == YAML:
		// These two are guessed by their look, which templates and HTML have too.
		if isBlank(old) || findFlaw(old, v.Format) == nil {
			return v.Format
		}
		return ""
	case isBlank(old) && isBlank(text):
		return ""
	case isBlank(old) && named != "":
		return named
	case isBlank(old):
		return formatOf(text)
	}
	for _, format := range []string{named, formatOf(old)} {
		if format != "" && format != Text && findFlaw(old, format) == nil {
			return format
		}
	}
	if isYAMLCollection(old) { // its lines need not look like YAML
		return YAML
	}
	return ""
}

func isBlank(text string) bool { return strings.TrimSpace(text) == "" }
