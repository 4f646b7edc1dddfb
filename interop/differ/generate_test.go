// SPDX-License-Identifier: Apache-2.0

//go:build unix

package differ

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"

	"paddock/jute"
	"paddock/proto"
)

// A generator makes steps. It avoids requests that crash Apache's server, and intended differences.
type generator struct {
	*rand.Rand
	xid     int32
	secured bool // logins and all schemes instead of restarts
	quotas  bool // quotas instead of restarts: usage after a restart differs on purpose
}

func pick[T any](g *generator, of ...T) T { return of[g.IntN(len(of))] }

// one returns true with probability 1/n.
func (g *generator) one(n int) bool { return g.IntN(n) == 0 }

// sequence returns n steps, with either quotas or two restarts. It reads all znodes after a restart.
func (g *generator) sequence(n int) []step {
	g.quotas = g.one(2) || g.quotas
	var all []step
	for i := range n {
		if !g.quotas && !g.secured && (i == n/2 || i == n-1) {
			all = append(all, step{restart: true}, g.sweep())
		}
		s := g.step()
		if g.secured {
			if g.one(12) {
				s = g.authentication()
			}
			s.transport = g.transport()
		}
		all = append(all, s)
	}
	return all
}

// sweep reads every znode that may exist.
func (g *generator) sweep() step {
	s := step{reqs: []request{{1, proto.OpAuth, jute.Marshal(&proto.Auth{Scheme: "digest", Auth: []byte("super:test")})}}}
	all := slices.Concat(paths, system, odd)
	slices.Sort(all)
	for _, p := range slices.Compact(all) {
		for _, op := range []proto.OpCode{proto.OpGetData, proto.OpGetACL, proto.OpGetChildren2} {
			r := jute.Record(&proto.PathWatch{Path: p})
			if op == proto.OpGetACL {
				r = &proto.Path{Path: p}
			}
			s.reqs = append(s.reqs, request{g.nextXid(), op, jute.Marshal(r)})
		}
	}
	return s
}

func (g *generator) step() step {
	s := step{slot: g.IntN(slots)}
	switch n := g.IntN(100); {
	case n < 2:
		s.open = &opening{
			session: g.IntN(slots+1) - 1, wrong: g.one(5), timeout: pick[int32](g, 0, -1, 1<<30, math.MaxInt32),
			lastZxid: pick[int64](g, 0, 0, 0, -1, 1, 5, math.MaxInt64), oldClient: g.one(3),
		}
	case n < 3:
		s.hangUp = true
	case n < 5:
		s.reqs = []request{g.last()}
	case n < 20:
		for range 2 + g.IntN(6) {
			s.reqs = append(s.reqs, g.request())
		}
	default:
		s.reqs = []request{g.request()}
	}
	return s
}

// last returns a request that may close the connection, so no request may follow it.
func (g *generator) last() request {
	r := request{xid: g.nextXid(), op: proto.OpAuth}
	switch g.IntN(14) {
	case 12:
		r.op, r.body = proto.OpSASL, jute.Marshal(&proto.SASLToken{Token: g.data()})
	case 13:
		r.op, r.body = proto.OpReconfig, jute.Marshal(&proto.Reconfig{Joining: jute.Null(), Leaving: "1", NewMembers: jute.Null(), CurConfigID: -1})
	case 0:
		r.op = proto.OpCloseSession
	case 1:
		r.op = pick(g, proto.OpNotification, proto.OpCheck, proto.OpError, 10, 23, 99, 108, 1000, -2, -12, math.MinInt32)
		r.body = jute.Marshal(&proto.PathVersion{Path: g.path(), Version: -1})
	case 2:
		r.body = jute.Marshal(&proto.Auth{Scheme: pick(g, "world", "nope", "", jute.Null(), "auth", "super", "x509", "sasl"), Auth: []byte("a:b")})
	case 3, 4:
		r.body = jute.Marshal(&proto.Auth{Scheme: "ip", Auth: g.data()})
	default:
		r.body = jute.Marshal(&proto.Auth{Type: int32(g.IntN(3)), Scheme: "digest", Auth: []byte(pick(g, "a:b", "a:b", "c:d", "c:d", "super:test", "nocolon", "", ":", "a:b:c", "\xff:\x00"))})
	}
	return r
}

