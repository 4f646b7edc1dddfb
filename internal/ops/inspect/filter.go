// SPDX-License-Identifier: Apache-2.0

package inspect

import (
	"errors"
	"path"
	"strconv"
	"strings"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/proto"
)

// A Filter selects transactions or znodes. The zero value selects all. Its Set methods parse flags.
type Filter struct {
	path         string // without a final slash; "" = all
	session      *int64
	since, until time.Time
	first, last  Zxid
}

// SetPath selects a znode and its descendants.
func (f *Filter) SetPath(s string) error {
	if !strings.HasPrefix(s, "/") {
		return errors.New("a path begins with a slash")
	}
	f.path = strings.TrimSuffix(path.Clean(s), "/")
	return nil
}

// SetSession selects a session.
func (f *Filter) SetSession(s string) error {
	id, err := parseNumber(s, 64)
	f.session = &id
	return err
}

// SetSince sets the earliest time.
func (f *Filter) SetSince(s string) (err error) {
	f.since, err = ParseTime(s)
	return err
}

// SetUntil sets the latest time.
func (f *Filter) SetUntil(s string) (err error) {
	f.until, err = ParseTime(s)
	return err
}

// SetZxids selects one zxid, or a range "FIRST..LAST" that may lack either end.
func (f *Filter) SetZxids(s string) (err error) {
	f.first, f.last = Zxid{}, Zxid{}
	first, last, isRange := strings.Cut(s, "..")
	if !isRange {
		err = f.first.Set(s)
		f.last = f.first
		return err
	}
	if first != "" {
		err = f.first.Set(first)
	}
	if last != "" && err == nil {
		err = f.last.Set(last)
	}
	if err == nil && f.first.value > f.last.orLatest() {
		return errors.New("the range ends before it begins")
	}
	return err
}

func (f *Filter) hasPath(p string) bool { return f.path == "" || tree.Contains(f.path, p) }

func (f *Filter) hasSession(id int64) bool { return f.session == nil || *f.session == id }

// hasChange applies all filters but the path.
func (f *Filter) hasChange(z proto.Zxid, ms, session int64) bool {
	at := time.UnixMilli(ms)
	return f.hasSession(session) && (!f.first.set || z >= f.first.value) && z <= f.last.orLatest() &&
		(f.since.IsZero() || !at.Before(f.since)) && (f.until.IsZero() || !at.After(f.until))
}

// hasOpenSession is the filter for a snapshot's sessions, which have no path, time or zxid.
func (f *Filter) hasOpenSession(id int64) bool {
	return *f == Filter{session: f.session} && f.hasSession(id)
}

// Zxid is the value of an optional flag.
type Zxid struct {
	value proto.Zxid
	set   bool
}

// Set parses the flag.
func (z *Zxid) Set(s string) error {
	n, err := ParseZxid(s)
	*z = Zxid{n, true}
	return err
}

func (z Zxid) orLatest() proto.Zxid {
	if z.set {
		return z.value
	}
	return storage.Latest
}

// parseNumber insists on 0x: file names have hexadecimal zxids without it, and a chop at
// decimal 53 instead of 0x53 would drop transactions.
func parseNumber(s string, bits int) (int64, error) {
	hex, ok := strings.CutPrefix(s, "0x")
	n, err := strconv.ParseUint(hex, 16, bits)
	if !ok || err != nil {
		return 0, errors.New("want a hexadecimal number such as 0x1f")
	}
	return int64(n), nil
}

// ParseZxid parses a hexadecimal zxid with its 0x.
func ParseZxid(s string) (proto.Zxid, error) {
	n, err := parseNumber(s, 63)
	return proto.Zxid(n), err
}

// ParseTime parses a time, a date or an age. Without a zone it is local.
func ParseTime(s string) (time.Time, error) {
	if ago, err := time.ParseDuration(s); err == nil && ago >= 0 {
		return time.Now().Add(-ago), nil
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05", time.DateTime, time.DateOnly} {
		if t, err := time.ParseInLocation(layout, s, time.Local); err == nil {
			return t, nil
		}
	}
	return time.Time{}, errors.New("want a time such as 2026-01-31T12:00:00Z, a date, or an age such as 90m")
}
