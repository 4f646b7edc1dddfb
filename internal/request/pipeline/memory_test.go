// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"paddock/internal/data/datalimit"
	"paddock/jute"
	"paddock/proto"
)

const smallLimit = 1 << 20

func (r *rig) limitData(limit, memory int64) {
	r.p.memory.SetPolicy(datalimit.New(datalimit.Settings{Limit: limit, Memory: memory}))
}

// refuses checks the kinds that the server reports as refused.
func (r *rig) refuses(kinds ...string) {
	r.Helper()
	if got := r.p.MemoryStatus().Refusing; !slices.Equal(got, kinds) {
		r.Errorf("the server reports that it refuses %q, want %q", got, kinds)
	}
}

// does returns the code of a request, or that of the step at which a multi has failed.
func (w *peer) does(s step) proto.Code {
	w.Helper()
	code := w.ask(s.op, s.rec).code
	if s.op != proto.OpMulti {
		return code
	}
	for _, op := range w.txns[len(w.txns)-1].Body.(*proto.MultiTxn).Ops {
		if e, ok := op.Body.(*proto.ErrorTxn); ok {
			return e.Err
		}
	}
	return code
}

// leak sends the requests of next until one is refused, and returns their number.
func (w *peer) leak(next func(n int) step) int {
	w.Helper()
	for n := range 100_000 {
		switch code := w.does(next(n)); code {
		case proto.ErrQuotaExceeded:
			return n
		case proto.OK, proto.ErrNoNode:
		default:
			w.Fatalf("request %d: %v", n, code)
		}
	}
	w.Fatal("nothing is refused")
	return 0
}

func ownACL(n, bytes int) []proto.ACL {
	return append([]proto.ACL{{Perms: proto.PermAll, Scheme: "digest", ID: fmt.Sprintf("u:%0*d", bytes, n)}}, everyone...)
}

func watchMissing(path string) step {
	return step{proto.OpExists, &proto.PathWatch{Path: path, Watch: true}}
}

// TestOnlyTheLeakIsRefused: each kind of leak is refused while a larger application has room.
func TestOnlyTheLeakIsRefused(t *testing.T) {
	job := func(n int) string { return fmt.Sprintf("/jobs/%d", n) }
	for name, next := range map[string]func(int) step{
		"znodes":       func(n int) step { return piece(job(n), 0) },
		"values":       func(n int) step { return piece(job(n), 2000) },
		"large values": func(n int) step { return piece(job(n), 70_000) },
		"long names":   func(n int) step { return piece(job(n)+strings.Repeat("x", 5000), 0) },
		"multis":       func(n int) step { return all(piece(job(2*n), 2000), piece(job(2*n+1), 2000)) },
		"growing values": func(n int) step {
			if n < 100 {
				return piece(job(n), 0)
			}
			return set(job(n%100), strings.Repeat("x", 10*n), -1)
		},
		"ACLs of creates": func(n int) step { return step{proto.OpCreate, &proto.Create{Path: job(n), ACL: ownACL(n, 2000)}} },
		"setACL": func(n int) step {
			if n < 500 {
				return piece(job(n), 0)
			}
			return step{proto.OpSetACL, &proto.SetACL{Path: job(n % 500), ACL: ownACL(n, 2000), Version: -1}}
		},
		"ephemeral znodes": func(n int) step { return mk(job(n), proto.FlagEphemeral) },
		"ACLs of ephemeral znodes": func(n int) step {
			return step{proto.OpCreate, &proto.Create{Path: job(n), ACL: ownACL(n, 2000), Flags: proto.FlagEphemeral}}
		},
		"sequential znodes in multis": func(int) step { return all(mk("/jobs/j-", proto.FlagSequential)) },
		"top znodes":                  func(n int) step { return piece(fmt.Sprintf("/job%d", n), 2000) },
		"small trees": func(n int) step {
			return all(piece(fmt.Sprintf("/job%d", n), 0), piece(fmt.Sprintf("/job%d/a", n), 200))
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, nil)
			r.limitData(smallLimit, 0)
			w := r.connect()
			w.does(all(mk("/jobs", 0), mk("/other", 0), piece("/other/data", 550_000)))
			w.leak(next)
			r.refuses("znodes")
			if percent := r.p.memory.Use().Total() * 100 / smallLimit; percent < 85 || percent >= 95 {
				t.Errorf("the leak ends at %d %%", percent)
			}
			for _, s := range []step{mk("/other/lock-", proto.FlagEphemeralSequential), piece("/other/more", 10_000)} {
				if code := w.does(s); code != proto.OK {
					t.Errorf("the other application: %v", code)
				}
			}
			if r.p.memory.Refusals()["growing_znode"] != 1 {
				t.Errorf("the refusals are %v", r.p.memory.Refusals())
			}
			if first := r.p.memory.TopZnodes(3)[0]; first.Path == "/other" || first.Grown == 0 {
				t.Errorf("the report blames %+v", first)
			}
			r.nothingInFlight()
		})
	}
}

