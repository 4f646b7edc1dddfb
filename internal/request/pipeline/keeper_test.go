// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"bytes"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"

	"paddock/jute"
	"paddock/proto"
)

func keeperRig(t testing.TB) *rig { return newRig(t, func(o *Options) { o.Keeper = true }) }

// discover does what ClickHouse does first on a connection.
func (w *peer) discover() answer { return w.ask(proto.OpGetData, get(proto.FeaturesPath, false).rec) }

func absent(path string, version int32) step {
	return step{proto.OpCheckNotExists, check(path, version).rec}
}
func tryRm(path string, version int32) step { return step{proto.OpTryRemove, rm(path, version).rec} }
func ensure(path string, flags int32) step {
	return step{proto.OpCreateIfNotExists, mk(path, flags).rec}
}

func rmr(path string, limit uint32) step {
	return step{proto.OpRemoveRecursive, &proto.PathLimit{Path: path, Limit: limit}}
}

func checkStat(path string, version int32, st proto.Stat) step {
	return step{proto.OpCheckStat, &proto.CheckStat{Path: path, Version: version, Stat: st}}
}

var anyStat = proto.Stat{Czxid: -1, Mzxid: -1, Ctime: -1, Mtime: -1, Version: -1, Cversion: -1, Aversion: -1,
	EphemeralOwner: -1, DataLength: -1, NumChildren: -1, Pzxid: -1}

// outcome returns the code of a write, or that of the step of a multi that has failed.
func (a answer) outcome(op proto.OpCode) proto.Code {
	for d := jute.Decoder(a.body); op == proto.OpMulti && a.code == proto.OK; {
		var h proto.MultiHeader
		if h.Fields(&d); h.Type != proto.OpError || h.Done {
			break
		}
		new(proto.Number).Fields(&d)
		a.code = h.Err
	}
	return a.code
}

