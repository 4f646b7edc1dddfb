// SPDX-License-Identifier: Apache-2.0

// Package members finds the members of an ensemble from some of their client addresses, and the
// member that serves each session. It asks with four-letter words, which need no identity.
package members

import (
	"cmp"
	"context"
	"net"
	"slices"
	"strconv"
	"strings"

	"paddock/internal/consensus/quorum"
	"paddock/internal/ops/probe/words"
)

// A Member is one server of an ensemble, or a single server.
type Member struct {
	ID   string // "" if it is unknown, and for a single server
	Host string // in the list of members, if ID is known
	Addr string // its client port; "" if it was not named and its line has none
}

// A List holds the servers that were named, and then the others.
type List []Member

// Addrs returns the client addresses that are known.
func (l List) Addrs() (addrs []string) {
	for _, m := range l {
		if m.Addr != "" {
			addrs = append(addrs, m.Addr)
		}
	}
	return addrs
}

// Find returns the servers at addrs and the other members that they list. The note says what to
// switch on, if they do not tell.
func Find(ctx context.Context, c words.Client, addrs []string) (list List, note string) {
	answers, errs := make([]string, len(addrs)), make([]error, len(addrs))
	words.InParallel(len(addrs), func(i int) { answers[i], errs[i] = c.Ask(ctx, addrs[i], "conf") })
	var newest *quorum.Config
	var teller string // the server that has listed it
	for i, addr := range addrs {
		m := Member{Addr: addr}
		settings, text, _ := strings.Cut(answers[i], "membership: \n")
		if config, err := quorum.Parse(text); text != "" && err == nil {
			m.ID = words.Pairs(settings, "\n", "=")["serverId"]
			if newest == nil || config.Version > newest.Version {
				newest, teller = config, addr
			}
		}
		if !slices.ContainsFunc(list, func(o Member) bool { return o.Addr == addr || m.ID != "" && o.ID == m.ID }) {
			list = append(list, m)
		}
	}
	if newest == nil {
		if slices.ContainsFunc(errs, words.Refused) {
			note = "To see the ids, and the members that --server does not name, add conf to 4lw.commands.whitelist."
		}
		return list, note
	}
	for _, line := range newest.Members {
		addr := ClientAddr(newest, line, c.TLS != nil, teller, sameHost)
		if elsewhere(addr, teller) {
			addr = ""
		}
		list = list.with(line, addr)
	}
	return list, ""
}

// with adds the member of a line, or completes its entry. A server that is down has not told its id.
func (l List) with(line quorum.Member, addr string) List {
	id, host := strconv.FormatInt(line.ID, 10), line.Addrs[0].Host
	i := slices.IndexFunc(l, func(m Member) bool { return m.ID == id })
	if i < 0 {
		wantHost, wantPort, _ := net.SplitHostPort(addr)
		i = slices.IndexFunc(l, func(m Member) bool {
			h, port, _ := net.SplitHostPort(m.Addr)
			return m.ID == "" && sameHost(h, cmp.Or(wantHost, host)) && port == cmp.Or(wantPort, port)
		})
	}
	if i < 0 {
		return append(l, Member{id, host, addr})
	}
	l[i].ID, l[i].Host = id, host
	return l
}

// ClientAddr returns the client address in a member's line. Without one, a member that has a host to
// itself probably uses the same port as the server at known. Otherwise the result is "".
func ClientAddr(all *quorum.Config, m quorum.Member, secure bool, known string, sameHost func(a, b string) bool) string {
	host, stated := m.Addrs[0].Host, m.Client
	if secure {
		stated = m.Secure
	}
	if stated != nil {
		if stated.Host != "" && !net.ParseIP(stated.Host).IsUnspecified() {
			host = stated.Host
		}
		return net.JoinHostPort(host, strconv.Itoa(stated.Port))
	}
	_, port, err := net.SplitHostPort(known)
	shares := func(o quorum.Member) bool { return o.ID != m.ID && sameHost(o.Addrs[0].Host, host) }
	if err != nil || slices.ContainsFunc(all.Members, shares) {
		return ""
	}
	return net.JoinHostPort(host, port)
}

// elsewhere reports whether addr would lead to this machine, though the server at known means its own.
func elsewhere(addr, known string) bool {
	host, _, _ := net.SplitHostPort(addr)
	knownHost, _, _ := net.SplitHostPort(known)
	return (isLoopback(host) || net.ParseIP(host).IsUnspecified()) && !isLoopback(knownHost)
}

func isLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }

func sameHost(a, b string) bool {
	return quorum.SameHost(a, b) || (a == "localhost" || b == "localhost") && isLoopback(a) && isLoopback(b)
}
