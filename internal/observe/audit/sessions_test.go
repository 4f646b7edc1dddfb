// SPDX-License-Identifier: Apache-2.0

package audit

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"paddock/internal/observe/logging"
	"paddock/internal/sys/textfile"
	"paddock/internal/test/testutil"
	"paddock/proto"
)

// apacheLines returns lines that Apache's server wrote with its own logback.xml.
func apacheLines(t testing.TB) []string {
	text, err := os.ReadFile("testdata/apache-3.9.5.txt")
	if err != nil {
		t.Fatal(err)
	}
	return strings.SplitAfter(string(text), "\n")
}

func TestSessionsFromOtherLogs(t *testing.T) {
	const id = 0x10001b51ac60000
	apache := apacheLines(t)
	own := func(format logging.Format, e Event) string {
		var b strings.Builder
		e.Operation = "delete"
		New(&b, format).Record(e)
		New(&b, format).EphemeralRemoved(id, "/e")
		return b.String()
	}
	for _, c := range []struct {
		name, text string
		session    int64
		want       Client
	}{
		{"established", apache[0], id, Client{"127.0.0.1:33764", ""}},
		{"UTF-16", testutil.UTF16(apache[0]), id, Client{"127.0.0.1:33764", ""}},
		{"truncated by logrotate", strings.Repeat("\x00", 2*maxLine+1) + apache[0], id, Client{"127.0.0.1:33764", ""}},
		{"only zeros", "\x00\x00\x00", id, Client{}},
		{"addauth", apache[2], id, Client{"127.0.0.1:33764", ""}},
		{"audit", apache[3], id, Client{"127.0.0.1", "alice,127.0.0.1"}},
		{"the server's own event", apache[4], id, Client{}},
		{"SASL", apache[6], id + 1, Client{"", "sasl:bob"}},
		{"all", strings.Join(apache, ""), id, Client{"127.0.0.1:33764", "alice,127.0.0.1"}},
		{"cons", " /127.0.0.1:40212[1](queued=0,recved=3,sent=3,sid=0x1f,lop=CREA)", 0x1f, Client{"127.0.0.1:40212", ""}},
		{"own text", own(logging.Text, Event{Session: id, User: "u", IP: "::1"}), id, Client{"::1", "u"}},
		{"own JSON", own(logging.JSON, Event{Session: id, User: "u", IP: "::1"}), id, Client{"::1", "u"}},
		{"server id above 127", own(logging.Text, Event{Session: -5, IP: "::1"}), -5, Client{"::1", ""}},
		{"a line quoted in a path", strings.TrimSpace(apache[4]) + "/" + apache[6], id + 1, Client{}},
	} {
		var s Sessions
		if _, err := s.Read(strings.NewReader(c.text)); err != nil || s.Client(c.session, 1) != c.want {
			t.Errorf("%s: %+v, %v; want %+v", c.name, s.Client(c.session, 1), err, c.want)
		}
	}
}

func TestClientLogNamesTheClientAtAZxid(t *testing.T) {
	var b bytes.Buffer
	ids := []proto.ClientInfo{{Scheme: "ip", User: "h"}, {Scheme: "sasl", User: "bob"}, {Scheme: "digest", User: "a\"\n"}}
	NewClientLog(&b, &b).Record(&proto.Txn{Session: 7, Zxid: 9}, "h:2", ids, 0) // the newer file is read first
	NewClientLog(&b, &b).Record(&proto.Txn{Session: 7, Zxid: 5}, "h:1", ids[:1], 0)
	b.WriteString(`{"time":"torn`)
	var s Sessions
	if n, err := s.Read(&b); n != 2 || err != nil {
		t.Fatal(n, err)
	}
	for z, want := range map[proto.Zxid]Client{4: {}, 5: {"h:1", ""}, 8: {"h:1", ""}, 9: {"h:2", "digest:a\"\n,sasl:bob"}} {
		if got := s.Client(7, z); got != want {
			t.Errorf("at %s: %+v, want %+v", z, got, want)
		}
	}
}

func TestRepeatedClientsAreNotParsedAgain(t *testing.T) {
	for _, format := range []logging.Format{logging.Text, logging.JSON} {
		var log strings.Builder
		events := New(&log, format)
		for i := range 1000 {
			events.Record(Event{Session: 7, User: "ann", IP: "::1", Operation: "delete", Znode: fmt.Sprint("/", i)})
		}
		events.Record(Event{Session: 7, User: "bob", IP: "::1", Operation: "delete"})
		allocs := testing.AllocsPerRun(1, func() {
			var s Sessions
			n, err := s.Read(strings.NewReader(log.String()))
			if got := s.Client(7, 1); n != 1001 || err != nil || got != (Client{"::1", "ann,bob"}) {
				t.Errorf("%v: %+v from %d lines, %v", format, got, n, err)
			}
		})
		if allocs > 500 {
			t.Errorf("%v: %.0f allocations for 1001 lines", format, allocs)
		}
	}
}

func TestRestOfALongLineIsSkipped(t *testing.T) {
	const line = `{"msg":"client","session":"0x1","zxid":"0x1"}`
	text := line + strings.Repeat(" ", maxLine-len(line)) + line + "\n" + line
	if n, err := new(Sessions).Read(strings.NewReader(text)); n != 2 || err != nil {
		t.Errorf("understood %d lines, want 2: %v", n, err)
	}
}

func FuzzSessions(f *testing.F) {
	for _, line := range append(apacheLines(f), `{"msg":"client","session":"0x1","zxid":"0x1"}`) {
		f.Add(line)
	}
	f.Fuzz(func(t *testing.T, text string) {
		n, err := new(Sessions).Read(strings.NewReader(text))
		mayFail := textfile.Check([]byte(text)) != nil // it begins as UTF-16 or UTF-32
		if (err != nil && !mayFail) || n > strings.Count(text, "\n")+1 {
			t.Fatal(n, err)
		}
	})
}