func TestKeeperWrites(t *testing.T) {
	type ask struct {
		step
		want proto.Code
	}
	const ok, many = proto.OK, math.MaxUint32
	const noAuth, noNode, exists, bad, notEmpty = proto.ErrNoAuth, proto.ErrNoNode, proto.ErrNodeExists, proto.ErrBadArguments, proto.ErrNotEmpty
	without := func(path string, perm int32) ask { return ask{allow(path, proto.PermAll&^perm, -1), ok} }
	family := ask{all(mk("/a", 0), mk("/a/b", 0), mk("/a/b/c", 0), mk("/a/e", proto.FlagEphemeral), mk("/ab", 0)), ok}
	whole := "/a /a/b /a/b/c /a/e /ab"
	for _, tc := range []struct {
		name string
		asks []ask
		left string
	}{
		{"checkNotExists", []ask{{absent("/a", -1), ok}, {absent("/no/ne", 3), ok}, {mk("/a", 0), ok}, {absent("/a", -1), exists}, {absent("/a", 0), exists},
			{absent("/a", 1), ok}, without("/a", proto.PermRead), {absent("/a", 1), noAuth}, {absent("a", -1), bad}}, "/a"},
		{"checkStat", []ask{{checkStat("/a", -1, anyStat), noNode}, {mk("/a", 0), ok}, {checkStat("/a", 0, anyStat), ok},
			{checkStat("/a", 1, anyStat), proto.ErrBadVersion}, without("/a", proto.PermRead), {checkStat("/a", 1, anyStat), noAuth}}, "/a"},
		{"createIfNotExists", []ask{{ensure("/a/b", 0), noNode}, {ensure("/a", 0), ok}, {ensure("/a", 0), ok}}, "/a"},
		{"createIfNotExists of other kinds", []ask{{ensure("/e", proto.FlagEphemeral), ok}, {ensure("/e/k", 0), proto.ErrNoChildrenForEphemeral},
			{ensure("/e", proto.FlagSequential), bad}, {ensure("/c", proto.FlagContainer), bad}, {ensure("/a/", 0), bad}, {ensure("/", 0), ok}}, "/e"},
		{"createIfNotExists needs CREATE also for nothing", []ask{family, without("/a", proto.PermCreate), {ensure("/a/b", 0), noAuth}}, whole},
		{"tryRemove", []ask{family, {tryRm("/none", -1), ok}, {tryRm("/no/ne", -1), ok}, {tryRm("/a", -1), ok}, {tryRm("/a/e", 1), ok}, {tryRm("/ab", 0), ok},
			without("/a/b", proto.PermDelete), {tryRm("/a/b/c", -1), noAuth}, {tryRm("/a/b/none", -1), noAuth}, {tryRm("/", -1), bad}}, "/a /a/b /a/b/c /a/e"},
		{"removeRecursive", []ask{family, {rmr("/none", 0), ok}, {rmr("/no/ne", 1), ok}, {rmr("/a", 4), ok}, {mk("/a/b", 0), noNode}, {rmr("/a", 4), ok}}, "/ab"},
		{"removeRecursive over its limit", []ask{family, {rmr("/a", 3), notEmpty}, {rmr("/a", 1), notEmpty}, {rmr("/ab", 0), notEmpty}, {set("/a/b/c", "", 0), ok}}, whole},
		{"removeRecursive of what must stay", []ask{{rmr("/", many), bad}, {rmr("/zookeeper", many), bad}, {rmr("/zookeeper/quota", many), bad}, {rmr("", many), bad}, {rmr("/a/", many), bad}}, ""},
		{"removeRecursive needs DELETE on the parent", []ask{family, without("/a", proto.PermDelete), {rmr("/a/b", many), noAuth}, {rmr("/a/none", many), noAuth}}, whole},
		{"and on each leaf", []ask{family, without("/a/b/c", proto.PermDelete), {rmr("/a", many), noAuth}, {rmr("/a/b/c", many), noAuth}}, whole},
		{"removeRecursive of what comes and goes", []ask{family, {rm("/a/b/c", -1), ok}, {mk("/a/b/c", 0), ok}, {mk("/a/b/c/d", 0), ok}, {rm("/a/e", -1), ok}, {set("/a/b", "x", 0), ok},
			{rmr("/a", 3), notEmpty}, {rmr("/a", 4), ok}, {mk("/a", 0), ok}, {mk("/a/x", 0), ok}, {rmr("/a", 2), ok}}, "/ab"},
		{"each step sees those before it", []ask{family, {all(absent("/n", -1), ensure("/n", 0), ensure("/n", 0), mk("/a/b/new", 0), rmr("/a", 5), absent("/a", -1),
			ensure("/a", 0), mk("/a/k", 0), rmr("/a/k", 1), rmr("/a/k", 1), tryRm("/ab", 0), checkStat("/a", 0, anyStat)), ok}}, "/a /n"},
		{"a multi that fails removes nothing", []ask{family, {all(rmr("/a", many), ensure("/n", 0), absent("/ab", -1), tryRm("/ab", -1)), exists},
			{all(rm("/a/e", -1), rmr("/a/b", 1)), notEmpty}, {rmr("/a", 3), notEmpty}, {mk("/a/b/c/d", 0), ok}, {rmr("/a/b", 3), ok}}, "/a /a/e /ab"},
	} {
		for applied := 0; applied <= len(tc.asks); applied++ { // the others are in flight together
			t.Run(fmt.Sprintf("%s, %d applied", tc.name, applied), func(t *testing.T) {
				r := keeperRig(t)
				w := r.connect()
				for i, a := range tc.asks {
					w.send(a.op, a.rec)
					if i < applied || i%2 == 0 {
						w.end()
					}
					if i < applied {
						r.commitAll()
					}
				}
				w.end()
				r.commitAll()
				for i, a := range tc.asks {
					if got, ok := w.read()[int32(i+1)]; !ok || got.outcome(a.op) != a.want {
						t.Errorf("request %d, %v: %v, want %v", i+1, a.op, got.outcome(a.op), a.want)
					}
				}
				if got := strings.Join(r.paths(), " "); got != tc.left {
					t.Errorf("left is %q, want %q", got, tc.left)
				}
				r.nothingInFlight()
			})
		}
	}
}

