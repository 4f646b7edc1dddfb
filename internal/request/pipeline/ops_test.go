// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"cmp"
	"encoding/json"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/observe/audit"
	"paddock/internal/observe/logging"
	"paddock/internal/observe/usage"
	"paddock/internal/test/testutil"
	"paddock/jute"
	"paddock/proto"
)

// No number but its own leads to an operation, though 501 has the low byte of closeSession.
func TestLookup(t *testing.T) {
	ops := []proto.OpCode{math.MinInt32, math.MaxInt32, math.MaxInt32 + lowestCode + 1}
	for op := proto.OpCode(-1000); op < 1000; op++ {
		ops = append(ops, op)
	}
	for _, op := range ops {
		row := cmp.Or(operations[op], unknown)
		if got := lookupKeeper(op); got != row {
			t.Errorf("%d leads to %+v", op, got)
		}
		if got := lookup(op); row.feature == 0 && got != row || row.feature != 0 && got != unknown {
			t.Errorf("without Keeper's operations, %d leads to %+v", op, got)
		}
	}
}

// An example is a request for a tree that has the znodes /a and /b, and what it leaves behind.
type example struct {
	rec     jute.Record
	code    proto.Code
	paths   string   // in top
	audited []string // the operation and znode of each line

	keeperForm bool // its connection begins with a discovery
}

var noFields = &proto.SetWatches{} // for the operations that ignore their record

var examples = map[proto.OpCode]example{
	proto.OpExists:               {rec: get("/a", false).rec, paths: "/a"},
	proto.OpGetData:              {rec: get("/a", false).rec, paths: "/a"},
	proto.OpGetChildren:          {rec: get("/a", false).rec, paths: "/a"},
	proto.OpGetChildren2:         {rec: get("/a", false).rec, paths: "/a"},
	proto.OpGetACL:               {rec: &proto.Path{Path: "/a"}, paths: "/a"},
	proto.OpGetEphemerals:        {rec: &proto.Path{Path: "/a"}, paths: "/a"},
	proto.OpGetAllChildrenNumber: {rec: &proto.Path{Path: "/a"}, paths: "/a"},
	proto.OpSync:                 {rec: &proto.Path{Path: "/a"}, paths: "/a"},
	proto.OpMultiRead:            {rec: steps{get("/a", false), get("/b", false)}, paths: "/a /b"},
	proto.OpAddWatch:             {rec: &proto.PathType{Path: "/a"}, paths: "/a"},
	proto.OpCheckWatches:         {rec: &proto.PathType{Path: "/a", Type: proto.WatcherData}, code: proto.ErrNoWatcher, paths: "/a"},
	proto.OpRemoveWatches:        {rec: &proto.PathType{Path: "/a", Type: proto.WatcherData}, code: proto.ErrNoWatcher, paths: "/a"},
	proto.OpSetWatches:           {rec: &proto.SetWatches{Data: []string{}, Exist: []string{}, Child: []string{}}},
	proto.OpSetWatches2: {rec: &proto.SetWatches{Data: []string{}, Exist: []string{}, Child: []string{},
		WithPersistent: true, Persistent: []string{}, Recursive: []string{}}},
	proto.OpWhoAmI: {rec: noFields},
	proto.OpPing:   {rec: noFields},
	proto.OpAuth:   {rec: &proto.Auth{Scheme: "digest", Auth: []byte("user:password")}},
	proto.OpSASL:   {rec: &proto.SASLToken{Token: []byte{}}},

	proto.OpCreate:          {rec: mk("/c", proto.FlagSequential).rec, paths: "/c", audited: []string{"create /c0000000002"}},
	proto.OpCreate2:         {rec: mk("/c", 0).rec, paths: "/c", audited: []string{"create /c"}},
	proto.OpCreateContainer: {rec: mk("/c", proto.FlagContainer).rec, paths: "/c", audited: []string{"create /c"}},
	proto.OpCreateTTL: {rec: &proto.CreateTTL{Path: "/c", ACL: everyone, Flags: proto.FlagTTL, TTL: 1 << 30},
		paths: "/c", audited: []string{"create /c"}},
	proto.OpDelete:          {rec: rm("/a", -1).rec, paths: "/a", audited: []string{"delete /a"}},
	proto.OpSetData:         {rec: set("/a", "x", -1).rec, paths: "/a", audited: []string{"setData /a"}},
	proto.OpSetACL:          {rec: allow("/a", proto.PermRead, -1).rec, paths: "/a", audited: []string{"setAcl /a"}},
	proto.OpDeleteContainer: {rec: &proto.Path{Path: "/a"}, code: proto.ErrUnimplemented, paths: "/a", audited: []string{"delete "}},
	proto.OpMulti: {rec: steps{check("/a", -1), set("/a", "x", -1), rm("/b", -1)},
		paths: "/a /b", audited: []string{"setData /a", "delete /b"}},
	proto.OpReconfig:     {rec: &proto.Reconfig{}, code: proto.ErrReconfigDisabled, audited: []string{"reconfig "}},
	proto.OpCloseSession: {rec: noFields},
	proto.OpCheck:        {rec: check("/a", -1).rec, code: proto.ErrUnimplemented, paths: "/a"},

	proto.OpFilteredList:      {rec: &proto.FilteredList{Path: "/a"}, paths: "/a"},
	proto.OpListWithStats:     {rec: &proto.ListWithStats{Path: "/a"}, paths: "/a"},
	proto.OpListRecursive:     {rec: &proto.PathLimit{Path: "/a"}, paths: "/a"},
	proto.OpCheckNotExists:    {rec: absent("/c", -1).rec, paths: "/c"},
	proto.OpCheckStat:         {rec: checkStat("/a", -1, anyStat).rec, paths: "/a"},
	proto.OpCreateIfNotExists: {rec: ensure("/c", 0).rec, paths: "/c", audited: []string{"create /c"}},
	proto.OpTryRemove:         {rec: tryRm("/a", -1).rec, paths: "/a", audited: []string{"delete /a"}},
	proto.OpRemoveRecursive:   {rec: rmr("/a", 1).rec, paths: "/a", audited: []string{"delete /a"}},
}

