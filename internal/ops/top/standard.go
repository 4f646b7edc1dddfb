// SPDX-License-Identifier: Apache-2.0

package top

import (
	"context"
	"fmt"
	"path"
	"strconv"
	"strings"
	"time"

	"paddock/internal/observe/usage"
	"paddock/internal/ops/words"
)

// maxListing is the most watches or ephemeral znodes that top asks a server to list. A long
// list keeps Apache's server busy (CVE-2017-5637).
const maxListing = 10_000

// fields are the named values in the answer to a word.
type fields map[string]string

func (f fields) number(key string) usage.Value {
	if v, err := strconv.ParseFloat(f[key], 64); err == nil {
		return usage.Value(v)
	}
	return usage.Unknown
}

// counters are the values of one poll that only grow.
type counters struct {
	at     time.Time
	values map[string]usage.Value
}

// reading turns the standard words of one poll into rows.
type reading struct {
	before, now     counters
	mntr            fields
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
	report.Paths, report.Clients = append(r.namespaces(), r.heldPaths()...), r.clients(cons)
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

func (r *reading) metric(name string) usage.Value { return r.rate(name, r.mntr.number("zk_"+name)) }

func unknownRow(name string) usage.Row {
	u := usage.Unknown
	return usage.Row{Name: name, Requests: u, MeanMs: u, MaxMs: u, In: u, Out: u, Events: u, Watches: u, Ephemerals: u}
}

func (r *reading) total(srvr words.Srvr) usage.Row {
	row := r.operation("", "readlatency")
	row.Add(r.operation("", "updatelatency"))
	if r.mntr["zk_cnt_readlatency"] == "" {
		row.Requests = r.rate("Received", usage.Value(srvr.Received)) // includes the words of top itself
	}
	row.In, row.Out = r.metric("bytes_received_count"), r.metric("response_bytes")+r.metric("watch_bytes")
	row.Watches, row.Ephemerals = r.mntr.number("zk_watch_count"), r.mntr.number("zk_ephemerals_count")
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
func (r *reading) namespaces() []usage.Row {
	var t usage.Table
	state := r.mntr["zk_server_state"]
	for key := range r.mntr {
		metric, ok := strings.CutPrefix(key, "zk_cnt_")
		if !ok {
			continue
		}
		row := unknownRow("")
		row.Requests, row.In, row.Out = r.metric("cnt_"+metric), 0, 0
		bytes := r.metric("sum_" + metric)
		if name, ok := strings.CutSuffix(metric, "_read_per_namespace"); ok {
			row.Out = bytes
			t.Row("/" + name + "/**").Add(row)
		} else if name, ok := strings.CutSuffix(metric, "_write_per_namespace"); ok && (state == "leader" || state == "standalone") {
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
	for addr, f := range words.Clients(cons) {
		id := f["sid"]
		row := r.holding(addr, len(r.watches[id]), len(r.owners[id]))
		row.Session, row.Requests = id, r.rate(addr+id, fields(f).number("recved"))
		rows = append(rows, row)
	}
	return rows
}