// The log has Apache's types only, and the reply has one result for each step.
func TestKeeperWritesAsLogged(t *testing.T) {
	result := func(op proto.OpCode, rec ...jute.Record) []byte {
		b := jute.Marshal(&proto.MultiHeader{Type: op})
		for _, r := range rec {
			b = jute.Append(b, r)
		}
		return b
	}
	failed := func(code proto.Code) []byte {
		return jute.Append(jute.Marshal(&proto.MultiHeader{Type: proto.OpError, Err: code}), &proto.Number{N: int32(code)})
	}
	end := jute.Marshal(&proto.MultiEnd)
	for _, tc := range []struct {
		ask    step
		logged string
		reply  []byte
	}{
		{absent("/n", -1), "check", nil},
		{checkStat("/a", 0, anyStat), "check", nil},
		{ensure("/n", 0), "create", jute.Marshal(&proto.Path{Path: "/n"})},
		{ensure("/a", 0), "check", jute.Marshal(&proto.Path{Path: "/a"})},
		{tryRm("/a", -1), "check", nil},
		{tryRm("/a/b", -1), "delete", nil},
		{rmr("/a", 2), "delete delete", nil},
		{rmr("/n", 2), "check", nil},
		{all(rmr("/a", 2), rmr("/a", 2), ensure("/a", 0), mk("/a/b", 0), ensure("/a", 0), rm("/a/b", 0), tryRm("/a", 0)), "delete delete check create create check delete delete",
			slices.Concat(result(proto.OpRemoveRecursive), result(proto.OpRemoveRecursive), result(proto.OpCreateIfNotExists, &proto.Path{Path: "/a"}),
				result(proto.OpCreate, &proto.Path{Path: "/a/b"}), result(proto.OpCreateIfNotExists, &proto.Path{Path: "/a"}), result(proto.OpDelete), result(proto.OpTryRemove), end)},
		{all(rmr("/a", 2), checkStat("/a", -1, anyStat), tryRm("/a", 0)), "check error error",
			slices.Concat(failed(proto.OK), failed(proto.ErrNoNode), failed(proto.ErrRuntimeInconsistency), end)},
	} {
		r := keeperRig(t)
		w := r.connect()
		w.ask(proto.OpMulti, steps{mk("/a", 0), mk("/a/b", 0)})
		xid := w.send(tc.ask.op, tc.ask.rec)
		request := w.reader.writes[0]
		if w.end(); !canBecome(request, r.flight[0].Txn) || canBecome(request, &r.txns[len(r.txns)-1]) {
			t.Errorf("%v: a learner would not tell its transaction from another", tc.ask.op)
		}
		r.commitAll()
		var logged []string
		for _, op := range r.txns[len(r.txns)-1].Body.(*proto.MultiTxn).Ops {
			logged = append(logged, op.Type.String())
		}
		if got := w.read()[xid]; strings.Join(logged, " ") != tc.logged || got.code != proto.OK || !bytes.Equal(got.body, tc.reply) {
			t.Errorf("%v is logged as %s and answered with %v %x, want %s and %x", tc.ask.op, logged, got.code, got.body, tc.logged, tc.reply)
		}
	}
}