// Each row is complete, and its example is decoded, audited, counted and named: alone, and as a
// step if the row allows that.
func TestRows(t *testing.T) {
	checkFields(t, proto.OpCreateSession, createSession)
	for op, row := range operations {
		t.Run(op.String(), func(t *testing.T) {
			e, ok := examples[op]
			if checkFields(t, op, row); !ok {
				t.Fatal("it has no example")
			}
			if audits := row.audit != "" && row.audit != unaudited; audits != (len(e.audited) > 0) {
				t.Errorf("its name in the audit log is %q, and its example leaves %q", row.audit, e.audited)
			}
			e.play(t, op)
			if row.keeperRead != nil {
				example{rec: steps{{op, e.rec}}, paths: e.paths, keeperForm: true}.play(t, proto.OpMultiRead)
			}
			switch inList := (example{rec: steps{{op, e.rec}}, paths: e.paths, audited: e.audited}); {
			case row.readStep != nil:
				inList.play(t, proto.OpMultiRead)
			case row.step != nil:
				inList.play(t, proto.OpMulti)
			default:
				example{rec: inList.rec, code: proto.ErrMarshalling}.play(t, proto.OpMultiRead)
				example{rec: inList.rec, code: proto.ErrMarshalling, audited: []string{"multiOperation "}}.play(t, proto.OpMulti)
			}
		})
	}
}

func checkFields(t *testing.T, op proto.OpCode, row *operation) {
	reads := row.kind == kindRead || row.kind == kindPing || row.kind == kindSync
	writes := row.kind == kindWrite || row.step != nil && !reads
	for field, ok := range map[string]bool{
		"name in package proto": !strings.HasPrefix(op.String(), "op("),
		"short":                 row.short != "",
		"paths":                 row.paths != 0,
		"query":                 row.query != nil == (reads && !row.isKeeperRead()),
		"decode":                row.decode != nil == (row.kind == kindWrite && op != proto.OpCloseSession),
		"prepare":               row.prepare != nil == writes,
		"reply":                 row.apply != nil == writes,
		"audit":                 row.audit != "" == writes,
		"member":                row.keeperRead == nil || reads,
		"feature":               row.feature != 0 == (op >= proto.OpFilteredList),
		"part":                  row.readStep != nil == (row.step != nil && reads),
	} {
		if !ok {
			t.Errorf("%v: its %s is missing, or does not suit its kind", op, field)
		}
	}
}

func (e example) play(t *testing.T, op proto.OpCode) {
	testutil.VirtualTime(t, func(t *testing.T) {
		var log strings.Builder
		w := newRig(t, func(o *Options) { o.Audit, o.Keeper = audit.New(&log, logging.JSON), true }).connect()
		if e.keeperForm {
			w.discover()
		}
		w.ask(proto.OpMulti, steps{mk("/a", 0), mk("/b", 0)})
		clear(w.replies)
		log.Reset()
		w.p.Usage()
		w.send(op, e.rec)
		w.end()
		w.commitAll()
		time.Sleep(time.Millisecond) // virtual; a rate needs a span

		if got := slices.Collect(maps.Values(w.read())); len(got) != 1 || got[0].code != e.code {
			t.Errorf("%v is answered with %v, want %v", op, got, e.code)
		}
		var audited []string
		for line := range strings.Lines(log.String()) {
			var event struct{ Operation, Znode string }
			if err := json.Unmarshal([]byte(line), &event); err != nil {
				t.Fatal(err)
			}
			audited = append(audited, event.Operation+" "+event.Znode)
		}
		if !slices.Equal(audited, e.audited) {
			t.Errorf("%v is audited as %q, want %q", op, audited, e.audited)
		}
		report := w.p.Usage()
		if name, paths := rowNames(report.Operations), rowNames(report.Paths); name != op.String() || paths != e.paths {
			t.Errorf("%v is counted as %q with the paths %q, want %q", op, name, paths, e.paths)
		}
		if got := ShortName(w.c.Stats().LastOp); got != operations[op].short {
			t.Errorf("%v is named %s", op, got)
		}
	})
}

func rowNames(rows []usage.Row) string {
	var names []string
	for _, r := range rows {
		names = append(names, r.Name)
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}
