// SPDX-License-Identifier: Apache-2.0

package limiter

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/config"
	"paddock/internal/config/limit"
	"paddock/internal/security/acl"
)

// rig is a limiter whose rules are named r0, r1 and so on.
type rig struct {
	Limiter
	t       *testing.T
	evicted []int64 // sessions
}

func newRig(t *testing.T, rules ...string) *rig {
	r := &rig{t: t}
	r.set(rules...)
	return r
}

func (r *rig) set(rules ...string) {
	var specs []limit.Rule
	for i, text := range rules {
		spec, err := config.ParseLimit(fmt.Sprint("r", i), text)
		if err != nil {
			r.t.Fatal(err)
		}
		specs = append(specs, spec)
	}
	r.Set(specs)
}

func identities(texts ...string) (ids []acl.ID) {
	for _, text := range texts {
		scheme, id, _ := strings.Cut(text, ":")
		ids = append(ids, acl.ID{Scheme: scheme, ID: id})
	}
	return ids
}

func (r *rig) join(session int64, ids ...string) *Conn {
	c := new(Conn)
	r.Join(c, session, identities(ids...), func(Refusal) { r.evicted = append(r.evicted, session) })
	return c
}

func read(paths ...string) Request  { return Request{Paths: paths, Bytes: 10} }
func write(paths ...string) Request { return Request{Paths: paths, Write: true, Bytes: 10} }

// passAt returns the time at which a ticket passes, to 10 ms, if it is tried from now on.
func passAt(t *Ticket, now time.Duration) time.Duration {
	for wait := t.Pass(now); wait > 0; wait = t.Pass(now) {
		now += wait
	}
	return now.Round(10 * time.Millisecond)
}

func TestMatching(t *testing.T) {
	for _, tc := range []struct {
		rule  string
		ids   []string
		paths []string
		want  int64 // requests that the rule counts
	}{
		{"path:/billing", nil, []string{"/billing"}, 1},
		{"path:/billing", nil, []string{"/billing/a/b"}, 1},
		{"path:/billing", nil, []string{"/billing2"}, 0},
		{"path:/billing", nil, []string{"/"}, 0},
		{"path:/billing", nil, nil, 0},
		{"path:/billing", nil, []string{"/billing/a", "/other", "/billing/b"}, 2},
		{"path:/billing", []string{"super:"}, []string{"/billing"}, 0},
		{"path:/", nil, []string{"/", "/a"}, 2},
		{"ip:10.2.0.0/16", []string{"ip:10.2.3.4"}, nil, 1},
		{"ip:10.2.0.0/16", []string{"ip:10.2.3.4"}, []string{"/a", "/b", "/c"}, 3},
		{"ip:10.2.0.0/16", []string{"ip:10.3.3.4"}, nil, 0},
		{"ip:10.2.0.0/16", []string{"ip:10.2.3.4", "super:"}, nil, 0},
		{"ip:fe80::/10", []string{"ip:fe80:0:0:0:0:0:0:1%eth0"}, nil, 1},
		{"digest:ann", []string{"ip:10.2.3.4", "digest:ann:hash"}, nil, 1},
		{"digest:ann", []string{"digest:anna:hash", "sasl:ann"}, nil, 0},
		{"sasl:ann", []string{"sasl:ann"}, nil, 1},
		{"x509:CN=app,O=Shop", []string{"x509:CN=app,O=Shop"}, nil, 1},
		{"x509:CN=app", []string{"x509:CN=app,O=Shop"}, nil, 0},
	} {
		r := newRig(t, tc.rule)
		if m := r.join(1, tc.ids...).Match(); m != nil {
			if ticket := m.Ticket(read(tc.paths...)); ticket != nil && ticket.Pass(0) != 0 {
				t.Errorf("%s has no figures, and holds a request", tc.rule)
			}
		}
		if got := r.Usage()[0].Requests; got != tc.want {
			t.Errorf("%s counts %d requests of %q for %q, want %d", tc.rule, got, tc.ids, tc.paths, tc.want)
		}
	}
}

func TestRates(t *testing.T) {
	const ms = time.Millisecond
	large := Request{Paths: []string{"/a"}, Bytes: 500}
	for _, tc := range []struct {
		name     string
		rules    []string
		requests []Request
		answer   int
		want     []time.Duration
	}{
		{"a second's worth at once", []string{"path:/a requests=2"}, slices.Repeat([]Request{read("/a")}, 4), 0, []time.Duration{0, 0, 500 * ms, 1000 * ms}},
		{"reads are no writes", []string{"path:/a writes=1"}, []Request{write("/a"), read("/a"), write("/a")}, 0, []time.Duration{0, 0, 1000 * ms}},
		{"a multi above the rate", []string{"path:/a writes=1"}, []Request{write("/a", "/a", "/a"), write("/a")}, 0, []time.Duration{0, 3000 * ms}},
		{"a request above the rate", []string{"path:/a bytes=100"}, []Request{large, large}, 0, []time.Duration{0, 5000 * ms}},
		{"an answer is a debt", []string{"path:/a bytes=100"}, []Request{read("/a"), read("/a")}, 280, []time.Duration{0, 2000 * ms}},
		{"all rules apply", []string{"path:/ requests=2", "ip:10.0.0.1 requests=1"}, slices.Repeat([]Request{read("/a")}, 3), 0, []time.Duration{0, 1000 * ms, 2000 * ms}},
	} {
		c := newRig(t, tc.rules...).join(1, "ip:10.0.0.1")
		const idle = time.Hour // saves up no more than a second does
		now := idle
		var got []time.Duration
		for _, q := range tc.requests {
			ticket := c.Match().Ticket(q)
			now = passAt(ticket, now)
			ticket.Answered(tc.answer)
			got = append(got, now-idle)
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: requests pass at %v, want %v", tc.name, got, tc.want)
		}
	}
}