func (g *generator) nextXid() int32 {
	if g.one(20) {
		return pick[int32](g, 0, -1, -2, -4, -8, 1, g.xid, math.MaxInt32, math.MinInt32)
	}
	g.xid++
	return g.xid
}

var paths = []string{
	"/a", "/a", "/a", "/b", "/a/b", "/a/b", "/a/b/c", "/a/c", "/b/a", "/b/b", "/e", "/a/e", "/a/b/c/d", "/ab",
	"/a/0000000000", "/a/s0000000001", "/a/s0000000002", "/s0000000001", "/b/s0000000000",
}

var system = []string{
	"/", "/", "/zookeeper", "/zookeeper/quota", "/zookeeper/config", "/zookeeper/quota/a", "/zookeeper/quota/a/b", "/zookeeper/quota/b",
	"/zookeeper/quota/a/zookeeper_limits", "/zookeeper/quota/a/zookeeper_stats",
	"/zookeeper/quota/a/b/zookeeper_limits", "/zookeeper/quota/a/b/zookeeper_stats",
	"/zookeeper/quota/b/zookeeper_limits", "/zookeeper/quota/b/zookeeper_stats",
	"/zookeeper/x", "/zookeeper/x/zookeeper_stats",
}

var odd = []string{
	"", "a", "//", "/a/", "/a//b", "/./a", "/a/.", "/a/..", "/..", "/a/../b", "/a/b/", "/a\x00", "/a/\x01", "/a/\x1f", "/a/\x7f", "/a/ü", "/ü",
	"/a/\u009f", "/a/\ud7ff", "/a/\ue000", "/a/\uf8ff", "/a/\uf900", "/a/\uffef", "/a/\ufffd", "/a/😀", "/a/\xff", "/a/\xc0\x80", "/a b", "/a/...", " ", "/ ",
	"/zookeeper/", "/zookeeper/quota/", "zookeeper", "a/b", "/a/b/c/",
}

func (g *generator) path() string {
	switch n := g.IntN(100); {
	case n < 80:
		return pick(g, paths...)
	case n < 92:
		for {
			if p := pick(g, system...); g.quotas || !strings.Contains(p, "/zookeeper_") {
				return p
			}
		}
	case n < 99:
		return pick(g, odd...)
	}
	return jute.Null()
}

func (g *generator) data() []byte {
	return pick(g, nil, []byte{}, []byte("x"), []byte("x"), []byte("hello"), []byte(strings.Repeat("long", 30)), []byte("count=1,bytes=2"), []byte{0, 0xff})
}

// limits returns data for a quota's limits znode.
func (g *generator) limits() []byte {
	return []byte(pick(g, "count=3,bytes=10", "count=1,bytes=-1", "count=-1,bytes=5", "count=-1,bytes=-1=;byteHardLimit=20;countHardLimit=4",
		"count=-1,bytes=-1=;countHardLimit=2", "count=5,bytes=100=;byteHardLimit=6", "", "count=2", "bytes=7;count=3", "countHardLimit=3"))
}

