// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"fmt"
	"math"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"

	"paddock/proto"
)

// compatible is the version of Apache's server whose protocols and files this
// server speaks. Clients and exporters read the digits at the front of the
// version to learn what a server can do.
const compatible = "3.9.5"

// Release returns the version that clients and scripts see, and the time of the build. own is paddock's version.
func Release(own string) (version, built string) {
	return compatible + "-paddock-" + own, buildTime().UTC().Format("2006-01-02 15:04 MST")
}

// BuildSetting returns a fact about this program's build, such as vcs.revision, or "".
func BuildSetting(key string) string {
	if info, ok := debug.ReadBuildInfo(); ok {
		if i := slices.IndexFunc(info.Settings, func(s debug.BuildSetting) bool { return s.Key == key }); i >= 0 {
			return info.Settings[i].Value
		}
	}
	return ""
}

// buildTime is the time of the commit this program was built from, or else of
// the program's file.
func buildTime() time.Time {
	if t, err := time.Parse(time.RFC3339, BuildSetting("vcs.time")); err == nil {
		return t
	}
	if exe, err := os.Executable(); err == nil {
		if st, err := os.Stat(exe); err == nil {
			return st.ModTime()
		}
	}
	return time.Unix(0, 0)
}

// serverStatus is the answer to srvr.
type serverStatus struct {
	Version     string
	Latency     latency
	Received    int64 // frames and four-letter words
	Sent        int64 // replies, events and answers to earlier four-letter words
	Connections int
	Outstanding int
	Zxid        proto.Zxid
	Mode        string
	Nodes       int
	Proposals   *sizes // nil except on a leader
	Responses   sizes

	// details returns the part of server_stats that srvr lacks. It reads the directories.
	details func() Object
}

// sizes are in bytes, -1 before the first.
type sizes struct{ Last, Min, Max int }

func (s sizes) fields() Object {
	return Object{{"last_buffer_size", s.Last}, {"min_buffer_size", s.Min}, {"max_buffer_size", s.Max}}
}

func (a *Admin) currentStatus() serverStatus {
	p := a.src.Pipeline
	sums, words := p.Totals(), a.words.Load()
	v := p.Tree().View(0)
	zxid, nodes := v.Zxid(), v.Nodes()
	v.Close()
	responses := sizes{-1, -1, -1}
	if s := sums.Sizes; s.Max > 0 {
		responses = sizes{int(s.Last), int(s.Min), int(s.Max)}
	}
	return serverStatus{
		Version: a.version, Latency: latencyOf(sums),
		Received: sums.Received + words, Sent: sums.Sent + a.answers.Load(),
		Connections: a.src.OpenConnections(), Outstanding: p.Outstanding(),
		Zxid: a.shownZxid(zxid), Mode: a.mode(), Proposals: a.proposals(), Nodes: nodes + rootTwice,
		Responses: responses, details: a.statusDetails,
	}
}

// shownZxid returns the zxid to report for a tree at applied. As on Apache's server, a new leader
// shows its epoch before the first write, and its followers need not.
func (a *Admin) shownZxid(applied proto.Zxid) proto.Zxid {
	if h := a.health(); h.Serving && h.Mode == "leader" {
		return max(applied, proto.Zxid(h.Epoch<<32))
	}
	return applied
}

// rootTwice is added to the znode count and the data size so that they match Apache's. Its
// server holds the root under two names, "" and "/", and counts both, including the one byte
// of "/". An empty server shows 5 znodes and 44 bytes.
const rootTwice = 1

func (a *Admin) status() answer { return a.currentStatus() }

func (s serverStatus) appendText(b []byte) []byte { return s.appendRest(s.appendVersion(b)) }

func (s serverStatus) appendVersion(b []byte) []byte {
	b = fmt.Appendf(b, "Zookeeper version: %s\n", s.Version)
	if s.Mode == readOnly {
		b = append(b, "READ-ONLY mode; serving only read-only clients\n"...)
	}
	return b
}

func (s serverStatus) appendRest(b []byte) []byte {
	b = fmt.Appendf(b, "Latency min/avg/max: %d/%s/%d\nReceived: %d\nSent: %d\nConnections: %d\nOutstanding: %d\nZxid: %s\nMode: %s\nNode count: %d\n",
		s.Latency.Min, decimal(s.Latency.Avg), s.Latency.Max, s.Received, s.Sent, s.Connections, s.Outstanding, s.Zxid, s.Mode, s.Nodes)
	if p := s.Proposals; p != nil {
		b = fmt.Appendf(b, "Proposal sizes last/min/max: %d/%d/%d\n", p.Last, p.Min, p.Max)
	}
	return b
}

func (s serverStatus) fields() Object {
	stats := append(Object{
		{"packets_sent", s.Sent},
		{"packets_received", s.Received},
		{"client_response_stats", s.Responses.fields()},
		{"provider_null", false},
		{"last_processed_zxid", s.Zxid},
		{"outstanding_requests", s.Outstanding},
		{"server_state", s.Mode},
		{"avg_latency", s.Latency.Avg},
		{"max_latency", s.Latency.Max},
		{"min_latency", s.Latency.Min},
		{"num_alive_client_connections", s.Connections},
	}, s.details()...)
	o := Object{{"version", s.Version}, {"read_only", s.Mode == readOnly}, {"server_stats", stats},
		{"client_response", s.Responses.fields()}}
	if s.Proposals != nil {
		o = append(o, Field{"proposal_stats", s.Proposals.fields()})
	}
	return append(o, Field{"node_count", s.Nodes})
}

func (a *Admin) statusDetails() Object {
	dirs, tls := a.dirSizes(), a.src.TLS()
	return Object{
		{"fsync_threshold_exceed_count", a.src.SlowFsyncs()},
		{"data_dir_size", dirs.Data},
		{"log_dir_size", dirs.Log},
		{"uptime", time.Since(a.src.Started).Milliseconds()},
		{"auth_failed_count", a.src.Pipeline.Counts().AuthFailed.Load()},
		{"non_mtlsremote_conn_count", tls.PlainRemote},
		{"non_mtlslocal_conn_count", tls.PlainLocal},
	}
}

// statusAndClients is the answer to stat.
type statusAndClients struct {
	Server  serverStatus
	Clients []connection
}

func (a *Admin) statusWithClients() answer {
	return statusAndClients{a.currentStatus(), a.connections()}
}

func (s statusAndClients) appendText(b []byte) []byte {
	b = append(s.Server.appendVersion(b), "Clients:\n"...)
	for _, c := range s.Clients {
		b = append(c.appendShort(b), ")\n"...)
	}
	return s.Server.appendRest(append(b, '\n'))
}

func (s statusAndClients) fields() Object {
	return append(s.Server.fields(), byPort(s.Clients, connection.shortFields)...)
}

// decimal writes a number with at most four places and at least one, as a Java
// double is written: 0.0, 1.6334.
func decimal(f float64) string {
	s := strconv.FormatFloat(math.Round(f*1e4)/1e4, 'f', -1, 64)
	if !strings.Contains(s, ".") {
		s += ".0"
	}
	return s
}
