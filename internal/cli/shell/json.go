// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"paddock/internal/ops/znodes/znode"
	"paddock/internal/sys/display"
	"paddock/proto"
	"paddock/zk"
)

// object is a result of a command with --json.
type object map[string]any

// answer prints the result of a command: v with --json, and otherwise the lines.
func (s *shell) answer(v any, lines ...string) error {
	if s.json {
		return writeJSON(s.out, v)
	}
	for _, line := range lines {
		fmt.Fprintln(s.out, s.out.safe(line))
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
	_, err := io.WriteString(w, display.EscapeJSON(text.String()))
	return err
}

// withData adds "data", which is text or null, or else "dataBase64".
func (o object) withData(data []byte) object {
	if d := znode.DataOf(data); d.Text != nil {
		o["data"] = d.Text
	} else {
		o["dataBase64"] = d.Base64
	}
	return o
}

func eventJSON(ev zk.Event) object {
	o := object{"event": ev.Type.String(), "state": ev.State.String()}
	if ev.Type != zk.EventSession {
		o["path"] = ev.Path
	}
	if ev.Zxid != -1 {
		o["zxid"] = proto.Zxid(ev.Zxid).String()
	}
	return o
}

func errorJSON(err error) object {
	o := object{"error": strings.Join(errorText(err), "\n")}
	if e, ok := errors.AsType[*zk.Error](err); ok && e.Code != proto.OK {
		o["code"], o["path"] = int32(e.Code), e.Path
	}
	if e, ok := errors.AsType[multiError](err); ok {
		o["operation"], o["outcomeUnknown"] = e.operation, e.unknown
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
