// SPDX-License-Identifier: Apache-2.0

package words

import (
	"context"
	"fmt"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"time"

	"paddock/proto"
)

// Pairs splits text into items, and each item into a key and a value.
func Pairs(text, between, within string) map[string]string {
	all := map[string]string{}
	for item := range strings.SplitSeq(text, between) {
		if key, value, ok := strings.Cut(item, within); ok {
			all[key] = strings.TrimSpace(value)
		}
	}
	return all
}

// Number reads a decimal number, or a hexadecimal one after 0x. It returns 0 for anything else.
func Number(text string) int64 {
	n, err := strconv.ParseInt(text, 0, 64)
	if err != nil {
		return 0
	}
	return n
}

// Srvr is the answer to srvr.
type Srvr struct {
	Paddock               bool // if not, send none of paddock's own words: Apache's server logs a warning for each
	Version, Mode         string
	Zxid                  proto.Zxid
	Znodes, Connections   int
	Received, MaxProposal int64
}

// Srvr fails with ErrNotServer if the port answers, but not as a server does.
func (c Client) Srvr(ctx context.Context, addr string) (Srvr, error) {
	text, err := c.Ask(ctx, addr, "srvr")
	switch {
	case HungUp(err) && c.TLS == nil: // timing decides whether a close is seen as a reset
		return Srvr{}, ErrNotServer
	case HungUp(err):
		return Srvr{}, fmt.Errorf("%w: this is not a TLS port, or it has too many connections", err)
	case err != nil && err != ErrNoAnswer:
		return Srvr{}, err
	}
	f := Pairs(text, "\n", ": ")
	zxid, err := strconv.ParseUint(f["Zxid"], 0, 63)
	if err != nil || f["Mode"] == "" {
		return Srvr{}, ErrNotServer
	}
	sizes := f["Proposal sizes last/min/max"]
	version, _, _ := strings.Cut(f["Zookeeper version"], ",") // the date of the build follows
	return Srvr{Paddock: strings.Contains(version, "-paddock-"), Version: version, Mode: f["Mode"], Zxid: proto.Zxid(zxid),
		Znodes: int(Number(f["Node count"])), Connections: int(Number(f["Connections"])),
		Received: Number(f["Received"]), MaxProposal: Number(sizes[strings.LastIndexByte(sizes, '/')+1:])}, nil
}

// Redy returns the reason why a paddock server is not ready, or "".
func (c Client) Redy(ctx context.Context, addr string) (reason string, err error) {
	text, err := c.Ask(ctx, addr, "redy")
	return Pairs(text, "\n", ": ")["not ready"], err
}

// summarySum matches the sum of a summary, as the provider for Prometheus names it.
var summarySum = regexp.MustCompile(`^zk_(\w+)_sum(\{key="(.*)"\})?$`)

// Metrics reads the numbers in the answer to mntr, and drops zk_ from their names. Whatever the
// server's provider is, the count and the sum of a summary have the default provider's names too.
func Metrics(text string) map[string]float64 {
	all, pairs := map[string]float64{}, Pairs(text, "\n", "\t")
	set := func(name, value string) {
		if n, err := strconv.ParseFloat(value, 64); err == nil {
			all[strings.TrimPrefix(name, "zk_")] = n
		}
	}
	for key, value := range pairs {
		set(key, value)
		if m := summarySum.FindStringSubmatch(key); m != nil {
			name := m[1]
			if m[2] != "" {
				name = m[3] + "_" + name
			}
			set("sum_"+name, value)
			set("cnt_"+name, pairs["zk_"+m[1]+"_count"+m[2]])
		}
	}
	return all
}

// A Conn is a client's connection that has a session.
type Conn struct {
	Addr, Session     string
	Since             time.Time
	LastXid, Received int64
}

// Conns reads the answer to cons. A line is like " /10.0.0.7:4242[1](queued=0,sid=0x1,est=1795230145569)".
func Conns(text string) (all []Conn) {
	for line := range strings.Lines(text) {
		head, rest, _ := strings.Cut(strings.TrimSpace(line), "](")
		f, end := Pairs(strings.TrimSuffix(rest, ")"), ",", "="), strings.LastIndexByte(head, '[')
		if f["sid"] == "" || end < 0 {
			continue
		}
		_, addr, _ := strings.Cut(head[:end], "/")
		if parsed, err := netip.ParseAddrPort(addr); err == nil {
			addr = parsed.String() // Java writes IPv6 in full
		}
		all = append(all, Conn{addr, f["sid"], time.UnixMilli(Number(f["est"])), Number(f["lcxid"]), Number(f["recved"])})
	}
	return all
}

// PathsBySession reads the answer to wchc or dump, in which indented paths follow their session.
func PathsBySession(text string) map[string][]string {
	if text == "" {
		return nil
	}
	paths, session := map[string][]string{}, ""
	for line := range strings.Lines(text) {
		if line = strings.TrimRight(line, "\r\n"); strings.HasPrefix(line, "\t/") {
			paths[session] = append(paths[session], line[1:])
		} else if strings.HasPrefix(line, "0x") {
			session = strings.TrimSuffix(line, ":")
		}
	}
	return paths
}
