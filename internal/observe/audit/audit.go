// SPDX-License-Identifier: Apache-2.0

// Package audit writes the audit log: who has changed, or tried to change, which znode.
// The text form is that of Apache's server (docs/operate/logging.md#the-audit-log).
//
// It also writes the client log, and reads who a session was from these and other logs.
//
// An event is always one line of bounded length, whatever a client has put into its values.
package audit

import (
	"fmt"
	"io"
	"os"
	"os/user"
	"strconv"
	"time"
	"unicode"
	"unicode/utf8"

	"paddock/internal/observe/logging"
)

// The results of an event.
const (
	Success = "success"
	Failure = "failure"
	Invoked = "invoked"
)

// Event is one line of the log. Fields with their zero value are left out.
type Event struct {
	Session                                            int64
	User, IP, Operation, Znode, ZnodeType, ACL, Result string

	Repeats int // how many operations of a multi the event stands for
}

// Log is an audit log. It is safe for concurrent use if its writer is.
type Log struct {
	out   io.Writer
	json  bool
	owner string // the user of the process
}

// New returns a Log that writes to out, which must not block: callers hold the tree's lock.
func New(out io.Writer, format logging.Format) *Log {
	l := &Log{out: out, json: format == logging.JSON, owner: strconv.Itoa(os.Getuid())}
	if u, err := user.Current(); err == nil { // a container may have no list of users
		l.owner = u.Username
	}
	return l
}

// Started records the start of the server, which has failed if err is not nil. l may be nil.
func (l *Log) Started(err error) {
	e := Event{Operation: "serverStart", Result: Success}
	if err != nil {
		e.Result = Failure
	}
	l.recordOwn(e)
}

// Stopped records the end of the server. l may be nil.
func (l *Log) Stopped() { l.recordOwn(Event{Operation: "serverStop", Result: Invoked}) }

// EphemeralRemoved records that a znode has ended with its session.
func (l *Log) EphemeralRemoved(session int64, path string) {
	l.recordOwn(Event{Session: session, Operation: "ephemeralZNodeDeletionOnSessionCloseOrExpire", Znode: path, Result: Success})
}

func (l *Log) recordOwn(e Event) {
	if l != nil {
		e.User = l.owner
		l.Record(e)
	}
}

// Record writes an event.
func (l *Log) Record(e Event) {
	level, session := "INFO", ""
	if e.Result == Failure {
		level = "ERROR"
	}
	if e.Session != 0 {
		session = "0x" + strconv.FormatUint(uint64(e.Session), 16)
	}
	fields := []field{{"session", session}, {"user", e.User}, {"ip", e.IP}, {"operation", e.Operation},
		{"znode", e.Znode}, {"znode_type", e.ZnodeType}, {"acl", e.ACL}, {"result", e.Result}}
	if e.Repeats > 0 {
		fields = append(fields, field{repeatsKey, strconv.Itoa(e.Repeats)})
	}
	if l.json {
		l.out.Write(jsonLine(level, "audit", fields))
	} else {
		l.out.Write(textLine(level, fields))
	}
}

const repeatsKey = "repeats" // the only field that is a number in JSON

type field struct{ key, value string }

// textLine uses the layout of the audit file in Apache's logback.xml.
func textLine(level string, fields []field) []byte {
	b := time.Now().AppendFormat(make([]byte, 0, 256), "2006-01-02 15:04:05,000 ")
	b = append(append(b, level...), " audit.Slf4jAuditLogger: "...)
	for _, f := range fields {
		if f.value != "" {
			b = append(append(b, f.key...), '=')
			b = append(appendValue(b, f.value, false), '\t')
		}
	}
	b[len(b)-1] = '\n'
	return b
}

// jsonLine begins as the lines of the server's log do, since both may go to one file.
func jsonLine(level, msg string, fields []field) []byte {
	b := time.Now().AppendFormat(append(make([]byte, 0, 256), `{"time":"`...), time.RFC3339Nano)
	b = append(b, `","level":"`+level+`","msg":"`+msg+`"`...)
	for _, f := range fields {
		if f.key == repeatsKey {
			b = append(b, `,"`+f.key+`":`+f.value...)
		} else if f.value != "" {
			b = append(b, `,"`+f.key+`":"`...)
			b = append(appendValue(b, f.value, true), '"')
		}
	}
	return append(b, "}\n"...)
}

// valueMax is the number of bytes after which a value is cut. Without it, a few requests with
// huge paths would fill the log's queue and its files.
const valueMax = 4096

// appendValue escapes what could end a value or a line.
func appendValue(b []byte, value string, quoted bool) []byte {
	end := len(b) + valueMax
	for _, r := range value {
		switch {
		case len(b) >= end:
			return append(b, "..."...)
		case quoted && (r == '"' || r == '\\'):
			b = append(b, '\\', byte(r))
		case unicode.IsControl(r) || r == '\u2028' || r == '\u2029':
			b = fmt.Appendf(b, `\u%04x`, r)
		default:
			b = utf8.AppendRune(b, r)
		}
	}
	return b
}
