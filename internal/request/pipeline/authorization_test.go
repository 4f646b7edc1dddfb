// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"bytes"
	"cmp"
	"fmt"
	"testing"
	"testing/synctest"

	"paddock/internal/test/testutil"
	"paddock/jute"
	"paddock/proto"
)

// A requirement is the permission that one request needs in the tree of newACLRig.
type requirement struct {
	perms  int32       // any one of these bits is enough
	znodes []string    // it is needed on each of these
	rec    jute.Record // nil selects the operation's entry in examples
}

func needs(perms int32, znodes ...string) requirement {
	return requirement{perms: perms, znodes: znodes}
}

func (r requirement) with(s step) requirement {
	r.rec = s.rec
	return r
}

var noPermission requirement

// requirements has a row for each row of operations. The values are those of Apache ZooKeeper
// (docs/protocol/auth.md#permissions) and of ClickHouse Keeper (docs/protocol/keeper.md#operations).
var requirements = map[proto.OpCode][]requirement{
	proto.OpExists:               {needs(proto.PermRead, "/a").with(get("/a", true))},
	proto.OpGetData:              {needs(proto.PermRead, "/a").with(get("/a", true))},
	proto.OpGetChildren:          {needs(proto.PermRead, "/a").with(get("/a", true))},
	proto.OpGetChildren2:         {needs(proto.PermRead, "/a").with(get("/a", true))},
	proto.OpGetAllChildrenNumber: {needs(proto.PermRead, "/a")},
	proto.OpGetACL:               {needs(proto.PermRead|proto.PermAdmin, "/a")},

	proto.OpCheck:           {needs(proto.PermRead, "/a")},
	proto.OpCreate:          {needs(proto.PermCreate, "/")},
	proto.OpCreate2:         {needs(proto.PermCreate, "/")},
	proto.OpCreateContainer: {needs(proto.PermCreate, "/")},
	proto.OpCreateTTL:       {needs(proto.PermCreate, "/")},
	proto.OpDelete:          {needs(proto.PermDelete, "/")},
	proto.OpSetData:         {needs(proto.PermWrite, "/a")},
	proto.OpSetACL:          {needs(proto.PermAdmin, "/a")},
	proto.OpReconfig:        {needs(proto.PermWrite, proto.ConfigPath)},

	// Only their steps need permissions. Every other row is also tested as a step, where that is allowed.
	proto.OpMulti:     {noPermission.with(all())},
	proto.OpMultiRead: {noPermission.with(all())},

	// The events are filtered instead: see TestWatchEventsNeedRead and TestMissedEventsNeedRead.
	proto.OpAddWatch:    {noPermission},
	proto.OpSetWatches:  {noPermission},
	proto.OpSetWatches2: {noPermission},

	proto.OpCheckWatches:    {noPermission},
	proto.OpRemoveWatches:   {noPermission},
	proto.OpGetEphemerals:   {noPermission},
	proto.OpSync:            {noPermission},
	proto.OpWhoAmI:          {noPermission},
	proto.OpPing:            {noPermission},
	proto.OpAuth:            {noPermission},
	proto.OpSASL:            {noPermission},
	proto.OpCloseSession:    {noPermission},
	proto.OpDeleteContainer: {noPermission}, // unlike Apache, paddock rejects it from every client

	proto.OpFilteredList: {
		needs(proto.PermRead, "/a"),
		needs(proto.PermRead, "/b").with(filtered("/b", proto.ListAll)),
		needs(proto.PermRead, "/b", "/b/child").with(filtered("/b", proto.ListPersistent)),
		needs(proto.PermRead, "/b", "/b/child").with(filtered("/b", proto.ListEphemeral)),
	},
	proto.OpListWithStats: {
		needs(proto.PermRead, "/a"),
		needs(proto.PermRead, "/b").with(list("/b", proto.ListAll, false, false)),
		needs(proto.PermRead, "/b", "/b/child").with(list("/b", proto.ListAll, true, false)),
		needs(proto.PermRead, "/b", "/b/child").with(list("/b", proto.ListAll, false, true)),
	},
	proto.OpListRecursive: {needs(proto.PermRead, "/a").with(below("/a", 1000))},
	proto.OpCheckStat:     {needs(proto.PermRead, "/a")},
	proto.OpCheckNotExists: {
		needs(proto.PermRead, "/a").with(absent("/a", 7)), // it exists with another version
		noPermission.with(absent("/missing", -1)),
	},
	proto.OpCreateIfNotExists: {
		needs(proto.PermCreate, "/"),
		needs(proto.PermCreate, "/").with(ensure("/a", 0)),
	},
	proto.OpTryRemove: {
		needs(proto.PermDelete, "/"),
		needs(proto.PermDelete, "/").with(tryRm("/missing", -1)),
	},
	proto.OpRemoveRecursive: {needs(proto.PermDelete, "/", "/b", "/b/child").with(rmr("/b", 2))},
}