// TestAtTheDataLimit: only what adds memory is refused.
func TestAtTheDataLimit(t *testing.T) {
	const no = proto.ErrQuotaExceeded
	setACL := func(path string, list []proto.ACL) step {
		return step{proto.OpSetACL, &proto.SetACL{Path: path, ACL: list, Version: -1}}
	}
	for _, tc := range []struct {
		name string
		ask  step
		want proto.Code
	}{
		{"a znode of the largest", piece("/a/new", 0), no},
		{"a znode of another", piece("/b/new", 0), no},
		{"a lock", mk("/a/lock-", proto.FlagEphemeralSequential), proto.OK},
		{"a lock in a multi", all(mk("/a/lock-", proto.FlagEphemeralSequential)), proto.OK},
		{"a lock's container", all(mk("/a/locks", proto.FlagContainer)), proto.OK},
		{"a znode beside a lock", all(mk("/a/lock", proto.FlagEphemeral), piece("/a/new", 0)), no},
		{"more data", set("/b/x", strings.Repeat("x", 2000), -1), no},
		{"as much data", set("/a/x", strings.Repeat("x", 100_000), -1), proto.OK},
		{"a new ACL", setACL("/a/x", ownACL(2, 10)), no},
		{"a known ACL", setACL("/a/x", ownACL(1, 10)), proto.OK},
		{"an ACL in the place of another", setACL("/b/own", ownACL(2, 10)), proto.OK},
		{"a delete", rm("/a/x", -1), proto.OK},
		{"a multi that first adds", all(piece("/a/new", 100_000), rm("/a/x", -1)), proto.OK},
		{"a multi that adds in sum", all(piece("/b/new", 2000), rm("/b/x", -1)), no},
		{"a multi with another error", all(piece("/b/new", 2000), rm("/none", -1)), proto.ErrNoNode},
		{"a read", get("/a/x", false), proto.OK},
		{"a watch", get("/a/x", true), proto.OK},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := newRig(t, nil)
			w := r.connect()
			w.does(all(mk("/a", 0), piece("/a/x", 100_000), mk("/b", 0), piece("/b/x", 1000), mk("/b/own", 0)))
			w.does(setACL("/b/own", ownACL(1, 10)))
			r.limitData(70_000, 0)
			r.refuses()
			if code := r.connect().does(tc.ask); code != tc.want {
				t.Errorf("%v, want %v", code, tc.want)
			}
			w.does(rm("/a/x", -1))
			w.does(rm("/a/new", -1))
			if code := w.does(piece("/a/again", 1000)); code != proto.OK {
				t.Errorf("after a delete: %v", code)
			}
			r.nothingInFlight()
		})
	}
}

