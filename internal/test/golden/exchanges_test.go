// SPDX-License-Identifier: Apache-2.0

package golden

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strings"
	"testing"
	"time"
)

// TestExchanges holds single exchanges that interop/differ found to differ. Each takes place in a session of its own; all of them
// run against Apache's server too (see targetEnv).
func TestExchanges(t *testing.T) {
	for _, x := range []struct {
		name   string
		before [][]byte // creates
		op     int32
		body   []byte
		zxids  int64  // that it uses up
		err    int32  // of the reply
		want   []byte // how its body begins; nil: not compared, empty: there is none
		events string // that come before it
	}{
		{name: "setWatches with a null path does what stands before it", op: opSetWatches,
			body: join(i64(0), i32(3), str("/x"), null, str("/y"), none, none), err: errMarshalling, events: "2 /x; "},
		{name: "setWatches with a null list does what stands before it", op: opSetWatches,
			body: join(i64(0), i32(1), str("/x"), null, i32(1), str("/y")), err: errMarshalling, events: "2 /x; "},
		{name: "setWatches2 with a null persistent path", op: opSetWatches2,
			body: join(i64(0), none, none, none, i32(1), null, i32(1), null)},
		{name: "setWatches2 with a null list at the end", op: opSetWatches2,
			body: join(i64(0), i32(1), str("/x"), none, none, none, null), err: errMarshalling, events: "2 /x; "},

		{name: "null ACL id in a multi", op: opMulti, zxids: 1, err: errMarshalling,
			body: join(step(opCreate, create("/m1", nil, 0)), step(opCreate, str("/m2"), null, acl(entry(31, str("world"), null)), i32(0)), multiEnd)},
		{name: "createTTL with a null ACL in a multi", op: opMulti, zxids: 1,
			body: join(step(opCreateTTL, str("/m3"), null, null, i32(5), i64(1000)), multiEnd), want: join(failed(errInvalidACL), multiEnd)},
		{name: "wrong flags and a null ACL in a multi", op: opMulti, zxids: 1, err: errMarshalling,
			body: join(step(opCreate, str("/m4"), null, null, i32(9)), multiEnd)},
		{name: "createTTL with the flag of a container in a multi", op: opMulti, zxids: 1,
			body: join(step(opCreateTTL, str("/m5"), null, open, i32(4), i64(1000)), step(opDelete, str("/m5"), i32(-1)), multiEnd), want: i32(opCreate2)},

		{name: "multiRead with a null path keeps the results before it", op: opMultiRead, err: errMarshalling,
			body: join(step(opGetData, read("/none", 0)), step(opGetData, null, []byte{0}), step(opGetData, read("/", 0)), multiEnd),
			want: join(failed(errNoNode), multiEnd)},
		{name: "multiRead of a write alone", op: opMultiRead, err: errMarshalling,
			body: join(step(opDelete, str("/none"), i32(-1)), multiEnd), want: multiEnd},
		{name: "multiRead of a write and a read", op: opMultiRead, err: errMarshalling,
			body: join(step(opDelete, str("/none"), i32(-1)), step(opGetData, read("/", 0)), multiEnd), want: []byte{}},
		{name: "multiRead without READ", op: opMultiRead,
			before: [][]byte{join(str("/r"), str("secret"), acl(entry(30, str("world"), str("anyone"))), i32(0))},
			body:   join(step(opGetData, read("/r", 0)), step(opGetChildren, read("/r", 0)), multiEnd),
			want:   join(failed(errNoAuth), failed(errNoAuth), multiEnd)},

		{name: "null ACL scheme", op: opCreate, zxids: 1, err: errInvalidACL,
			body: join(str("/a1"), null, acl(entry(1, str("world"), str("anyone")), entry(31, null, str("x"))), i32(0))},
		{name: "null ACL scheme behind an entry with the same permissions", op: opCreate, zxids: 1, err: errMarshalling,
			body: join(str("/a2"), null, acl(entry(31, str("nope"), str("x")), entry(31, null, str("x"))), i32(0))},
		{name: "null ACL id behind an entry with the same permissions and scheme", op: opCreate, zxids: 1, err: errMarshalling,
			body: join(str("/a3"), null, acl(entry(31, str("nope"), str("x")), entry(31, str("nope"), null)), i32(0))},

		{name: "less data, and still more than the hard limit", before: hardLimit, op: opSetData, zxids: 1,
			body: setData("/q", []byte("123")), err: errQuotaPassed},
	} {
		t.Run(x.name, func(t *testing.T) {
			t.Parallel()
			withTarget(t, func(t *testing.T) {
				s := start(t, Meta{Server: ServerMeta{Properties: map[string]string{
					"zookeeper.extendedTypesEnabled": "true", "zookeeper.enforceQuota": "true"}}})
				c := s.connect(t, 0, nil)
				for _, b := range x.before {
					c.must(opCreate, b)
				}
				zxid := int64(1 + len(x.before))
				r := c.call(x.op, x.body)
				if r.err != x.err || r.zxid != zxid+x.zxids {
					t.Errorf("error %d at zxid %d, want %d at %d", r.err, r.zxid, x.err, zxid+x.zxids)
				}
				if x.want != nil && (!bytes.HasPrefix(r.body, x.want) || len(x.want) == 0 && len(r.body) > 0) {
					t.Errorf("body %x, want %x", r.body, x.want)
				}
				var events strings.Builder
				for len(c.events) > 0 {
					fmt.Fprintf(&events, "%s; ", c.event())
				}
				if events.String() != x.events {
					t.Errorf("events %q, want %q", events.String(), x.events)
				}
			})
		})
	}
}