// On every path through the pipeline, a client with only the required permission succeeds, and a client with
// every other permission is refused.
func TestAuthorizationMatrix(t *testing.T) {
	for op, row := range operations {
		t.Run(op.String(), func(t *testing.T) {
			if len(requirements[op]) == 0 {
				t.Fatal("the operation has no row in requirements")
			}
			for i, need := range requirements[op] {
				request := step{op, cmp.Or(need.rec, examples[op].rec)}
				for _, d := range deliveries(row, need) {
					t.Run(fmt.Sprint(i, " ", d.name), func(t *testing.T) { need.verify(t, d, request) })
				}
			}
		})
	}
}

func (r requirement) verify(t *testing.T, d delivery, request step) {
	if r.perms == 0 {
		d.expect(t, request, grantEverywhere(0), examples[request.op].code)
	}
	for _, path := range r.znodes {
		allOthers := grantEverywhere(proto.PermAll)
		allOthers[path] &^= r.perms
		d.expect(t, request, allOthers, proto.ErrNoAuth)
	}
	for perm := int32(1); perm <= r.perms; perm <<= 1 {
		if r.perms&perm == 0 {
			continue
		}
		only := grantEverywhere(0)
		for _, path := range r.znodes {
			only[path] = perm
		}
		d.expect(t, request, only, proto.OK)
	}
}

// A delivery selects one of the paths that a request can take through the pipeline.
type delivery struct {
	aclSetup
	name          string
	inside        proto.OpCode // multi or multiRead, or 0 for a request on its own
	before, after steps        // sent in the same burst
}

// deliveries derives the paths from the operation's row, so a newly allowed step is tested too.
func deliveries(row *operation, need requirement) []delivery {
	var forms []delivery
	if row.kind != kindUnknown {
		forms = append(forms, delivery{name: "alone"})
	}
	if row.readStep != nil {
		forms = append(forms, delivery{name: "in multiRead", inside: proto.OpMultiRead})
	} else if row.step != nil {
		forms = append(forms, delivery{name: "in multi", inside: proto.OpMulti})
	}
	if row.keeperRead != nil {
		keeper := aclSetup{keeperForm: true}
		forms = append(forms, delivery{name: "in Keeper's multiRead", inside: proto.OpMultiRead, aclSetup: keeper})
	}
	if need.perms == 0 {
		return forms
	}
	for _, d := range forms {
		switch {
		case row.kind != kindRead:
			d.name += ", eager check"
			d.eager = true
			forms = append(forms, d)
		case need.znodes[0] == "/a":
			d.name += ", large"
			d.large = true
			forms = append(forms, d)
		}
	}
	emptyWrite := steps{all()}
	for _, d := range forms {
		d.name += ", after a write"
		d.before = emptyWrite
		forms = append(forms, d)
		d.name += " and before another"
		d.after = emptyWrite
		forms = append(forms, d)
	}
	return forms
}

// expect sends the request to a new server. A refused request must return no data and have no effect.
func (d delivery) expect(t *testing.T, request step, granted grants, want proto.Code) {
	testutil.VirtualTime(t, func(t *testing.T) {
		r := newACLRig(t, d.aclSetup, granted)
		digest := r.digest
		code, record := d.result(t, d.send(r.user, request))
		if code != want {
			t.Fatalf("with the permissions %v: got %v, want %v", granted, code, want)
		}
		if code == proto.OK {
			return
		}
		if len(record) > 0 {
			t.Errorf("the refusal contains %.100q", record)
		}
		if r.digest != digest {
			t.Error("the refused request changed the tree")
		}
		if r.user.c.Watches().Len() > 0 {
			t.Error("the refused request set a watch")
		}
	})
}

func (d delivery) send(w *peer, request step) answer {
	if d.inside != 0 {
		request = step{d.inside, steps{request}}
	}
	var xid int32
	go func() { // Keeper's reads block the reader until earlier writes are committed
		for _, s := range d.before {
			w.send(s.op, s.rec)
		}
		xid = w.send(request.op, request.rec)
		for _, s := range d.after {
			w.send(s.op, s.rec)
		}
		w.end()
	}()
	synctest.Wait()
	w.commitAll()
	synctest.Wait()
	if request.op == proto.OpPing {
		xid = proto.XidPing
	}
	response, ok := w.read()[xid]
	if !ok {
		w.Fatalf("%v got no response", request.op)
	}
	return response
}

// result returns the code and the record of the request itself, without the framing of a multi or multiRead.
func (d delivery) result(t *testing.T, response answer) (proto.Code, []byte) {
	if d.inside == 0 {
		return response.code, response.body
	}
	var header proto.MultiHeader
	decoder := jute.Decoder(response.body)
	header.Fields(&decoder)
	if header.Type == proto.OpError {
		new(proto.Number).Fields(&decoder)
	}
	if response.code != proto.OK || decoder.Err() != nil {
		t.Fatalf("%v failed as a whole: %v, %v", d.inside, response.code, decoder.Err())
	}
	return header.Err, bytes.TrimSuffix(response.body[decoder.Pos():], jute.Marshal(&proto.MultiEnd))
}
