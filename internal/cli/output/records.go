// SPDX-License-Identifier: Apache-2.0

package output

import (
	"bufio"
	"context"
	"errors"
	"io"
	"log/slog"
	"time"

	"paddock/internal/ops/history/past"
	"paddock/internal/ops/progress"
	"paddock/internal/security/acl"
	"paddock/internal/sys/display"
	"paddock/proto"
)

// ErrDifferent means that a comparison has done its work, and has printed a difference.
var ErrDifferent = errors.New("the two differ")

// Records prints what the tools for files return: one record a line, as key=value or as JSON.
// Flush reports a failed write too, so only long loops need to check each result.
type Records struct {
	Data     bool              // print data, not only its length
	Progress progress.Reporter // may share the terminal; may be nil

	*bufio.Writer
	handler slog.Handler
}

// NewRecords returns Records on w.
func NewRecords(w io.Writer, json bool) *Records {
	bare := &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.LevelKey || a.Key == slog.MessageKey {
			return slog.Attr{}
		}
		return a
	}}
	r := &Records{Writer: bufio.NewWriter(w)}
	if r.handler = slog.NewTextHandler(r, bare); json {
		r.handler = slog.NewJSONHandler(jsonWriter{r}, bare)
	}
	return r
}

// A jsonWriter makes lines of JSON safe for a terminal. Each write must be a whole line.
type jsonWriter struct{ w io.Writer }

func (j jsonWriter) Write(line []byte) (int, error) {
	if _, err := io.WriteString(j.w, display.EscapeJSON(string(line))); err != nil {
		return 0, err
	}
	return len(line), nil
}

func (r *Records) print(fields ...any) error {
	record := slog.NewRecord(time.Time{}, slog.LevelInfo, "", 0)
	record.Add(fields...)
	if progress.Or(r.Progress) == progress.None {
		return r.handler.Handle(context.Background(), record)
	}
	r.Progress.Clear()
	if err := r.handler.Handle(context.Background(), record); err != nil {
		return err
	}
	return r.Flush()
}

func (r *Records) withData(fields []any, key string, data []byte) []any {
	if fields = append(fields, key+"Length", len(data)); r.Data {
		fields = append(fields, key, data)
	}
	return fields
}

// znode prints first, and then a znode with the stat that clients see.
func (r *Records) znode(z *past.Znode, first ...any) error {
	st := z.Stat
	fields := append(first, "path", z.Path, "czxid", st.Czxid.String(), "mzxid", st.Mzxid.String(),
		"pzxid", st.Pzxid.String(), "ctime", past.Stamp(st.Ctime), "mtime", past.Stamp(st.Mtime), "version", st.Version,
		"cversion", st.Cversion, "aversion", st.Aversion, "children", st.NumChildren, "acl", aclEntries(z.ACL))
	fields = withOwner(fields, z.Stored.EphemeralOwner, "session", sessionField(st.EphemeralOwner))
	return r.print(r.withData(fields, "data", z.Data)...)
}

// withOwner appends the kind of a znode, which is ephemeral if its owner is a session.
func withOwner(fields []any, owner int64, ephemeral ...any) []any {
	switch ttl, hasTTL := proto.OwnerTTL(owner); {
	case hasTTL:
		return append(fields, "ttl", ttl)
	case owner == proto.ContainerOwner:
		return append(fields, "container", true)
	case owner != 0:
		return append(fields, ephemeral...)
	}
	return fields
}

// aclEntries returns the entries in the form that the shell's setAcl takes. It hides a password
// that somebody has put into an ACL in the place of its hash.
func aclEntries(entries []proto.ACL) []string {
	list := make([]string, len(entries))
	for i, e := range acl.MaskPasswords(entries) {
		list[i] = acl.EntryText(e)
	}
	return list
}

// sessionField returns a string, since many readers of JSON round numbers above 2^53.
func sessionField(id int64) string { return proto.SessionID(id).String() }