func (g *generator) acl() []proto.ACL {
	if !g.one(4) && (!g.secured || g.one(2)) {
		return []proto.ACL{{Perms: 31, Scheme: "world", ID: "anyone"}}
	}
	out := []proto.ACL{}
	for range 1 + g.IntN(3) {
		a := proto.ACL{Perms: pick[int32](g, 31, 31, 1, 2, 4, 8, 16, 15, 0, -1, 64, 3)}
		a.Scheme, a.ID = "world", "anyone"
		switch g.IntN(12) {
		case 0, 1:
			a.Scheme, a.ID = "auth", pick(g, "", "x", jute.Null())
		case 2, 3:
			a.Scheme, a.ID = "digest", pick(g, "a:"+digestAB, "a:"+digestAB, "b:x", "b:x", "a:", "a:b:c", "a", ":", "", ":b", jute.Null())
		case 4, 5:
			a.Scheme, a.ID = "ip", pick(g, "127.0.0.1", "127.0.0.1", "127.0.0.0/8", "10.0.0.0/8", "127.0.0.1/33", "127.0.0.1/", "1.2.3", "::1", "::/0", "0.0.0.0/0", "127.0.0.1/0", "256.1.1.1", "", "127.0.0.01", "127.0.0.1/8/9", "127.0.0.1/-1", "::1/128", "::1/129", ":::", "1::2::3", "::ffff:127.0.0.1", jute.Null())
		case 6:
			a.Scheme = pick(g, "nope", "super", "", jute.Null(), "x509", "sasl")
		case 7:
			a.ID = pick(g, "x", "", jute.Null())
		}
		if g.secured && !g.one(4) {
			a.Scheme, a.ID = g.securedEntry()
		}
		out = append(out, a)
	}
	switch g.IntN(25) {
	case 0:
		return nil
	case 1:
		return []proto.ACL{}
	}
	return out
}

const digestAB = "3OptnM09ILoVSfbZtd3mB0IViII=" // of a:b

func (g *generator) version() int32 {
	return pick[int32](g, -1, -1, -1, -1, 0, 0, 1, 2, 3, -2, math.MaxInt32, math.MinInt32)
}

// create returns a request for one of the four create operations.
func (g *generator) create() (proto.OpCode, jute.Record) {
	r := proto.Create{Path: g.path(), Data: g.data(), ACL: g.acl(), Flags: pick[int32](g, 0, 0, 0, 0, 0, 1, 1, 2, 2, 3, 4)}
	if g.one(60) {
		r.Flags = pick[int32](g, 5, 6, 7, -1, 100)
	}
	if g.quotas && g.one(12) { // the znodes of a quota, in order
		of := pick(g, "a", "a", "b", "a/b")
		r = proto.Create{Path: "/zookeeper/quota/" + of + pick(g, "", "/zookeeper_limits", "/zookeeper_limits", "/zookeeper_stats", "/zookeeper_stats"), Data: g.limits(), ACL: g.acl()}
	}
	if strings.Contains(r.Path, "/zookeeper_") { // since 3.9.7, Apache rejects malformed quota data
		r.Data = g.limits()
	}
	op := pick(g, proto.OpCreate, proto.OpCreate, proto.OpCreate2, proto.OpCreate2, proto.OpCreateContainer, proto.OpCreateTTL)
	if op != proto.OpCreateTTL {
		return op, &r
	}
	t := proto.CreateTTL{Path: r.Path, Data: r.Data, ACL: r.ACL, Flags: pick[int32](g, 5, 5, 5, 6, 6), TTL: pick[int64](g, 1<<40-1, 1<<39, 1<<38, 1<<40, 0, -1, math.MaxInt64, math.MinInt64)}
	if g.one(8) { // a negative ttl would crash Apache's server
		t.Flags, t.TTL = pick[int32](g, 0, 1, 2, 3, 4, 7, -1), pick[int64](g, 0, 5, 1<<40)
	}
	return op, &t
}

func (g *generator) setData() jute.Record {
	r := &proto.SetData{Path: g.path(), Data: g.data(), Version: g.version()}
	if strings.HasPrefix(r.Path, "/zookeeper/quota/") {
		r.Data = g.limits()
		if strings.HasSuffix(r.Path, "stats") {
			r.Data = []byte(pick(g, "count=1,bytes=1", "count=0,bytes=0", "count=-1,bytes=-1"))
		}
	}
	return r
}

func (g *generator) request() request {
	op, r := g.operation()
	b := jute.Marshal(r)
	if g.one(200) {
		b = b[:g.IntN(len(b)+1)]
	}
	if g.one(100) {
		b = append(b, "more"...)
	}
	return request{g.nextXid(), op, b}
}