func TestDataLimitCountsWhatIsInFlight(t *testing.T) {
	r := newRig(t, nil)
	r.limitData(smallLimit, 0)
	w := r.connect()
	for n := range 200 {
		w.send(proto.OpCreate, &proto.Create{Path: fmt.Sprintf("/n%d", n), Data: make([]byte, 5000), ACL: ownACL(n, 2000)})
	}
	w.end()
	_, _, foreseen := r.leader().preparer.InFlight()
	foreseen += r.p.memory.Use().Tree
	r.commitAll()
	if held := r.p.memory.Use().Tree; held != foreseen || held > smallLimit*92/100 {
		t.Errorf("the tree holds %d bytes of %d, foreseen were %d", held, smallLimit, foreseen)
	}
}

// TestReplacingAboveTheDataLimit: a subtree gets back exactly what it has freed, whether or not that is committed.
func TestReplacingAboveTheDataLimit(t *testing.T) {
	for _, commitBetween := range []bool{false, true} {
		r := newRig(t, nil)
		w := r.connect()
		w.does(all(mk("/apps", 0), mk("/apps/a", 0), piece("/apps/a/data", 200_000), piece("/apps/a/old", 1000), mk("/b", 0)))
		r.limitData(70_000, 0)
		w.send(proto.OpDelete, &proto.PathVersion{Path: "/apps/a/old", Version: -1})
		if commitBetween {
			w.end()
			r.commitAll()
		}
		failing := all(piece("/apps/a/not", 1000), rm("/none", -1))
		w.send(failing.op, failing.rec)
		paths := []string{"/b/new", "/apps/a/new", "/apps/a/two"}
		for _, path := range paths {
			w.send(proto.OpCreate, piece(path, 1000).rec)
		}
		w.end()
		r.commitAll()
		v := r.p.tree.View(0)
		created := slices.DeleteFunc(paths, func(path string) bool { return v.Find(path) == 0 })
		v.Close()
		if !slices.Equal(created, []string{"/apps/a/new"}) {
			t.Errorf("with a commit between them (%v), the creates make %q", commitBetween, created)
		}
		r.nothingInFlight()
	}
}

func TestDeletingOldDataMakesRoom(t *testing.T) {
	const znodes = 300
	r := newRig(t, nil)
	r.limitData(smallLimit, 0)
	w := r.connect()
	each := func(request func(path string) step) {
		t.Helper()
		for n := range znodes {
			if code := w.does(request(fmt.Sprint("/steady/", n))); code != proto.OK {
				t.Fatalf("znode %d: %v", n, code)
			}
		}
	}
	create := func(path string) step { return piece(path, 2000) }
	remove := func(path string) step { return rm(path, -1) }
	leak := func(round int) int {
		return w.leak(func(n int) step { return create(fmt.Sprintf("/jobs/%d-%d", round, n)) })
	}
	w.does(all(mk("/jobs", 0), mk("/steady", 0)))
	each(create)
	leak(1)
	each(remove)
	if n := leak(2); n < znodes-10 {
		t.Errorf("there is room for only %d znodes", n)
	}
}

// TestSteadyWatchesOutlastALeak: a client's watches have all fired, and a leak has taken their memory.
func TestSteadyWatchesOutlastALeak(t *testing.T) {
	const watches, memory = 1200, 4 * smallLimit // the ceiling is the limit
	r := newRig(t, nil)
	r.limitData(smallLimit, memory)
	steady, leaker := r.connect(), r.connect()
	service := func(n int) string { return fmt.Sprintf("/%0500d", n) }
	for n := range watches {
		steady.does(watchMissing(service(n)))
	}
	for n := range watches {
		r.p.Watches().Remove(service(n), steady.c, proto.WatcherAny)
	}
	job := 0
	for ; r.p.memory.Use().Total() < smallLimit*8/10; job++ {
		leaker.does(watchMissing(fmt.Sprint("/jobs/", job)))
	}
	r.limitData(smallLimit, memory) // as the monitor does when the shortage begins
	leaker.leak(func(n int) step { return watchMissing(fmt.Sprint("/jobs/", job+n)) })
	for n := range watches {
		if code := steady.does(watchMissing(service(n))); code != proto.ErrNoNode {
			t.Fatalf("watch %d of the steady client: %v", n, code)
		}
		r.p.memory.Shed()
		if leaker.hung && leaker.c.watches.Len() > 0 {
			r.p.Detach(leaker.c)
		}
	}
	if !leaker.hung || steady.hung {
		t.Errorf("disconnected: the leaker %v, the steady client %v", leaker.hung, steady.hung)
	}
}

