// SPDX-License-Identifier: Apache-2.0

// Package value shows the data of a znode to a person, and turns their edits back into bytes.
//
// [Open] unpacks and decodes data. [Value.Show] highlights it, [Value.Edit] applies a new text,
// [Value.Problem] checks it, [Compare] makes a diff, and [Merge] and [MergeJSON] join two edits.
// An edit keeps every byte that the person has not touched.
package value

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"paddock/internal/ops/znodes/subtree"
)

// The formats, the character sets and the packings.
const (
	Text, JSON, XML, Hex = "text", "json", "xml", "hex"
	YAML, Properties     = "yaml", "properties"
	UTF8, GBK, Latin1    = "utf-8", "gbk", "iso-8859-1"
	Plain, Gzip, Zlib    = "none", "gzip", "zlib"
)

// A View says how to read data. [Open] guesses an empty format or packing. An empty character set is UTF-8.
type View struct {
	Format  string `json:"format"`
	Charset string `json:"charset"`
	Packing string `json:"packing"`
}

// Check returns an error if a field has an unknown value.
func (v View) Check() error {
	check := func(name, have string, known ...string) error {
		if have == "" || slices.Contains(known, have) {
			return nil
		}
		return fmt.Errorf("%s must be one of %s", name, strings.Join(known, ", "))
	}
	return cmp.Or(check("format", v.Format, Text, JSON, XML, Hex, YAML, Properties),
		check("charset", v.Charset, UTF8, GBK, Latin1), check("packing", v.Packing, Plain, Gzip, Zlib))
}

// A Value is data in a view.
type Value struct {
	View                // without empty fields
	Data         []byte // as the server has it; nil is null
	NeedsCharset bool   // it may be text, but it is not UTF-8, and the view has named no character set
	plain        []byte // unpacked
	note         string // why it is not unpacked, or that it needs a character set
}

// Open reads data in a view. Data that it cannot unpack stays as it is, and gets a note.
func Open(data []byte, view View) *Value {
	v := &Value{View: view, Data: data, plain: data}
	if v.Packing == "" {
		v.Packing = packingOf(data)
	}
	if v.Packing != Plain && len(data) > 0 {
		plain, err := unpack(data, v.Packing)
		if err == nil {
			v.plain = plain
		} else {
			if view.Packing != "" || errors.Is(err, errUnpacksTooLarge) || !subtree.IsText(data) { // text can begin like zlib
				v.note = fmt.Sprintf("The value is not decompressed with %s: %v.", v.Packing, err)
			}
			v.Packing = Plain
		}
	}
	if v.Charset == "" {
		v.Charset, v.NeedsCharset = UTF8, isLegacyText(v.plain)
	}
	if v.NeedsCharset {
		v.note = strings.TrimSpace(v.note + " The value is not UTF-8. If it is text, choose its character set.")
	}
	if v.Format == "" {
		v.Format = v.defaultFormat()
	}
	return v
}

const bom = "\ufeff"

// Text returns what a person edits: pairs of hexadecimal digits, or text whose lines end in \n.
func (v *Value) Text() string {
	if v.Format != Hex {
		return decode(v.plain, v.Charset)
	}
	var b strings.Builder
	for row := range slices.Chunk(v.plain, 16) {
		fmt.Fprintf(&b, "% x\n", row)
	}
	return b.String()
}

// Excerpt returns the start of the text, in one line.
func (v *Value) Excerpt() string {
	const characters = 100
	start := *v
	start.plain = v.plain[:min(len(v.plain), 16*characters)]
	text := []rune(strings.Join(strings.Fields(start.Text()), " "))
	if len(text) <= characters && len(start.plain) == len(v.plain) {
		return string(text)
	}
	return string(text[:min(len(text), characters)]) + "…"
}

// Edit returns the value whose Text is text. It is never null.
func (v *Value) Edit(text string) (*Value, error) {
	var plain []byte
	var err error
	if v.Format != Hex {
		plain, err = splice(v.plain, v.Charset, text)
	} else if plain, err = hex.DecodeString(strings.Join(strings.Fields(text), "")); err != nil {
		err = errors.New("the text must be pairs of hexadecimal digits")
	}
	if err != nil {
		return nil, err
	}
	if v.Data != nil && bytes.Equal(plain, v.plain) { // packing it again could give other bytes
		return v, nil
	}
	if len(plain) > MaxUnpacked && v.Packing != Plain {
		return nil, errUnpacksTooLarge
	}
	return &Value{View: v.View, Data: pack(plain, v.Packing, v.Data), plain: plain}, nil
}

// Label returns a name as a person wants to read it. Dubbo's names are percent-encoded URLs.
func Label(name string) string {
	if !strings.Contains(strings.ToUpper(name), "%3A%2F%2F") {
		return name
	}
	label, err := url.QueryUnescape(name)
	if err != nil || !subtree.IsText([]byte(label)) || strings.ContainsFunc(label, unicode.IsControl) {
		return name
	}
	return label
}
