// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"paddock/internal/security/acl"
	"paddock/proto"
	"paddock/zk"
)

// object is a result of a command with --json.
type object map[string]any

// emit prints v as one line of JSON.
func (s *shell) emit(v any) error { return writeJSON(s.out, v) }

// answer prints the result of a command: v with --json, and otherwise the lines.
func (s *shell) answer(v any, lines ...string) error {
	if s.json {
		return s.emit(v)
	}
	for _, line := range lines {
		fmt.Fprintln(s.out, s.safe(line))
	}
	return s.out.err
}

// done ends a command that prints no text. If err is nil, its JSON names the path.
func (s *shell) done(a *arguments, err error) error {
	if err != nil {
		return err
	}
	return s.answer(object{"path": a.word(0)})
}

func writeJSON(w io.Writer, v any) error {
	var text strings.Builder
	enc := json.NewEncoder(&text)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		return err
	}
	// The encoder leaves some characters that a terminal acts on.
	_, err := io.WriteString(w, replaceControls(text.String(), func(char string) (escape string) {
		for _, unit := range utf16.Encode([]rune(char)) {
			escape += fmt.Sprintf(`\u%04x`, unit)
		}
		return escape
	}))
	return err
}

// withData adds "data", which is text or null, or else "dataBase64".
func (o object) withData(data []byte) object {
	switch {
	case data == nil:
		o["data"] = nil
	case utf8.Valid(data):
		o["data"] = string(data)
	default:
		o["dataBase64"] = data
	}
	return o
}

// hexID formats a zxid or a session id. As numbers they would be rounded by many readers of JSON.
func hexID[T ~int64 | ~uint64](id T) string { return fmt.Sprintf("0x%x", uint64(id)) }

// statJSON has the names that the text has. Times are milliseconds since 1970.
func statJSON(s zk.Stat) object {
	return object{
		"cZxid": hexID(s.Czxid), "mZxid": hexID(s.Mzxid), "pZxid": hexID(s.Pzxid), "ctime": s.Ctime, "mtime": s.Mtime,
		"cversion": s.Cversion, "dataVersion": s.Version, "aclVersion": s.Aversion,
		"ephemeralOwner": hexID(s.EphemeralOwner), "dataLength": s.DataLength, "numChildren": s.NumChildren,
	}
}

func aclJSON(entries []zk.ACL) []object {
	list := make([]object, len(entries))
	for i, a := range entries {
		list[i] = object{"scheme": a.Scheme, "id": a.ID, "perms": acl.PermLetters(a.Perms)}
	}
	return list
}

func eventJSON(ev zk.Event) object {
	o := object{"event": ev.Type.String(), "state": ev.State.String()}
	if ev.Type != zk.EventSession {
		o["path"] = ev.Path
	}
	if ev.Zxid != -1 {
		o["zxid"] = hexID(ev.Zxid)
	}
	return o
}

func errorJSON(err error) object {
	o := object{"error": strings.Join(errorText(err), "\n")}
	if e, ok := errors.AsType[*zk.Error](err); ok && e.Code != proto.OK {
		o["code"], o["path"] = int32(e.Code), e.Path
	}
	return o
}

// sorted sorts names in place. The result is never nil, which would be null in JSON.
func sorted(names []string) []string {
	if names == nil {
		return []string{}
	}
	slices.Sort(names)
	return names
}

// cutJSON removes --json from the options among words.
func cutJSON(words []string) (rest []string, found bool) {
	for i, w := range words {
		switch w {
		case "--":
			return append(rest, words[i:]...), found
		case "--json", "-json":
			found = true
		default:
			rest = append(rest, w)
		}
	}
	return rest, found
}
