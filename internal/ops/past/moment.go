// SPDX-License-Identifier: Apache-2.0

package past

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"paddock/internal/ops/inspect"
	"paddock/proto"
)

// A Moment is a place in history as a user names it. The zero value is the end of the files.
// A *Moment is the value of a flag.
type Moment struct {
	kind   momentKind
	zxid   proto.Zxid
	time   time.Time
	before bool // the transactions at zxid or time have not happened yet
}

type momentKind int

const (
	latest momentKind = iota
	byZxid
	byTime
)

// AtZxid returns the moment after transaction z.
func AtZxid(z proto.Zxid) Moment { return Moment{kind: byZxid, zxid: z} }

// AtTime returns the moment after the transactions up to t, which counts in milliseconds.
func AtTime(t time.Time) Moment { return Moment{kind: byTime, time: t} }

// Before returns the moment before the transactions at m. It moves neither the zero Moment nor zxid 0.
func (m Moment) Before() Moment {
	m.before = !m.IsLatest() && m != AtZxid(0)
	return m
}

// IsLatest reports whether m is the end of the files.
func (m Moment) IsLatest() bool { return m.kind == latest }

// Set parses "now", or a zxid, a time or an age with an optional ^ for Before.
func (m *Moment) Set(s string) error {
	text, before := strings.CutSuffix(s, "^")
	if s == "now" {
		*m = Moment{}
	} else if z, err := inspect.ParseZxid(text); err == nil {
		*m = AtZxid(z)
	} else if t, err := inspect.ParseTime(text); err == nil && text != "0" { // 0 may be meant as a zxid
		*m = AtTime(t)
	} else {
		return errors.New("want a zxid such as 0x1f, a time such as 2026-01-31T12:00:00Z, an age such as 90m, or now")
	}
	m.before = before
	return nil
}

// String returns the form that Set takes, or "" for the zero Moment.
func (m Moment) String() (s string) {
	switch m.kind {
	case byZxid:
		s = m.zxid.String()
	case byTime:
		s = inspect.Stamp(m.time.UnixMilli())
	}
	if m.before {
		s += "^"
	}
	return s
}

// Type names the value in the help of a flag.
func (m Moment) Type() string { return "MOMENT" }

// includes reports whether p has happened at m.
func (m Moment) includes(p Point) bool {
	order := -1
	switch m.kind {
	case byZxid:
		order = cmp.Compare(p.Zxid, m.zxid)
	case byTime:
		order = cmp.Compare(p.Time.UnixMilli(), m.time.UnixMilli())
	}
	return order < 0 || order == 0 && !m.before
}

// A Point is a state that the files know. The zero value is the empty tree of a new server.
type Point struct {
	Zxid proto.Zxid
	Time time.Time // of the transaction; if no log has it, of the snapshot's file

	logged    bool // a log has the transaction
	byFile    bool // Time is that of a file
	failed    bool // it has changed nothing, and may lack a digest
	hasDigest bool
	digest    uint64
}

func pointOf(t *proto.Txn) Point {
	multi, _ := t.Body.(*proto.MultiTxn)
	return Point{Zxid: t.Zxid, Time: time.UnixMilli(t.Time), logged: true, failed: t.Type == proto.OpError || multi != nil && multi.Failed(),
		hasDigest: t.Digest.Version == proto.DigestVersion, digest: t.Digest.Tree}
}

func (p Point) String() string {
	if p.Time.IsZero() {
		return p.Zxid.String()
	}
	return fmt.Sprintf("%s (%s)", p.Zxid, inspect.Stamp(p.Time.UnixMilli()))
}
