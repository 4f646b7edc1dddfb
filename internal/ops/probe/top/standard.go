// SPDX-License-Identifier: Apache-2.0

package top

import (
	"context"
	"fmt"
	"path"
	"strings"
	"time"

	"paddock/internal/observe/usage"
	"paddock/internal/ops/probe/words"
)

// maxListing is the most watches or ephemeral znodes that top asks a server to list. A long
// list keeps Apache's server busy (CVE-2017-5637).
const maxListing = 10_000

// counters are the values of one poll that only grow.
type counters struct {
	at     time.Time
	values map[string]usage.Value
}

// reading turns the standard words of one poll into rows.
type reading struct {
	before, now     counters
	mntr            map[string]float64
	watches, owners map[string][]string // paths by session; nil if unknown
}

// standardReport derives a report from the words that Apache's server has. The note says what is missing.
func (s *source) standardReport(ctx context.Context, srvr words.Srvr) (report usage.Report, note string, err error) {
	var refused, notes []string
	now := time.Now()
	ask := func(word string) string {
		text, e := s.client.Ask(ctx, s.addr, word)
		if words.Refused(e) {
			refused = append(refused, word)
		} else if e != nil {
			err = e
		}
		return text
	}
	r := reading{before: s.before, now: counters{now, map[string]usage.Value{}}, mntr: words.Metrics(ask("mntr"))}
	cons := ask("cons")
	list := func(word, what string, n usage.Value) map[string][]string {
		if n <= maxListing {
			return words.PathsBySession(ask(word))
		}
		if n.Known() {
			notes = append(notes, fmt.Sprintf("more than %d %s are not listed", maxListing, what))
		}
		return nil
	}
	report.Total = r.total(srvr)
	r.watches, r.owners = list("wchc", "watches", report.Total.Watches), list("dump", "ephemerals", report.Total.Ephemerals)
	report.Operations = []usage.Row{r.operation("(reads)", "readlatency"), r.operation("(writes)", "updatelatency")}
	report.Paths, report.Clients = append(r.namespaces(srvr.Mode), r.heldPaths()...), r.clients(cons)
	if report.Unlisted = report.Total.Requests; s.before.values != nil {
		report.Seconds = now.Sub(s.before.at).Seconds()
	}
	if s.before = r.now; refused != nil {
		notes = append(notes, "for more figures, add "+strings.Join(refused, ",")+" to 4lw.commands.whitelist")
	}
	return report, strings.Join(notes, "; "), err
}

// rate notes a counter and returns its growth per second. That is unknown at the first poll and
// after a reset. A new counter has begun at 0.
func (r *reading) rate(key string, v usage.Value) usage.Value {
	r.now.values[key] = v
	if r.before.values == nil || v < r.before.values[key] {
		return usage.Unknown
	}
	return (v - r.before.values[key]) / usage.Value(r.now.at.Sub(r.before.at).Seconds())
}

func (r *reading) gauge(name string) usage.Value {
	if v, ok := r.mntr[name]; ok {
		return usage.Value(v)
	}
	return usage.Unknown
}

func (r *reading) metric(name string) usage.Value { return r.rate(name, r.gauge(name)) }

func unknownRow(name string) usage.Row {
	u := usage.Unknown
	return usage.Row{Name: name, Requests: u, MeanMs: u, MaxMs: u, In: u, Out: u, Events: u, Watches: u, Ephemerals: u}
}

func (r *reading) total(srvr words.Srvr) usage.Row {
	row := r.operation("", "readlatency")
	row.Add(r.operation("", "updatelatency"))
	if !r.gauge("cnt_readlatency").Known() {
		row.Requests = r.rate("Received", usage.Value(srvr.Received)) // includes the words of top itself
	}
	row.In, row.Out = r.metric("bytes_received_count"), r.metric("response_bytes")+r.metric("watch_bytes")
	row.Watches, row.Ephemerals = r.gauge("watch_count"), r.gauge("ephemerals_count")
	return row
}

func (r *reading) operation(name, latency string) usage.Row {
	row := unknownRow(name)
	row.Requests, row.MeanMs = r.metric("cnt_"+latency), r.metric("sum_"+latency)
	if row.Requests != 0 {
		row.MeanMs /= row.Requests
	}
	return row
}

// namespaces returns a row for each child of the root. Every member counts every write, so only
// the leader's are taken.
func (r *reading) namespaces(mode string) []usage.Row {
	var t usage.Table
	for key := range r.mntr {
		metric, ok := strings.CutPrefix(key, "cnt_")
		if !ok {
			continue
		}
		row := unknownRow("")
		row.Requests, row.In, row.Out = r.metric("cnt_"+metric), 0, 0
		bytes := r.metric("sum_" + metric)
		if name, ok := strings.CutSuffix(metric, "_read_per_namespace"); ok {
			row.Out = bytes
			t.Row("/" + name + "/**").Add(row)
		} else if name, ok := strings.CutSuffix(metric, "_write_per_namespace"); ok && (mode == "leader" || mode == "standalone") {
			row.In = bytes
			t.Row("/" + name + "/**").Add(row)
		}
	}
	return t.Rows
}

// heldPaths returns the paths that have watches or ephemeral children.
func (r *reading) heldPaths() []usage.Row {
	var t usage.Table
	for _, paths := range r.watches {
		for _, p := range paths {
			t.Row(p).Watches++
		}
	}
	for _, paths := range r.owners {
		for _, p := range paths {
			t.Row(path.Dir(p)).Ephemerals++
		}
	}
	for i, row := range t.Rows {
		t.Rows[i] = r.holding(row.Name, int(row.Watches), int(row.Ephemerals))
	}
	return t.Rows
}

// holding returns a row with those of the two counts that the server has listed.
func (r *reading) holding(name string, watches, ephemerals int) usage.Row {
	row := unknownRow(name)
	if r.watches != nil {
		row.Watches = usage.Value(watches)
	}
	if r.owners != nil {
		row.Ephemerals = usage.Value(ephemerals)
	}
	return row
}

// clients leaves out the latencies of cons, because they cover a connection's whole life.
func (r *reading) clients(cons string) (rows []usage.Row) {
	for _, c := range words.Conns(cons) {
		row := r.holding(c.Addr, len(r.watches[c.Session]), len(r.owners[c.Session]))
		row.Session, row.Requests = c.Session, r.rate(c.Addr+c.Session, usage.Value(c.Received))
		rows = append(rows, row)
	}
	return rows
}
