// SPDX-License-Identifier: Apache-2.0

// Package members finds the members of an ensemble from some of their client addresses, their health, and the
// member that serves each session. It asks with four-letter words, which need no identity.
// Only Check may open a session.
package members

import (
	"cmp"
	"context"
	"net"
	"slices"
	"strconv"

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

// Find returns the servers at addrs and the other members that they list. last is its previous result, or nil;
// it identifies the servers that have stopped since. The note says what to enable, if the servers list no members.
func Find(ctx context.Context, c words.Client, addrs []string, last List) (list List, note string) {
	s := search{Client: c, last: last}
	s.run(ctx, addrs)
	serves := func(addr string) bool { return s.reports[addr].serving }
	refuses := func(addr string) bool { return words.Refused(s.reports[addr].confErr) }
	switch {
	case s.config != nil:
	case !slices.ContainsFunc(addrs, serves) && slices.ContainsFunc(last, func(m Member) bool { return m.ID != "" }):
		return last, ""
	case slices.ContainsFunc(addrs, refuses):
		note = "To see the ids, and the members that --server does not name, add conf to 4lw.commands.whitelist."
	}
	return s.list, note
}

// A search finds the members once.
type search struct {
	words.Client
	last       List
	useSession bool // read /zookeeper/config if conf is not enabled

	// run sets these.
	reports map[string]report // by address
	config  *quorum.Config    // the newest membership; nil if no given server has reported one
	teller  string            // the server that has reported config
	list    List
}

func (s *search) run(ctx context.Context, addrs []string) {
	s.reports = map[string]report{}
	s.askAll(ctx, addrs)
	for _, addr := range addrs {
		if c := s.reports[addr].config; c != nil && (s.config == nil || c.Version > s.config.Version) {
			s.config, s.teller = c, addr
		}
	}
	for _, addr := range addrs {
		m := Member{ID: s.idAt(addr), Addr: addr}
		if !slices.ContainsFunc(s.list, func(o Member) bool { return o.Addr == addr || m.ID != "" && o.ID == m.ID }) {
			s.list = append(s.list, m)
		}
	}
	if s.config == nil {
		return
	}
	given := len(s.list)
	for _, line := range s.config.Members {
		addr := ClientAddr(s.config, line, s.TLS != nil, s.teller, sameHost)
		if elsewhere(addr, s.teller) {
			addr = ""
		}
		s.list = s.list.with(line, addr)
	}
	s.verifyInferred(ctx, given)
	s.countOnce(given)
}

// idAt returns the id of the server at a given address, or "".
func (s *search) idAt(addr string) string {
	r := s.reports[addr]
	i := slices.IndexFunc(s.last, func(m Member) bool { return m.Addr == addr })
	switch {
	case s.config == nil:
		return ""
	case r.id != "" || r.serving || i < 0:
		return r.id
	}
	for _, other := range s.reports {
		if other.id == s.last[i].ID { // that member has moved
			return ""
		}
	}
	return s.last[i].ID
}

// verifyInferred removes each address after the given ones that leads to another server. Behind NAT,
// a line may have a client port that another member has published.
func (s *search) verifyInferred(ctx context.Context, given int) {
	s.askAll(ctx, s.list[given:].Addrs())
	for i := given; i < len(s.list); i++ {
		m := &s.list[i]
		r := s.reports[m.Addr]
		isTaken := slices.ContainsFunc(s.list[:i], func(o Member) bool { return o.Addr == m.Addr })
		if isTaken || r.standalone || r.id != "" && r.id != m.ID {
			m.Addr = ""
		}
	}
}

// countOnce removes the second entry of each stopped server. Such a server cannot report its id, and may have been
// given by another name than its line has. DNS cannot match the two behind NAT, or after a pod is deleted.
func (s *search) countOnce(given int) {
	isStopped := func(m Member) bool { return !s.reports[m.Addr].serving }
	isUnidentified := func(m Member) bool { return m.ID == "" && isStopped(m) }
	isUnconfirmed := func(m Member) bool { return s.reports[m.Addr].id == "" && isStopped(m) }
	named, inferred := s.list[:given], s.list[given:]
	otherNamed := slices.DeleteFunc(slices.Clone(named), isUnidentified)
	otherInferred := slices.DeleteFunc(slices.Clone(inferred), isUnconfirmed)
	unidentified, unconfirmed := len(named)-len(otherNamed), len(inferred)-len(otherInferred)
	if unidentified == 1 && unconfirmed == 1 {
		m, line := &named[slices.IndexFunc(named, isUnidentified)], inferred[slices.IndexFunc(inferred, isUnconfirmed)]
		m.ID, m.Host = line.ID, line.Host
	}
	if unidentified >= unconfirmed {
		s.list = slices.Concat(named, otherInferred)
	} else {
		s.list = slices.Concat(otherNamed, inferred)
	}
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
