// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/request/pipeline"
	"paddock/proto"
)

// latency is in milliseconds. The smallest is rounded down and the largest up,
// so that the average, which is not rounded, lies between them.
type latency struct {
	Min, Max int64
	Avg      float64
}

func latencyOf(s pipeline.ConnStats) latency {
	if s.Replies == 0 {
		return latency{}
	}
	return latency{Min: s.MinLatency.Milliseconds(), Max: (s.MaxLatency + time.Millisecond - 1).Milliseconds(),
		Avg: s.TotalLatency / float64(s.Replies) / float64(time.Millisecond)}
}

// connection is one line of cons. stat shows the first half of the line.
type connection struct {
	Peer      string // as Java writes an address, /127.0.0.1:4242
	Since     time.Time
	Queued    int
	Word      bool // it sent a four-letter word
	Secure    bool // it is on secureClientPort
	Stats     pipeline.ConnStats
	Session   int64 // 0: none
	TimeoutMs int32
	Expires   time.Time     // when the session or the wait for one expires, rounded up to a tick
	Answered  time.Duration // the last reply, since the server's start
}

// connections lists the connections, oldest first.
func (a *Admin) connections() []connection {
	var clients []*pipeline.Client
	a.src.Connections(func(c *pipeline.Client) { clients = append(clients, c) })
	secure := map[*pipeline.Client]bool{}
	a.src.SecureConnections(func(c *pipeline.Client) { secure[c] = true })
	slices.SortFunc(clients, func(x, y *pipeline.Client) int {
		return cmp.Or(x.Since.Compare(y.Since), strings.Compare(x.Peer, y.Peer))
	})
	list := make([]connection, len(clients))
	for i, c := range clients {
		list[i] = a.connection(c)
		list[i].Secure = secure[c]
	}
	return list
}

func (a *Admin) connection(c *pipeline.Client) connection {
	line := connection{Peer: javaAddress(c.Peer), Since: c.Since, Queued: c.Waiting(), Word: c.SentWord(), Stats: c.Stats()}
	if line.Stats.Replies > 0 {
		line.Answered = a.src.Pipeline.Started().Add(line.Stats.LastSent).Sub(a.src.Started)
	}
	if s := c.Session(); s != nil {
		line.Session, line.TimeoutMs = s.ID(), c.TimeoutMs()
		line.Expires = a.deadlineTime(s.Deadline())
	} else {
		tick := max(a.src.Config.TickTime.Milliseconds(), 1)
		ends := c.Since.Add(a.src.InForce().SessionlessTimeout).Sub(a.src.Pipeline.Started()).Milliseconds()
		line.Expires = a.deadlineTime((ends/tick + 1) * tick)
	}
	return line
}

// deadlineTime converts a session's deadline to a time. Equal deadlines give equal values.
func (a *Admin) deadlineTime(ms int64) time.Time {
	return a.src.Pipeline.Started().Add(time.Duration(ms) * time.Millisecond)
}

// javaAddress formats an address as Java does: with a leading slash, and IPv6 in full.
func javaAddress(peer string) string {
	if a, err := netip.ParseAddrPort(peer); err == nil {
		peer = quorum.HostPort{Host: a.Addr().String(), Port: int(a.Port())}.String()
	}
	return "/" + peer
}

// interest is the selector's interest set in Apache's server: 1 means that the connection is
// being read.
func (c connection) interest() int64 { return oneIf(!c.Word) }

// appendShort leaves the parenthesis open.
func (c connection) appendShort(b []byte) []byte {
	return fmt.Appendf(b, " %s[%d](queued=%d,recved=%d,sent=%d", c.Peer, c.interest(), c.Queued, c.Stats.Received, c.Stats.Sent)
}

func (c connection) appendLong(b []byte) []byte {
	b = c.appendShort(b)
	if c.Session != 0 {
		b = c.appendSession(b)
	}
	return append(b, ")\n"...)
}

func (c connection) appendSession(b []byte) []byte {
	s := &c.Stats
	b = fmt.Appendf(b, ",sid=%s,lop=%s,est=%d,to=%d", proto.SessionID(c.Session), c.lastOperation(), c.Since.UnixMilli(), c.TimeoutMs)
	if s.LastXid >= 0 {
		b = fmt.Appendf(b, ",lcxid=0x%x", s.LastXid)
	}
	l := latencyOf(*s)
	return fmt.Appendf(b, ",lzxid=%s,lresp=%d,llat=%d,minlat=%d,avglat=%d,maxlat=%d",
		s.LastZxid, c.Answered.Milliseconds(), s.LastLatency.Milliseconds(), l.Min, int64(l.Avg), l.Max)
}

func (c connection) lastOperation() string {
	if c.Stats.Replies > 0 {
		return pipeline.ShortName(c.Stats.LastOp)
	}
	return "NA"
}

func (c connection) shortFields() Object {
	return Object{
		{"remote_socket_address", strings.TrimPrefix(c.Peer, "/")},
		{"interest_ops", c.interest()},
		{"outstanding_requests", c.Queued},
		{"packets_received", c.Stats.Received},
		{"packets_sent", c.Stats.Sent},
	}
}

func (c connection) longFields() Object {
	s, l := &c.Stats, latencyOf(c.Stats)
	return append(c.shortFields(), Object{
		{"session_id", c.Session},
		{"last_operation", c.lastOperation()},
		{"established", c.Since.UnixMilli()},
		{"session_timeout", c.TimeoutMs},
		{"last_cxid", s.LastXid},
		{"last_zxid", s.LastZxid},
		{"last_response_time", c.Answered.Milliseconds()},
		{"last_latency", s.LastLatency.Milliseconds()},
		{"min_latency", l.Min},
		{"avg_latency", int64(l.Avg)},
		{"max_latency", l.Max},
	}...)
}

func byPort(list []connection, fields func(connection) Object) Object {
	secure := map[bool][]Object{}
	for _, c := range list {
		secure[c.Secure] = append(secure[c.Secure], fields(c))
	}
	return Object{{"connections", secure[false]}, {"secure_connections", secure[true]}}
}

// connectionList is the answer to cons.
type connectionList []connection

func (a *Admin) connectionList() answer { return connectionList(a.connections()) }

func (l connectionList) appendText(b []byte) []byte {
	for _, c := range l {
		b = c.appendLong(b)
	}
	return append(b, '\n')
}

func (l connectionList) fields() Object { return byPort(l, connection.longFields) }