// checkStat compares each field, with what the writes in flight leave.
func TestCheckStatFields(t *testing.T) {
	r := keeperRig(t)
	w := r.connect()
	for _, path := range []string{"/a", "/e"} {
		w.ask(proto.OpMulti, steps{ensure("/a", 0), ensure("/e", proto.FlagEphemeral), mk("/a/s", proto.FlagSequential), mk("/a/x", 0), rm("/a/x", 0), set(path, "new", -1)})
		var st proto.Stat
		jute.Unmarshal(w.ask(proto.OpSetACL, allow(path, proto.PermAll, -1).rec).body, &st)
		if got := w.ask(proto.OpCheckStat, checkStat(path, st.Version, st).rec); got.code != proto.OK {
			t.Errorf("%s with its own %+v: %v", path, st, got.code)
		}
		for i := range reflect.TypeOf(st).NumField() {
			other := st
			field := reflect.ValueOf(&other).Elem().Field(i)
			field.SetInt(field.Int() + 1)
			if got := w.ask(proto.OpCheckStat, checkStat(path, -1, other).rec); got.code != proto.ErrBadVersion {
				t.Errorf("%s with another %s: %v", path, reflect.TypeOf(st).Field(i).Name, got.code)
			}
		}
		w.send(proto.OpSetACL, allow(path, proto.PermAll, -1).rec)
		if st.Aversion++; w.ask(proto.OpCheckStat, checkStat(path, -1, st).rec).code != proto.OK {
			t.Errorf("%s: a write in flight is not seen", path)
		}
	}
}

// No removeRecursive becomes larger than a request may be, alone or with others.
func TestRemoveRecursiveTooLarge(t *testing.T) {
	r := newRig(t, func(o *Options) { o.Keeper, o.MaxRequest, o.MaxRecord = true, smallRecord-50, smallRecord })
	w := r.connect()
	fill := func(dir string, n int) {
		w.ask(proto.OpCreate, mk(dir, 0).rec)
		for i := range n {
			w.ask(proto.OpCreate, mk(fmt.Sprintf("%s/child-%02d", dir, i), 0).rec)
		}
	}
	fill("/a", 6)
	fill("/b", 6)
	fill("/large", 10)
	for path := "/deep"; len(path) < 500; path += "/" + strings.Repeat("d", 100) {
		fill(path, 0)
	}
	before := len(r.paths())
	for _, s := range []step{rmr("/large", 1000), rmr("/deep", 1000), all(rmr("/a", 1000), rmr("/b", 1000)), all(rmr("/a", 1000), set("/b", strings.Repeat("x", 400), -1)),
		all(rmr("/a", 1000), check("/", -1), check("/", -1), check("/", -1))} {
		if got := w.ask(s.op, s.rec).outcome(s.op); got != proto.ErrNotEmpty || len(r.paths()) != before {
			t.Errorf("%v: %v, and %d of %d znodes are left", s.rec, got, len(r.paths()), before)
		}
	}
	if got := w.ask(proto.OpRemoveRecursive, rmr("/a", 1000).rec); got.code != proto.OK || len(r.paths()) != before-7 {
		t.Errorf("one that fits: %v", got.code)
	}
	if got := w.ask(proto.OpMulti, slices.Repeat(steps{rmr("/b/child-00", 1)}, 20)).outcome(proto.OpMulti); got != proto.OK {
		t.Errorf("a znode without children, where no room is left: %v", got)
	}
	r.small()
	r.nothingInFlight()
}

// A multi may have as many steps with one of Keeper's writes as without.
func TestKeeperLongMulti(t *testing.T) {
	w := keeperRig(t).connect()
	list := append(slices.Repeat(steps{check("/", -1)}, 50_000), ensure("/keeper", 0))
	if got := w.ask(proto.OpMulti, list).outcome(proto.OpMulti); got != proto.OK || !slices.Equal(w.paths(), []string{"/keeper"}) {
		t.Errorf("%v, and the tree has %s", got, w.paths())
	}
}

