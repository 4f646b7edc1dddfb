// SPDX-License-Identifier: Apache-2.0

//go:build unix

package differ

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"paddock/jute"
	"paddock/proto"
)

// isEvent reports whether a frame is an event. A reply can have the xid -1 too.
func isEvent(f []byte) bool {
	var h proto.ReplyHeader
	var e proto.WatcherEvent
	c := jute.RawDecoder(f)
	h.Fields(&c)
	e.Fields(&c)
	return c.Err() == nil && len(c.Rest()) == 0 && h.Xid == -1 && h.Err == 0 && e.State == 3 && 1 <= e.Type && e.Type <= 4
}

func (p *player) event(f []byte) string {
	var h proto.ReplyHeader
	var e proto.WatcherEvent
	c := jute.RawDecoder(f)
	h.Fields(&c)
	e.Fields(&c)
	return fmt.Sprintf("event at %d: %d %q", h.Zxid, e.Type, e.Path)
}

// reply returns the masked reply to r, in hex.
func (p *player) reply(r request, f []byte) string {
	var h proto.ReplyHeader
	c := jute.RawDecoder(f)
	h.Fields(&c)
	if c.Err() != nil {
		return fmt.Sprintf("short reply %x", f)
	}
	body := c.Rest()
	switch {
	case r.op == proto.OpMulti || r.op == proto.OpMultiRead: // a multiRead can have results despite an error
		body = p.results(body)
	case h.Err == proto.OK:
		body, _ = p.masked(r.op, body)
	}
	return fmt.Sprintf("%v: xid %d zxid %d err %d %q", r.op, h.Xid, h.Zxid, h.Err, body)
}

// results masks the results of a multi.
func (p *player) results(b []byte) []byte {
	var out []byte
	for len(b) > 0 {
		var h proto.MultiHeader
		c := jute.RawDecoder(b)
		h.Fields(&c)
		if c.Err() != nil {
			break
		}
		out = jute.Append(out, &h)
		b = c.Rest()
		if h.Done {
			break
		}
		body, rest := p.masked(h.Type, b)
		out = append(out, body[:len(body)-len(rest)]...)
		b = rest
	}
	return append(out, b...)
}

var random = regexp.MustCompile(`(nonce="|rspauth=)[^"]*`)

// masked returns the masked body of a successful reply to op, and the bytes after the record.
func (p *player) masked(op proto.OpCode, b []byte) (all, rest []byte) {
	var r jute.Record
	var st *proto.Stat
	order := func() {}
	switch op {
	case proto.OpCreate2, proto.OpCreateContainer, proto.OpCreateTTL:
		x := new(proto.PathStat)
		r, st = x, &x.Stat
	case proto.OpCreate, proto.OpSync:
		r = new(proto.Path)
	case proto.OpError, proto.OpAddWatch, proto.OpGetAllChildrenNumber:
		r = new(proto.Number)
	case proto.OpExists, proto.OpSetData, proto.OpSetACL:
		x := new(proto.Stat)
		r, st = x, x
	case proto.OpGetData:
		x := new(proto.DataStat)
		r, st = x, &x.Stat
	case proto.OpGetACL:
		x := new(proto.ACLStat)
		r, st = x, &x.Stat
		order = func() {
			if p.manyIDs { // Apache's server expands the scheme auth in hash order
				slices.SortFunc(x.ACL, func(a, b proto.ACL) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
			}
		}
	case proto.OpGetChildren, proto.OpGetEphemerals:
		x := new(proto.Names)
		r, order = x, func() { slices.Sort(x.Names) }
	case proto.OpGetChildren2:
		x := new(proto.NamesStat)
		r, st, order = x, &x.Stat, func() { slices.Sort(x.Names) }
	case proto.OpWhoAmI:
		x := new(proto.WhoAmI)
		r, order = x, func() {
			slices.SortFunc(x.IDs, func(a, b proto.ClientInfo) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
		}
	case proto.OpSASL:
		return random.ReplaceAll(b, []byte("$1")), nil
	default:
		return b, b
	}
	c := jute.RawDecoder(b)
	r.Fields(&c)
	if c.Err() != nil {
		return b, nil
	}
	if st != nil {
		st.Ctime, st.Mtime = min(st.Ctime, 1), min(st.Mtime, 1)
		st.EphemeralOwner = int64(p.number(st.EphemeralOwner))
	}
	order()
	return append(jute.Marshal(r), c.Rest()...), c.Rest()
}