const (
	opDelete       = 2
	opGetChildren  = 8
	opMultiRead    = 22
	opSetWatches   = 101
	opSetWatches2  = 105
	errInvalidACL  = -114
	errQuotaPassed = -125
)

var (
	null     = i32(-1)
	none     = i32(0) // an empty list
	open     = acl(entry(31, str("world"), str("anyone")))
	multiEnd = join(i32(-1), []byte{1}, i32(-1))

	// hardLimit are creates of /q, with 5 bytes, and of a quota of 2.
	hardLimit = [][]byte{
		create("/q", []byte("12345"), 0), create("/zookeeper/quota/q", nil, 0),
		create("/zookeeper/quota/q/zookeeper_limits", []byte("count=-1,bytes=-1=;byteHardLimit=2"), 0), create("/zookeeper/quota/q/zookeeper_stats", nil, 0),
	}
)

func acl(entries ...[]byte) []byte { return join(i32(int32(len(entries))), join(entries...)) }

func entry(perms int32, scheme, id []byte) []byte { return join(i32(perms), scheme, id) }

// step is one of a multi.
func step(op int32, body ...[]byte) []byte { return join(i32(op), []byte{0}, i32(-1), join(body...)) }

// failed is the result of a step that failed.
func failed(code int32) []byte { return join(i32(-1), []byte{0}, i32(code), i32(code)) }

// TestQuotaStats: what the reply to a create says of a quota's stats, and what they hold then.
func TestQuotaStats(t *testing.T) {
	t.Parallel()
	withTarget(t, func(t *testing.T) {
		s := start(t, Meta{})
		c := s.connect(t, 0, nil)
		stats := func(of string) string { return "/zookeeper/quota" + of + "/zookeeper_stats" }
		for _, p := range []string{"/q", "/r", "/zookeeper/quota/q", "/zookeeper/quota/r"} {
			c.must(opCreate, create(p, nil, 0))
		}
		c.must(opCreate, create("/zookeeper/quota/q/zookeeper_limits", []byte("count=5,bytes=5"), 0))
		for _, of := range []string{"/q", "/r", ""} {
			r := c.must(opCreate2, create(stats(of), []byte("abc"), 0))
			if n := binary.BigEndian.Uint32(r.body[4+len(stats(of))+52:]); n != 3 {
				t.Errorf("create %s: data length %d, want that of the request, 3", stats(of), n)
			}
		}
		check := func(of, want string) {
			t.Helper()
			if got := dataOf(c.must(opGetData, read(stats(of), 0)).body); got != want {
				t.Errorf("%s holds %q, want %q", stats(of), got, want)
			}
		}
		for _, p := range []string{"/q/1", "/r/1"} {
			c.must(opCreate, create(p, []byte("x"), 0))
		}
		check("/q", "count=2,bytes=1")
		check("/r", "count=1,bytes=0")
		check("", "count=12,bytes=48")
	})
}

// TestNullSASLToken: it ends the connection without a reply, and the session goes on.
func TestNullSASLToken(t *testing.T) {
	t.Parallel()
	withTarget(t, func(t *testing.T) {
		s := start(t, Meta{})
		c := s.connect(t, 0, nil)
		c.Send(frame(i32(1), i32(102), null))
		if rest := c.AwaitEnd(time.Now().Add(closeWait)); len(rest) > 0 || c.Ended() == stillOpen {
			t.Errorf("%x and %q, want the connection closed without a byte", rest, c.Ended())
		}
		if again := s.connect(t, c.SessionID, c.Passwd); again.SessionID != c.SessionID {
			t.Errorf("the session is 0x%x afterwards, want 0x%x", again.SessionID, c.SessionID)
		}
	})
}