// TestSteadyWatchesBesideALeak: a client sets again what has fired, though it has more watches than the leak.
func TestSteadyWatchesBesideALeak(t *testing.T) {
	r := newRig(t, nil)
	r.limitData(smallLimit, 0)
	steady, leaker := r.connect(), r.connect()
	service := func(n int) string { return fmt.Sprintf("/%0500d", n) }
	for n := range 1260 {
		steady.does(watchMissing(service(n)))
	}
	r.limitData(smallLimit, 0) // as the monitor does when the shortage begins
	for n := range 100 {
		r.p.Watches().Remove(service(n), steady.c, proto.WatcherAny)
	}
	leaker.leak(func(n int) step { return watchMissing(fmt.Sprint("/jobs/", n)) })
	for n := range 100 {
		if code := steady.does(watchMissing(service(n))); code != proto.ErrNoNode {
			t.Fatalf("watch %d of the steady client: %v", n, code)
		}
	}
	if first := r.p.memory.Watchers()[0]; first.Client != leaker.c || first.Grown != first.Bytes {
		t.Errorf("the report blames %+v", first)
	}
}

// TestWatchesAtTheDataLimit: a read whose watch has no room fails, and leaves no watch.
func TestWatchesAtTheDataLimit(t *testing.T) {
	r := newRig(t, nil)
	r.limitData(4*smallLimit, 0)
	leaker, other := r.connect(), r.connect()
	other.does(mk("/other", 0))
	n := leaker.leak(func(n int) step { return watchMissing(fmt.Sprintf("/jobs/%d", n)) })
	for name, s := range map[string]step{
		"getData":     get("/other", true),
		"getChildren": {proto.OpGetChildren2, &proto.PathWatch{Path: "/other", Watch: true}},
		"addWatch":    {proto.OpAddWatch, &proto.PathType{Path: "/other", Type: proto.AddWatchPersistent}},
	} {
		leaker.leak(func(n int) step { return watchMissing(fmt.Sprint("/", n)) }) // into what is left
		if code := leaker.does(s); code != proto.ErrQuotaExceeded || r.p.Watches().HasAny("/other", leaker.c) {
			t.Errorf("%s of the leaker: %v", name, code)
		}
	}
	if code := leaker.does(watchMissing("/jobs/0")); code != proto.ErrNoNode {
		t.Errorf("a watch that the leaker has: %v", code)
	}
	for _, s := range []step{get("/other", true), piece("/other/large", 900_000)} {
		if code := other.does(s); code != proto.OK {
			t.Errorf("%v of another client, beside %d watches: %v", s.op, n, code)
		}
	}
	r.refuses("watches")
	r.p.Detach(leaker.c)
	r.refuses()
	other.does(set("/other", "fires", -1))
	if bytes := r.p.memory.Use().Watches; bytes != 0 {
		t.Errorf("%d bytes of watches are left", bytes)
	}
}

// TestKeeperWatchesAtTheDataLimit: only the member whose watch has no room fails, early or late in its batch.
func TestKeeperWatchesAtTheDataLimit(t *testing.T) {
	r := keeperRig(t)
	r.limitData(smallLimit, 0)
	w := readersTree(r)
	had := watchMissing("/none")
	w.does(had)
	w.leak(func(n int) step { return watchMissing(fmt.Sprint("/", n)) })
	names := step{proto.OpFilteredList, &proto.FilteredList{Path: "/a/p/deep", Watch: true}}
	if code := w.does(names); code != proto.ErrQuotaExceeded {
		t.Errorf("a list alone: %v", code)
	}
	for _, before := range []int{1, 10_000} {
		answer := w.ask(proto.OpMultiRead, append(slices.Repeat(steps{had}, before), names))
		d := jute.Decoder(answer.body)
		var h proto.MultiHeader
		for i := range before {
			h.Fields(&d)
			if h.Err != proto.ErrNoNode {
				t.Fatalf("member %d, whose watch the client has: %v", i, h.Err)
			}
		}
		h.Fields(&d)
		if h.Err != proto.ErrQuotaExceeded {
			t.Errorf("a list after %d members: %v", before, h.Err)
		}
	}
	if r.p.Watches().HasAny("/a/p/deep", w.c) {
		t.Error("a refused list has left its watch")
	}
}

