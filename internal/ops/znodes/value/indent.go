// SPDX-License-Identifier: Apache-2.0

package value

import (
	"encoding/json"
	"encoding/xml"
	"io"
	"strings"
)

// maxIndented bounds the bytes of an indented text, which can be many times those of its value.
const maxIndented = 2 * MaxUnpacked

const whiteSpace = " \t\r\n"

// A piece is a token of JSON or XML, spelled as in the source.
type piece struct {
	kind      pieceKind
	gap, text string // gap is the white space before text
}

type pieceKind int

const (
	atom pieceKind = iota // a scalar, an empty element or a comment
	opening
	closing
	comma
	colon
	characters  // the text of an element
	declaration // <?xml …?>
)

// A place is a kind of gap between two pieces.
type place int

const (
	elsewhere place = iota
	atStart
	afterDeclaration
	afterColon
	afterComma
	beforeSeparator
	besideCharacters
	insideEmpty
	insideBracket
)

// placeOf returns the place before the piece with the index i.
func placeOf(pieces []piece, i int) place {
	if i == 0 {
		return atStart
	}
	switch before, after := pieces[i-1].kind, pieces[i].kind; {
	case before == declaration:
		return afterDeclaration
	case before == colon:
		return afterColon
	case before == comma:
		return afterComma
	case after == colon || after == comma:
		return beforeSeparator
	case before == characters || after == characters:
		return besideCharacters
	case before == opening && after == closing:
		return insideEmpty
	case before == opening || after == closing:
		return insideBracket
	}
	return elsewhere
}

// A compactForm says where a value of one line has white space. Jackson writes none, and Python a
// space after each comma and colon.
type compactForm struct {
	prefix, suffix string // a byte order mark; the white space at the end
	gaps           map[place]string
}

func (f *compactForm) join(pieces []piece) string {
	var b strings.Builder
	b.WriteString(f.prefix)
	for i, p := range pieces {
		b.WriteString(f.gaps[placeOf(pieces, i)])
		b.WriteString(p.text)
	}
	b.WriteString(f.suffix)
	return b.String()
}

// compact returns the form and the pieces of v, or nil unless v is JSON or XML in one line. The form
// must give v's text back exactly. Otherwise a save would change white space that nobody has edited.
func (v *Value) compact() (*compactForm, []piece) {
	if v.Format != JSON && v.Format != XML {
		return nil, nil
	}
	text := v.Text()
	pieces := split(text, v.Format)
	if len(pieces) < 3 {
		return nil, nil
	}
	form := &compactForm{suffix: text[len(strings.TrimRight(text, whiteSpace)):], gaps: map[place]string{}}
	if strings.HasPrefix(text, bom) {
		form.prefix = bom
	}
	for i, p := range pieces {
		at := placeOf(pieces, i)
		if at != atStart && at != afterDeclaration && strings.Contains(p.gap, "\n") {
			return nil, nil
		}
		form.gaps[at] = p.gap
	}
	if _, seen := form.gaps[afterComma]; !seen {
		form.gaps[afterComma] = form.gaps[afterColon]
	}
	if form.join(pieces) != text {
		return nil, nil
	}
	return form, pieces
}

// Indented returns compact JSON or XML with a line for each member or element. Only white space
// differs from Text. For any other value it returns "".
func (v *Value) Indented() string {
	_, pieces := v.compact()
	var b strings.Builder
	depth := 0
	for i, p := range pieces {
		if p.kind == closing {
			depth--
		}
		switch placeOf(pieces, i) {
		case afterColon:
			b.WriteByte(' ')
		case afterDeclaration, afterComma, insideBracket, elsewhere:
			b.WriteString("\n" + strings.Repeat("  ", depth))
		}
		b.WriteString(p.text)
		if p.kind == opening {
			depth++
		}
		if depth > maxDepth || b.Len() > maxIndented {
			return ""
		}
	}
	return b.String()
}

// EditIndented is like Edit for a text that began as Indented: the result is as compact as v. A text
// that is not valid stays as it was typed, because nobody can tell which of its white space matters.
func (v *Value) EditIndented(text string) (*Value, error) {
	form, _ := v.compact()
	pieces := split(text, v.Format)
	if form == nil || pieces == nil {
		return v.Edit(text)
	}
	return v.Edit(form.join(pieces))
}

// split returns the pieces of a text, or nil unless the text is valid in the format.
func split(text, format string) []piece {
	text = strings.TrimRight(strings.TrimPrefix(text, bom), whiteSpace)
	switch format {
	case JSON:
		return splitJSON(text)
	case XML:
		return splitXML(text)
	}
	return nil
}

func splitJSON(text string) (pieces []piece) {
	if !json.Valid([]byte(text)) {
		return nil
	}
	tokens := newJSONTokens(text)
	for gap, token := tokens.next(); token != ""; gap, token = tokens.next() {
		if i := strings.IndexAny(gap, ",:"); i >= 0 {
			pieces = append(pieces, piece{punctuation[gap[i]], gap[:i], gap[i : i+1]})
			gap = gap[i+1:]
		}
		pieces = append(pieces, piece{punctuation[token[0]], gap, token})
	}
	return pieces
}

// punctuation has the kinds of the pieces of JSON, by their first byte. All others are atoms.
var punctuation = map[byte]pieceKind{'{': opening, '[': opening, '}': closing, ']': closing, ',': comma, ':': colon}

// splitXML takes white space for a gap only if it has a line end. The space in <a> </a> is content.
func splitXML(text string) (pieces []piece) {
	dec := newXMLDecoder(text)
	gap := ""
	for {
		start := dec.InputOffset()
		t, err := dec.Token()
		if err == io.EOF {
			return pieces
		} else if err != nil {
			return nil
		}
		p := piece{atom, gap, text[start:dec.InputOffset()]}
		switch t := t.(type) {
		case xml.StartElement:
			if !strings.HasSuffix(p.text, "/>") {
				p.kind = opening
			}
		case xml.EndElement:
			if p.text == "" { // the end of <a/>
				continue
			}
			p.kind = closing
		case xml.ProcInst:
			if t.Target == "xml" {
				p.kind = declaration
			}
		case xml.CharData:
			if strings.Trim(p.text, whiteSpace) == "" && strings.Contains(p.text, "\n") {
				gap = p.text
				continue
			}
			p.kind = characters
		}
		pieces, gap = append(pieces, p), ""
	}
}
