// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"

	"paddock/internal/security/acl"
	"paddock/zk"
)

// maxACLEntries bounds the ACL of a znode in a file, before it is decoded.
const maxACLEntries = 100_000

// errRepeatedKey is for the result of a bad merge, of which encoding/json would silently take the last value.
var errRepeatedKey = errors.New("a key appears twice")

// A jsonEntry is a jsonZnode as it is read.
type jsonEntry struct {
	Path    field[string]  `json:"path"`
	Text    field[*string] `json:"data"`
	Binary  field[[]byte]  `json:"dataBase64"`
	ACL     aclField       `json:"acl"`
	Counter field[int32]   `json:"counter"`
	Listed  field[bool]    `json:"listed"`
}

// A field is a value that may be given once.
type field[T any] struct {
	value T
	given bool
}

func (f *field[T]) UnmarshalJSON(text []byte) error {
	if f.given {
		return errRepeatedKey
	}
	f.given = true
	return json.Unmarshal(text, &f.value)
}

// An aclField is like a field. It may begin with the text and list of the previous entry, which most entries repeat.
type aclField struct {
	text  string
	list  []zk.ACL
	given bool
}

func (f *aclField) UnmarshalJSON(text []byte) error {
	if f.given {
		return errRepeatedKey
	}
	f.given = true
	if string(text) == f.text {
		return nil
	}
	if bytes.Count(text, []byte(",")) > 3*maxACLEntries {
		return fmt.Errorf("the ACL has more than %d entries", maxACLEntries)
	}
	dec := json.NewDecoder(bytes.NewReader(text))
	dec.DisallowUnknownFields()
	var entries []jsonACL
	if err := dec.Decode(&entries); err != nil {
		return err
	}
	if entries != nil && len(entries) == 0 {
		return errors.New("the ACL is empty")
	}
	f.text, f.list = string(text), nil
	for _, a := range entries {
		entry := zk.ACL{Scheme: a.Scheme, ID: a.ID}
		for _, letter := range a.Perms {
			if acl.PermBit(letter) == 0 {
				return fmt.Errorf("unknown permission %q", letter)
			}
			entry.Perms |= acl.PermBit(letter)
		}
		f.list = append(f.list, entry)
	}
	return nil
}

func (e *jsonEntry) decode() (Znode, error) {
	z := Znode{Path: e.Path.value, Data: e.Binary.value, Counter: e.Counter.value, Listed: e.Listed.value}
	if e.ACL.given {
		z.ACL = e.ACL.list
	}
	switch text := e.Text.value; {
	case text != nil && z.Data != nil:
		return z, errors.New("data and dataBase64 exclude each other")
	case z.Counter < 0:
		return z, errors.New("the counter is negative")
	case z.Listed && z.ACL == nil:
		return z, errors.New("a listed znode needs an ACL")
	case text != nil:
		z.Data = []byte(*text)
	}
	return z, nil
}
