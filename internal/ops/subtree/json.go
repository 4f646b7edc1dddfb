// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"unicode"
	"unicode/utf8"

	"paddock/internal/security/acl"
	"paddock/zk"
)

const jsonFormat = 1

// jsonDump is one document, so that a truncated file does not parse.
type jsonDump struct {
	Format int         `json:"format"`
	Root   string      `json:"root"`
	Znodes []jsonZnode `json:"znodes"`
}

type jsonZnode struct {
	Path   string    `json:"path"`
	Text   *string   `json:"data,omitempty"`
	Binary []byte    `json:"dataBase64,omitempty"`
	ACL    []jsonACL `json:"acl,omitempty"`
}

type jsonACL struct {
	Scheme string `json:"scheme"`
	ID     string `json:"id"`
	Perms  string `json:"perms"`
}

// WriteJSON writes d with one znode on each line, which suits diff.
func (d *Dump) WriteJSON(w io.Writer) error {
	out := bufio.NewWriter(w)
	fmt.Fprintf(out, `{"format":%d,"root":%s,"znodes":[`, jsonFormat, marshal(d.Root))
	for i, z := range d.Znodes {
		if i > 0 {
			out.WriteByte(',')
		}
		fmt.Fprintf(out, "\n%s", marshal(z.encode()))
	}
	out.WriteString("\n]}\n")
	return out.Flush()
}

// marshal leaves <, > and & readable. It cannot fail for its types.
func marshal[T string | jsonZnode](v T) []byte {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	enc.Encode(v)
	return bytes.TrimSpace(b.Bytes())
}

// IsText reports whether data is UTF-8 with no control characters but tabs and line ends.
func IsText(data []byte) bool {
	return utf8.Valid(data) && !bytes.ContainsFunc(data, func(r rune) bool {
		return unicode.IsControl(r) && r != '\t' && r != '\n' && r != '\r'
	})
}

func (z *Znode) encode() jsonZnode {
	j := jsonZnode{Path: z.Path, Binary: z.Data}
	if z.Data != nil && IsText(z.Data) {
		j.Text, j.Binary = new(string(z.Data)), nil
	}
	for _, a := range z.ACL {
		j.ACL = append(j.ACL, jsonACL{a.Scheme, a.ID, acl.PermLetters(a.Perms)})
	}
	return j
}

func parseJSON(text []byte) (*Dump, error) {
	var file jsonDump
	dec := json.NewDecoder(bytes.NewReader(text))
	dec.DisallowUnknownFields() // a misspelled "acl" would leave a znode open
	switch err := dec.Decode(&file); {
	case err != nil:
		return nil, err
	case !utf8.Valid(text): // the decoder would replace the bytes
		return nil, errors.New("the JSON is not UTF-8")
	case len(bytes.TrimSpace(text[dec.InputOffset():])) > 0:
		return nil, errors.New("text follows the JSON document")
	case file.Format != jsonFormat:
		return nil, fmt.Errorf(`"format" must be %d`, jsonFormat)
	}
	d := &Dump{Root: file.Root}
	for _, j := range file.Znodes {
		z, err := j.decode()
		if err != nil {
			return nil, fmt.Errorf("%q: %w", j.Path, err)
		}
		d.Znodes = append(d.Znodes, z)
	}
	return d, nil
}

func (j *jsonZnode) decode() (Znode, error) {
	z := Znode{Path: j.Path, Data: j.Binary}
	switch {
	case j.ACL != nil && len(j.ACL) == 0:
		return z, errors.New("the ACL is empty")
	case j.Text != nil && j.Binary != nil:
		return z, errors.New("data and dataBase64 exclude each other")
	case j.Text != nil:
		z.Data = []byte(*j.Text)
	}
	for _, a := range j.ACL {
		entry := zk.ACL{Scheme: a.Scheme, ID: a.ID}
		for _, letter := range a.Perms {
			if acl.PermBit(letter) == 0 {
				return z, fmt.Errorf("unknown permission %q", letter)
			}
			entry.Perms |= acl.PermBit(letter)
		}
		z.ACL = append(z.ACL, entry)
	}
	return z, nil
}