func TestSetWatchesAtTheDataLimit(t *testing.T) {
	const memory = 8 * smallLimit // the automatic limit is 1 MiB, and the ceiling 2 MiB
	for _, tc := range []struct {
		name    string
		limit   int64
		watches int
		served  bool
	}{
		{"above 90 %", smallLimit, 8300, true},
		{"above a limit that is set", smallLimit, 12_000, false},
		{"above the automatic limit", datalimit.Automatic, 12_000, true},
		{"above the ceiling", datalimit.Automatic, 20_000, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := newRig(t, nil)
			r.limitData(tc.limit, memory)
			w := r.connect()
			list := &proto.SetWatches{Data: []string{}, Child: []string{}}
			for n := range tc.watches {
				list.Exist = append(list.Exist, fmt.Sprintf("/w%07d", n))
			}
			w.send(proto.OpSetWatches, list)
			w.end()
			if w.hung == tc.served || tc.served && w.c.watches.Len() != tc.watches {
				t.Fatalf("disconnected: %v, with %d watches", w.hung, w.c.watches.Len())
			}
			if tc.served && tc.limit == datalimit.Automatic {
				restarted := r.connect()
				if n := restarted.leak(func(n int) step { return watchMissing(fmt.Sprintf("/x%07d", n)) }); n < 2500 {
					t.Errorf("a client that restarts gets only %d watches", n)
				}
			}
		})
	}
}

func TestWatchesYieldToTheTree(t *testing.T) {
	r := newRig(t, nil)
	r.limitData(smallLimit, 4*smallLimit)
	leaker, other := r.connect(), r.connect()
	other.does(watchMissing("/lock"))
	leaker.leak(func(n int) step { return watchMissing(fmt.Sprintf("/%0100000d", n)) })
	r.p.memory.Shed()
	if leaker.hung {
		t.Fatal("watches within the limit are disconnected")
	}
	if code := other.does(piece("/large", 500_000)); code != proto.ErrQuotaExceeded {
		t.Errorf("a write that would push the watches out: %v", code)
	}
	r.limitData(0, 0) // as for a write that another leader has allowed
	other.does(piece("/large", 500_000))
	r.limitData(smallLimit, 4*smallLimit)
	r.p.memory.Shed()
	if !leaker.hung || other.hung {
		t.Errorf("disconnected: the leaker %v, the other client %v", leaker.hung, other.hung)
	}
}

func TestSessionsHaveAShare(t *testing.T) {
	r := newRig(t, nil)
	r.limitData(smallLimit, 4*smallLimit)
	w := r.connect()
	for id := range int64(5120) {
		r.p.sessions.Add(id+1, 1000, 0)
	}
	if ok, why := r.p.canServe(r.p.NewClient(w, "", "")); ok || why != whyNoSession {
		t.Errorf("a new session: %v, %q", ok, why)
	}
	if ok, why := r.p.canServe(&Client{link: w, connectRequest: proto.ConnectRequest{SessionID: 1}}); !ok {
		t.Errorf("a session that exists: %s", why)
	}
	r.p.sessions.Remove(1)
	if ok, why := r.p.canServe(r.p.NewClient(w, "", "10.0.0.1")); !ok {
		t.Errorf("after the end of a session: %s", why)
	}
}

