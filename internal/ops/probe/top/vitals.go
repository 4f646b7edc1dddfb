// SPDX-License-Identifier: Apache-2.0

package top

import (
	"context"
	"time"

	"paddock/internal/observe/usage"
	"paddock/internal/ops/probe/words"
)

// Vitals are the figures of one server that a chart shows. They cost the server only srvr and mntr.
type Vitals struct {
	words.Status
	Version string `json:"version,omitempty"`

	Lag         usage.Value `json:"lag"` // transactions that the leader has applied and this server has not
	Znodes      usage.Value `json:"znodes"`
	Connections usage.Value `json:"connections"`
	Requests    usage.Value `json:"requests_per_second"`
	LatencyMs   usage.Value `json:"latency_ms"` // the mean since the last poll
	FlushMs     usage.Value `json:"flush_ms"`   // likewise

	Srvr   words.Srvr `json:"-"`
	NoMntr bool       `json:"-"` // the whitelist lacks the word
}

// NoVitals returns the Vitals of a server that has told nothing.
func NoVitals(s words.Status) Vitals {
	u := usage.Unknown
	return Vitals{Status: s, Lag: u, Znodes: u, Connections: u, Requests: u, LatencyMs: u, FlushMs: u}
}

// Vitals asks the servers at the same time. The first call gives no rates. A Poller serves
// either Vitals or Poll.
func (p Poller) Vitals(ctx context.Context) []Vitals {
	all := make([]Vitals, len(p))
	words.InParallel(len(p), func(i int) { all[i] = p[i].vitals(ctx) })
	var leader *words.Srvr
	for i := range all {
		if s := &all[i].Srvr; s.Mode == "leader" && (leader == nil || s.Zxid > leader.Zxid) {
			leader = s
		}
	}
	for i, v := range all {
		switch own := v.Srvr.Zxid; {
		case leader == nil || v.Mode == "":
		case own >= leader.Zxid:
			all[i].Lag = 0
		case own.Epoch() == leader.Zxid.Epoch():
			all[i].Lag = usage.Value(leader.Zxid - own)
		default: // it has nothing of the leader's epoch
			all[i].Lag = usage.Value(leader.Zxid.Counter())
		}
	}
	return all
}

func (s *source) vitals(ctx context.Context) Vitals {
	status, srvr := s.client.StatusOf(ctx, s.addr)
	v := NoVitals(status)
	if srvr.Mode == "" {
		s.before = counters{}
		return v
	}
	now := time.Now()
	mntr, err := s.client.Ask(ctx, s.addr, "mntr")
	r := reading{before: s.before, now: counters{now, map[string]usage.Value{}}, mntr: words.Metrics(mntr)}
	total, flush := r.total(srvr), r.operation("", "fsynctime")
	if s.before = r.now; err != nil && !words.Refused(err) {
		s.before = counters{} // or the next poll would take mntr's counters for new ones
	}
	v.Srvr, v.Version, v.NoMntr = srvr, srvr.Version, words.Refused(err)
	v.Znodes, v.Connections, v.Requests = usage.Value(srvr.Znodes), usage.Value(srvr.Connections-1), total.Requests // less that of srvr
	if total.Requests > 0 {
		v.LatencyMs = total.MeanMs
	}
	if flush.Requests > 0 {
		v.FlushMs = flush.MeanMs
	}
	return v
}
