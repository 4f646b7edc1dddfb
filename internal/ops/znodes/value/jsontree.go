// SPDX-License-Identifier: Apache-2.0

package value

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"encoding/json/jsontext"
	"strings"
)

// A node is a value of JSON with its white space, so that a merge can keep the layout.
type node struct {
	text string // as in the source
	id   string // equal for values that differ only in white space

	entries []entry // of an object or an array
	tail    string  // the white space before the closing bracket
}

// An entry is a member of an object or an element of an array.
type entry struct {
	lead  string // the white space before it
	key   string // with its quotes, its colon and their white space; "" in an array
	name  string // the decoded key
	value *node
	trail string // the white space before its comma
	first bool   // its lead follows a bracket, and not a comma
}

// parseJSON returns nil unless the text is valid, and has at most maxDepth levels and maxIndented bytes.
func parseJSON(text string) *node {
	text = strings.TrimPrefix(text, bom)
	if len(text) > maxIndented || !json.Valid([]byte(text)) {
		return nil
	}
	tokens := newJSONTokens(text)
	_, first := tokens.next()
	return tokens.node(first, 0)
}

// jsonTokens reads a valid text. It cuts each token out of the source, so numbers and escapes keep their spelling.
type jsonTokens struct {
	*jsontext.Decoder
	text string
}

func newJSONTokens(text string) jsonTokens {
	// Like json.Valid, it accepts repeated names and half a surrogate pair.
	lenient := []jsontext.Options{jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)}
	return jsonTokens{jsontext.NewDecoder(strings.NewReader(text), lenient...), text}
}

// next returns a token, or "" at the end. The gap before it has white space, and any comma or colon.
func (t jsonTokens) next() (gap, token string) {
	start := t.InputOffset()
	if _, err := t.ReadToken(); err != nil {
		return "", ""
	}
	source := t.text[start:t.InputOffset()]
	token = strings.TrimLeft(source, whiteSpace+",:")
	return source[:len(source)-len(token)], token
}

// node reads the rest of the value whose first token has just been read.
func (t jsonTokens) node(first string, depth int) *node {
	if depth > maxDepth {
		return nil
	}
	start, n, sum := int(t.InputOffset())-len(first), new(node), sha256.New()
	sum.Write([]byte(first))
	for first == "{" || first == "[" {
		gap, token := t.next()
		if token == "}" || token == "]" {
			n.tail = gap
			break
		}
		e := entry{lead: gap, first: len(n.entries) == 0}
		if !e.first {
			n.entries[len(n.entries)-1].trail, e.lead, _ = strings.Cut(gap, ",")
		}
		if first == "{" {
			key := token
			json.Unmarshal([]byte(key), &e.name) // the text is valid
			gap, token = t.next()
			e.key = key + gap
		}
		e.value = t.node(token, depth+1)
		if e.value == nil {
			return nil
		}
		sum.Write([]byte(e.name + "\x00" + e.value.id))
		n.entries = append(n.entries, e)
	}
	n.text, n.id = t.text[start:t.InputOffset()], hex.EncodeToString(sum.Sum(nil)[:16])
	return n
}

// members returns the entries of an object by their names. It returns nil for any other value, and if a name repeats.
func (n *node) members() map[string]*entry {
	if n.text[0] != '{' {
		return nil
	}
	all := map[string]*entry{}
	for i, e := range n.entries {
		if all[e.name] != nil {
			return nil
		}
		all[e.name] = &n.entries[i]
	}
	return all
}

// joinEntries returns an object or an array with these entries. The first of the models that shows a gap decides on it.
func joinEntries(entries []entry, models ...*node) string {
	model := models[0]
	opening, closing := model.text[:1], model.text[len(model.text)-1:]
	if len(entries) == 0 {
		return opening + closing
	}
	var afterBracket, tail string
	var afterComma *string
	for i := len(models) - 1; i >= 0; i-- {
		if list := models[i].entries; len(list) > 0 {
			afterBracket, tail = list[0].lead, models[i].tail
		}
		if list := models[i].entries; len(list) > 1 {
			afterComma = &list[1].lead
		}
	}
	var b strings.Builder
	b.WriteString(opening)
	for i, e := range entries {
		switch {
		case i == 0:
			e.lead = afterBracket
		case e.first && afterComma != nil:
			e.lead = *afterComma
		}
		b.WriteString(e.lead + e.key + e.value.text)
		if i < len(entries)-1 {
			b.WriteString(e.trail + ",")
		}
	}
	return b.String() + tail + closing
}