// TestSessionLeaksStopAtTheirHosts: sessions that are left behind, by one host or by many, leave room for another host.
func TestSessionLeaksStopAtTheirHosts(t *testing.T) {
	for _, hosts := range []int{1, 200} {
		r := newRig(t, nil)
		r.limitData(smallLimit, 4*smallLimit) // for 5,120 sessions
		open := func(host string) (ok bool, why string) {
			c := r.p.NewClient(&peer{rig: r}, host+":1", host)
			c.link.(*peer).c = c
			ok, why = r.p.Connect(c, jute.Marshal(&proto.ConnectRequest{TimeOut: 30000}))
			r.commitAll()
			r.p.Detach(c)
			return ok, why
		}
		for n := range 6000 {
			if ok, why := open(fmt.Sprint("10.0.0.", n%hosts)); !ok && why != whyManySessions {
				t.Fatalf("%d hosts, session %d: %s", hosts, n, why)
			}
		}
		for range 10 {
			if ok, why := open("10.1.0.1"); !ok {
				t.Fatalf("beside %d hosts, another is refused: %s", hosts, why)
			}
		}
		r.refuses("sessions")
		most := r.p.memory.Hosts(1)[0]
		if most.Sessions < 2560/hosts || r.p.memory.Refusals()["many_sessions"] == 0 {
			t.Errorf("%d hosts: %+v, with the refusals %v", hosts, most, r.p.memory.Refusals())
		}
		r.p.sessions.Reset(nil, 0)
		r.refuses()
		if left := r.p.memory.Hosts(1); len(left) > 0 {
			t.Errorf("without sessions, the hosts are %v", left)
		}
	}
}

// TestSpreadLeaksStopShortOfTheLimit: a leak over many top znodes still leaves room.
func TestSpreadLeaksStopShortOfTheLimit(t *testing.T) {
	const tops = 20
	for name, create := range map[string]func(path string, bytes int) step{
		"creates": piece,
		"multis":  func(path string, bytes int) step { return all(piece(path, bytes)) },
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, nil)
			r.limitData(smallLimit, 0)
			w := r.connect()
			w.does(all(mk("/other", 0), piece("/other/data", 20_000)))
			for top := range tops {
				w.does(mk(fmt.Sprint("/job", top), 0))
			}
			for _, bytes := range []int{2000, 0} {
				for n := range 1000 {
					w.does(create(fmt.Sprintf("/job%d/%d-%d", n%tops, bytes, n), bytes))
				}
			}
			if r.p.memory.Refusals()["growing_znode"] == 0 {
				t.Errorf("the refusals are %v", r.p.memory.Refusals())
			}
			for n := range 100 {
				if code := w.does(create("/other/lock", 100)); code != proto.OK {
					t.Fatalf("lock %d of the other application: %v", n, code)
				}
				w.does(rm("/other/lock", -1))
			}
			r.limitData(2*smallLimit, 0) // ends the shortage
			w.does(create("/other/largest", 50_000))
			r.limitData(r.p.memory.Use().Total()+1000, 0)
			if code := w.does(create("/job0/later", 0)); code != proto.OK {
				t.Errorf("in the next shortage, the growth during the first still counts: %v", code)
			}
		})
	}
}

// TestLargerLearnerStopsNoWrites: an observer may have much more memory than the voters, and use it for watches.
func TestLargerLearnerStopsNoWrites(t *testing.T) {
	r := newRig(t, nil)
	r.limitData(smallLimit, 4*smallLimit)
	w := r.connect()
	danger := r.p.memory.Policy().Danger()
	r.p.memory.Reported(4, MemoryReport{Clients: 2 * danger, Danger: 8 * danger})
	if code := w.does(mk("/a", 0)); code != proto.OK {
		t.Errorf("beside a learner that is a quarter full: %v", code)
	}
	r.p.memory.Reported(4, MemoryReport{Clients: 8 * danger, Danger: 8 * danger})
	if code := w.does(mk("/b", 0)); code != proto.ErrQuotaExceeded {
		t.Errorf("beside a learner that is full: %v", code)
	}
}
