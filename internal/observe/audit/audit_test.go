// SPDX-License-Identifier: Apache-2.0

package audit

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"paddock/internal/observe/logging"
	"paddock/proto"
)

func TestValuesCannotForgeEvents(t *testing.T) {
	for _, value := range []string{"a\tresult=success", "a\nb\r", `","result":"success\`, "\x00\x1b\u0085\u2028é", "\xff",
		strings.Repeat("\n", 1<<20)} {
		var text, object bytes.Buffer
		e := Event{Session: -1, User: value, Znode: value, ACL: value, Result: Failure}
		New(&text, logging.Text).Record(e)
		line := strings.TrimSuffix(text.String(), "\n")
		if strings.Count(line, "\t") != 4 || strings.ContainsAny(line, "\n\r\x00\x1b\u0085\u2028") || len(line) > 4*valueMax {
			t.Errorf("%.20q as text: %.200q", value, line)
		}
		New(&object, logging.JSON).Record(e)
		var got map[string]string
		err := json.Unmarshal(object.Bytes(), &got)
		if err != nil || got["session"] != "0xffffffffffffffff" || len(value) < valueMax && got["user"] != string([]rune(value)) {
			t.Errorf("%.20q as JSON: %.200q, %v", value, &object, err)
		}
	}
}

func TestDigestNamesDoNotHideOthers(t *testing.T) {
	for _, name := range []string{"\n", strings.Repeat("\n", valueMax)} {
		ids := slices.Repeat([]proto.ClientInfo{{Scheme: "digest", User: name}}, valueMax)
		ids[0] = proto.ClientInfo{Scheme: "sasl", User: "bob"}
		if got := appendValue(nil, Users(ids), false); !bytes.HasSuffix(got, []byte("...,bob")) {
			t.Errorf("the users end in %q", got[len(got)-20:])
		}
	}
}