// A removeRecursive gives up at the first child that has no room, and copies no further names.
func TestRemoveRecursiveLongNames(t *testing.T) {
	r := keeperRig(t)
	w := r.connect()
	w.ask(proto.OpCreate, mk("/a", 0).rec)
	for i := range 100 {
		w.ask(proto.OpCreate, mk(fmt.Sprint("/a/", i, strings.Repeat("n", 200_000)), 0).rec)
	}
	if n := testing.AllocsPerRun(1, func() {
		if got := w.ask(proto.OpRemoveRecursive, rmr("/a", 1000).rec); got.code != proto.ErrNotEmpty {
			t.Error(got.code)
		}
	}); n >= 100 {
		t.Errorf("%v allocations, which is one for each child", n)
	}
}

// A short request for much work is proposed at once, and counts as large while it is in flight.
func TestRemoveRecursiveWeighs(t *testing.T) {
	r := keeperRig(t)
	w := r.connect()
	for _, s := range []step{rmr("/a", math.MaxUint32), all(rmr("/a", 5000), rmr("/a", 5000))} {
		if w.send(s.op, s.rec); w.reader.HasBatchedWrites() || w.c.queue.writeBytes.Load() < 1<<20 {
			t.Errorf("%v counts as %d bytes", s.op, w.c.queue.writeBytes.Load())
		}
		if r.commitAll(); w.c.queue.writeBytes.Load() != 0 {
			t.Errorf("%d bytes are left", w.c.queue.writeBytes.Load())
		}
	}
}

func TestDiscovery(t *testing.T) {
	r := newRig(t, func(o *Options) { o.Keeper, o.MaxRequest, o.MaxBatch = true, 1000, 12345 })
	w := r.connect()
	for path, want := range map[string]string{proto.FeaturesPath: "\xfe\x72", proto.APIVersionPath: "2", proto.MaxRequestSizePath: "12345"} {
		if got := w.ask(proto.OpGetData, get(path, false).rec).data(t); got != want {
			t.Errorf("%s has %q, want %q", path, got, want)
		}
	}
	if got := w.ask(proto.OpExists, get(proto.FeaturesPath, false).rec); got.code != proto.ErrNoNode || len(r.paths()) > 0 {
		t.Errorf("the tree has %q, and exists gives %v", r.paths(), got.code)
	}
}

// Without the key, and while the offer is not made, a client finds Apache's server.
func TestKeeperNotOffered(t *testing.T) {
	for _, key := range []bool{false, true} {
		r := newRig(t, func(o *Options) { o.Keeper = key })
		r.p.OfferKeeper(!key)
		for op, row := range operations {
			if row.feature == 0 {
				continue
			}
			w, rec := r.connect(), examples[op].rec
			if got := w.discover(); got.code != proto.ErrNoNode {
				t.Errorf("key %t: discovery gives %v", key, got.code)
			}
			for _, list := range []proto.OpCode{proto.OpMulti, proto.OpMultiRead} {
				if got := w.ask(list, steps{{op, rec}}); got.code != proto.ErrMarshalling || w.hung {
					t.Errorf("key %t: %v in a %v gives %v", key, op, list, got.code)
				}
			}
			if got := w.ask(op, rec); got.code != proto.ErrUnimplemented || got.zxid != -1 || !w.hung {
				t.Errorf("key %t: %v gives %v at %v", key, op, got.code, got.zxid)
			}
		}
	}
}

// The end of the offer disconnects exactly those that rely on it.
func TestKeeperOfferEnds(t *testing.T) {
	r := keeperRig(t)
	asks := []step{get(proto.FeaturesPath, false), tryRm("/a", -1), all(tryRm("/a", -1)), list("/", 0, false, false), all(check("/", -1)), get("/", false)}
	var peers []*peer
	for _, s := range asks {
		peers = append(peers, r.connect())
		peers[len(peers)-1].ask(s.op, s.rec)
	}
	r.p.OfferKeeper(false)
	for i, w := range peers {
		if w.hung != (i < 4) {
			t.Errorf("after %v: disconnected is %t", asks[i].op, w.hung)
		}
	}
}