func (g *generator) operation() (proto.OpCode, jute.Record) {
	switch n := g.IntN(100); {
	case n < 22:
		return g.create()
	case n < 30:
		return proto.OpDelete, &proto.PathVersion{Path: g.path(), Version: g.version()}
	case n < 37:
		return proto.OpSetData, g.setData()
	case n < 41:
		return proto.OpSetACL, &proto.SetACL{Path: g.path(), ACL: g.acl(), Version: g.version()}
	case n < 56:
		op := pick(g, proto.OpExists, proto.OpGetData, proto.OpGetChildren, proto.OpGetChildren2)
		return op, &proto.PathWatch{Path: g.path(), Watch: !g.one(3)}
	case n < 63:
		op := pick(g, proto.OpGetACL, proto.OpGetACL, proto.OpSync, proto.OpGetEphemerals, proto.OpGetAllChildrenNumber)
		return op, &proto.Path{Path: g.path()}
	case n < 65:
		return pick(g, proto.OpWhoAmI, proto.OpPing, proto.OpWhoAmI), &proto.Path{Path: g.path()}
	case n < 71:
		return proto.OpAddWatch, &proto.PathType{Path: g.path(), Type: pick[int32](g, 0, 0, 0, 1, 1, 1, 1, 2, -1)}
	case n < 78:
		return pick(g, proto.OpRemoveWatches, proto.OpCheckWatches), &proto.PathType{Path: g.path(), Type: pick[int32](g, 1, 2, 3, 4, 5, 1, 2, 3, 4, 5, 0, 6)}
	case n < 83:
		r := &proto.SetWatches{RelativeZxid: int64(g.IntN(300)) - 1, WithPersistent: g.one(2)}
		for _, l := range []*[]string{&r.Data, &r.Exist, &r.Child, &r.Persistent, &r.Recursive} {
			if g.one(60) {
				continue
			}
			*l = []string{}
			for range g.IntN(3) {
				*l = append(*l, g.path())
			}
		}
		if r.WithPersistent {
			return proto.OpSetWatches2, r
		}
		return proto.OpSetWatches, r
	case n < 97:
		return proto.OpMulti, g.multi(false)
	}
	return proto.OpMultiRead, g.multi(true)
}

// A multi is the request of multi and of multiRead.
type multi struct {
	ops   []proto.OpCode
	recs  []jute.Record
	open  bool // omit the end mark
	error int32
}

func (m *multi) Fields(c *jute.Coder) {
	for i, op := range m.ops {
		h := proto.MultiHeader{Type: op, Err: proto.Code(m.error)}
		h.Fields(c)
		m.recs[i].Fields(c)
	}
	if !m.open {
		end := proto.MultiEnd
		end.Fields(c)
	}
}

func (g *generator) multi(read bool) jute.Record {
	m := &multi{open: g.one(100), error: pick[int32](g, -1, -1, 0)}
	for range g.IntN(5) {
		op, r := g.sub(read != g.one(60))
		m.ops, m.recs = append(m.ops, op), append(m.recs, r)
	}
	return m
}

func (g *generator) sub(read bool) (proto.OpCode, jute.Record) {
	if read {
		return pick(g, proto.OpGetData, proto.OpGetChildren), &proto.PathWatch{Path: g.path(), Watch: g.one(2)}
	}
	switch n := g.IntN(100); {
	case n < 50:
		return g.create()
	case n < 70:
		return proto.OpDelete, &proto.PathVersion{Path: g.path(), Version: g.version()}
	case n < 85:
		return proto.OpSetData, g.setData()
	case n < 98:
		return proto.OpCheck, &proto.PathVersion{Path: g.path(), Version: g.version()}
	case n < 99:
		return proto.OpSetACL, &proto.SetACL{Path: g.path(), ACL: g.acl(), Version: -1}
	}
	return pick(g, proto.OpExists, proto.OpSync, proto.OpDeleteContainer, proto.OpError), &proto.PathWatch{Path: g.path()}
}