func woken(t *Ticket) bool { return len(t.Woken()) > 0 }

func TestQueue(t *testing.T) {
	r := newRig(t, "path:/a writes=1")
	m := r.join(1).Match()
	var line []*Ticket
	for range 4 {
		line = append(line, m.Ticket(write("/a")))
		line[len(line)-1].Pass(0)
	}
	if m.Ticket(read("/a")).Pass(0) != 0 {
		t.Error("a read waits behind the writes")
	}
	if line[2].Pass(time.Second) == 0 {
		t.Error("a request has overtaken an earlier one")
	}
	line[1].Cancel()
	if !woken(line[2]) || line[2].Pass(time.Second) != 0 {
		t.Error("a request that was given up has cost the next one its turn")
	}
	if line[2].Waited() != time.Second || line[2].HeldBy() != "r0" {
		t.Errorf("the request has waited %v for %s", line[2].Waited(), line[2].HeldBy())
	}
	r.set("path:/a writes=1", "path:/b")
	if line[3].Pass(time.Second) == 0 {
		t.Error("the change of another rule has given this rule a new balance")
	}
	<-line[3].Woken()
	r.set("path:/a writes=2")
	if !woken(line[3]) || line[3].Pass(time.Second) != 0 {
		t.Error("a request waits for a rule that is gone")
	}
	if u := r.Usage()[0]; u.Writes != 3 || u.Requests != 4 || u.WaitedSeconds != 2 {
		t.Errorf("the counts are %+v", u)
	}
}

func TestTotalWaitDoesNotOverflow(t *testing.T) {
	const waiting, year = 1000, 365 * 24 * time.Hour
	r := newRig(t, "path:/a writes=1")
	m := r.join(1).Match()
	m.Ticket(write("/a")).Pass(0) // takes the only token
	tickets := make([]*Ticket, waiting)
	for i := range tickets {
		tickets[i] = m.Ticket(write("/a"))
		tickets[i].Pass(0)
	}
	for _, ticket := range tickets {
		ticket.Pass(year)
	}
	if got, want := r.Usage()[0].WaitedSeconds, waiting*year.Seconds(); got != want {
		t.Errorf("the total wait is %v s, want %v s", got, want)
	}
}

func TestPlaces(t *testing.T) {
	const here = "ip:10.0.0.1"
	r := newRig(t)
	var conns []*Conn
	for session := range int64(4) {
		conns = append(conns, r.join(session+1, here))
	}
	r.join(5, here, "super:")
	r.set("ip:10.0.0.0/8 connections=2", "digest:ann connections=0")
	r.set("ip:10.0.0.0/8 connections=2", "digest:ann connections=0")
	if !slices.Equal(r.evicted, []int64{3, 4}) {
		t.Errorf("the sessions %v are evicted, want each of the newest two once", r.evicted)
	}
	want := func(what string, session int64, earlier Refusal, rule string) {
		t.Helper()
		if got := r.Screen(session, identities(here), earlier); got.Rule != rule {
			t.Errorf("%s is refused by %q, want %q", what, got.Rule, rule)
		}
	}
	want("a new session", 0, Refusal{}, "r0")
	want("a session that has a place", 1, Refusal{}, "")
	r.join(1, here)
	r.Leave(conns[0])
	want("a new session after another has reconnected", 0, Refusal{}, "r0")

	r.Identify(conns[1], identities(here, "digest:ann:hash"))
	want("a new session after another has lost its place", 0, Refusal{}, "")
	want("the session that was shut out", 2, conns[1].Match().Refusal, "r1")

	closed := new(Conn)
	r.Leave(closed)
	r.Join(closed, 6, identities(here), nil)
	want("a new session after a close during the handshake", 0, Refusal{}, "")
}

func TestDeletesPassTheRuleOfASubtree(t *testing.T) {
	deletion := Request{Paths: slices.Repeat([]string{"/a"}, 100), Write: true, Deletes: true, Bytes: 10}
	m := newRig(t, "path:/a writes=1 requests=1").join(1).Match()
	m.Ticket(write("/a")).Pass(0)
	if m.Ticket(write("/a")).Pass(0) == 0 {
		t.Fatal("no write waits")
	}
	for range 3 {
		if wait := m.Ticket(deletion).Pass(0); wait > 0 {
			t.Errorf("a delete waits for %v", wait)
		}
	}
	m.Ticket(deletion).Failed()
	if m.Ticket(deletion).Pass(0) == 0 {
		t.Error("a delete passes right after one that has failed")
	}

	m = newRig(t, "ip:10.0.0.1 writes=1").join(1, "ip:10.0.0.1").Match()
	m.Ticket(deletion).Pass(0)
	if at := passAt(m.Ticket(deletion), 0); at != 100*time.Second {
		t.Errorf("under the rule of its identity the next delete passes at %v", at)
	}
}

func TestClosingSessionsShareTheUnusedRate(t *testing.T) {
	m := newRig(t, "path:/a writes=1").join(1).Match()
	passing := func(now time.Duration) (n int) {
		for ; ; n++ {
			ticket := m.Ticket(write("/a"))
			ticket.Close()
			if ticket.Pass(now) > 0 {
				ticket.Cancel()
				return n
			}
		}
	}
	if n := passing(0); n != 1+creditSeconds {
		t.Errorf("%d requests pass at first", n)
	}
	if at := passAt(m.Ticket(write("/a")), 0); at != time.Second {
		t.Errorf("another client's request passes at %v", at)
	}
	if n := passing(11 * time.Second); n != 10 {
		t.Errorf("%d requests pass after 10 s more", n)
	}
}
