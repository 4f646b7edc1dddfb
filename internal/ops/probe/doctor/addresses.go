// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"

	"paddock/internal/consensus/diag"
	"paddock/internal/consensus/quorum"
	"paddock/internal/data/datadir"
	"paddock/internal/ops/probe/words"
)

const (
	adviceMyID = "Write the N of this server's own server.N line into myid, or correct the line. Then restart the server."
	adviceDNS  = "Correct the name, DNS or /etc/hosts."
)

// checkID compares a server's id with its file, its machine and the place where others expect it.
func (e *exam) checkID(s *server) {
	id, _ := s.id()
	if s.listedAs != nil && s.listedAs.ID != id {
		e.find(failure, "myid", s, "this is the address of %s, but the server has the id %d", label(s.listedAs.ID), id).advise(adviceMyID)
	}
	if s.cfg == nil || !s.cfg.Distributed() {
		return
	}
	set := &s.cfg.Ensemble
	if id != set.ServerID {
		e.find(failure, "myid", s, "myid is %d, but the server at %s runs with the id %d", set.ServerID, s.addr, id).advise(adviceMyID)
	}
	own, listed := set.Members.Member(set.ServerID)
	if !listed || e.runsHere(own) {
		return
	}
	host := own.Addrs[0].Host
	switch i := slices.IndexFunc(set.Members.Members, e.runsHere); {
	case i >= 0:
		e.find(failure, "myid", s, "myid is %d, which belongs to %s, but this machine has the address of %s",
			own.ID, host, label(set.Members.Members[i].ID)).advise(adviceMyID)
	case e.resolve(host) == nil:
		e.find(failure, "addresses", s, "the server's own name %s does not resolve", host).advise(adviceDNS)
	case !set.ListenOnAllIPs:
		e.find(failure, "myid", s, "myid is %d, but %s is not an address of this machine", own.ID, host).
			advise(adviceMyID + " Behind NAT, set quorumListenOnAllIPs=true.")
	}
}

func (s *server) clientHost() string {
	host, _, _ := net.SplitHostPort(s.addr)
	return host
}

func (e *exam) runsHere(m quorum.Member) bool {
	return slices.ContainsFunc(m.Addrs, func(a quorum.Addr) bool { return e.isHere(a.Host) })
}

// checkAddresses checks the server lines that are in use, and those for the next start.
func (e *exam) checkAddresses(s *server) {
	if s.liveMembers != nil {
		e.checkLines(s, s.liveID, s.liveMembers)
	}
	if s.cfg == nil {
		return
	}
	e.checkClashes(s, ownPorts(s))
	if clash := s.cfg.ClientPortClash(); clash != nil {
		e.find(failure, "addresses", s, "%v", clash).
			advise("The server cannot start until this is fixed. With reconfigEnabled, pass the corrected line to reconfig -add. " +
				"If the server is down, also edit its dynamicConfigFile.")
	}
	if host := s.clientHost(); s.isDown() && !e.isHere(host) && !e.hasError(s, "myid", "addresses") {
		e.find(failure, "addresses", s, "the client port is set to listen on %s, which is not an address of this machine", host).
			advise("Correct clientPortAddress, secureClientPortAddress or the client address in its server.N line. Then start the server.")
	}
	if s.cfg.Distributed() {
		e.checkLines(s, s.cfg.Ensemble.ServerID, s.cfg.Ensemble.Members)
	}
}

func (e *exam) checkLines(s *server, id int64, members *quorum.Config) {
	const advice = "Use a hostname that the other servers can reach, or correct /etc/hosts. To listen on every address, set quorumListenOnAllIPs=true."
	spread := slices.ContainsFunc(members.Members, func(m quorum.Member) bool { return e.reach(s, m) == quorum.Network })
	var ports []port
	for _, m := range members.Members {
		ports = append(ports, portsOf(m)...)
		switch reach, host := e.reach(s, m), m.Addrs[0].Host; {
		case reach == quorum.Nowhere && m.ID == id:
			level := warning
			if e.allArePaddock(members) {
				level = note
			}
			e.find(level, "addresses", s, "its own line %s has the address %s, which other servers may receive and cannot dial",
				label(id), host).advise("Behind NAT, keep that line. Otherwise, use a hostname that the other servers can reach, " +
				"and set quorumListenOnAllIPs=true to listen on every address.")
		case m.ID == id && (s.cfg == nil || s.cfg.Ensemble.ListenOnAllIPs): // it may listen elsewhere too
		case reach != quorum.Network && spread:
			e.find(failure, "addresses", s, "%s has the address %s, which resolves to a loopback or wildcard address here, so it is unreachable from other machines", label(m.ID), host).advise(advice)
		}
	}
	e.checkClashes(s, ports)
}

// allArePaddock reports whether every member is known to be a running paddock server.
func (e *exam) allArePaddock(members *quorum.Config) bool {
	mayBeApache := func(s *server) bool { return !s.Paddock }
	return len(e.servers) >= len(members.Members) && !slices.ContainsFunc(e.servers, mayBeApache)
}

// reach is m.Reach, but on s's machine it also knows the names of loopback addresses.
func (e *exam) reach(s *server, m quorum.Member) quorum.Reach {
	if s.cfg != nil && slices.ContainsFunc(e.resolve(m.Addrs[0].Host), netip.Addr.IsLoopback) {
		return quorum.Machine
	}
	return m.Reach()
}

// port is an address on which a server listens.
type port struct {
	name, host string
	number     int
	everywhere bool // on all addresses of this machine
}

func portsOf(m quorum.Member) (ports []port) {
	add := func(kind, host string, number int) {
		ports = append(ports, port{name: "the " + kind + " port of " + label(m.ID), host: host, number: number})
	}
	for _, a := range m.Addrs {
		add("quorum", a.Host, a.QuorumPort)
		add("election", a.Host, a.ElectionPort)
	}
	// A client address such as localhost is relative to the member's machine.
	if c := m.Client; c != nil && (isWildcard(c.Host) || c.Host == m.Addrs[0].Host) {
		add("client", m.Addrs[0].Host, c.Port)
	}
	return ports
}

// ownPorts returns the ports without which a server cannot run.
func ownPorts(s *server) (ports []port) {
	c := s.cfg
	if own, ok := c.Ensemble.Members.Member(c.Ensemble.ServerID); ok && c.Distributed() {
		own.Client = nil // ClientAddr has it
		ports = portsOf(own)
	}
	if c.ClientAddr != "" {
		ports = append(ports, port{"clientPort", c.ClientPortAddress, c.ClientPort, isWildcard(c.ClientPortAddress)})
	}
	if c.Secure.Addr != "" && c.Secure.Port != c.ClientPort {
		ports = append(ports, port{"secureClientPort", c.Secure.Host, c.Secure.Port, isWildcard(c.Secure.Host)})
	}
	return ports
}

func (e *exam) checkClashes(s *server, ports []port) {
	for i, a := range ports {
		for _, b := range ports[i+1:] {
			if a.number == b.number && a.name != b.name && (a.everywhere || b.everywhere || e.sameHost(a.host, b.host)) {
				e.find(failure, "addresses", s, "%s and %s are both %s", a.name, b.name, hostPort(a.host, a.number)).
					advise("Give each its own host or port.")
			}
		}
	}
}

// checkPorts looks for other processes on the ports of a server that does not answer. It dials,
// because listening could make a starting server fail.
func (e *exam) checkPorts(s *server) {
	if !s.isDown() || e.skips("ports") || e.hasError(s, "addresses") { // a server listens while it waits for its name to resolve
		return
	}
	running, _ := datadir.ReadServerNote(s.cfg.DataDir)
	if addr := cmp.Or(running.Addr, running.SecureAddr); addr != "" {
		if words.HungUp(s.failed["srvr"]) && !e.skips("server") { // checkState reports it
			return
		}
		if e.probe(s.addr) != nil {
			e.find(failure, "ports", s, "nothing responds at %s, and dataDir is in use by a server that listens on %s", s.addr, addr).
				advise("If that is this server, restart it to apply zoo.cfg, or check the firewall. Otherwise give each server its own dataDir.")
			return
		}
	}
	for _, p := range slices.Backward(ownPorts(s)) { // client ports first
		if isWildcard(p.host) {
			p.host = "127.0.0.1"
		}
		if addr := hostPort(p.host, p.number); e.isHere(p.host) && e.probe(addr) == nil {
			e.find(failure, "ports", s, "the server does not respond, but a process is listening on %s, %s (%v)", p.name, addr, s.failed["srvr"]).
				advise("Find it with ss -ltnp. If it is another program, stop it or change the port. If it is another member, check myid. " +
					"If it is this server, it is starting, hangs, requires TLS or has too many connections: read its log.")
			return
		}
	}
}

// checkPeers dials the ports that this member needs: all election ports, and the leader's quorum port.
func (e *exam) checkPeers(s *server) {
	knowsWhy := s.role() == "" && s.notReady != "" && !e.skips("server") // checkState reports the server's own reason
	failsSecurity := s.reason.kind == diag.QuorumSecurity                // that advice omits stopped peers
	if !s.cfg.Distributed() || e.skips("peers") || (knowsWhy && !failsSecurity) {
		return
	}
	var ports []port
	for _, m := range s.cfg.Ensemble.Members.Members {
		if m.ID == s.cfg.Ensemble.ServerID || e.reportsDown(m) {
			continue
		}
		leads := slices.ContainsFunc(e.withRole("leader"), hasID(m.ID))
		for _, a := range m.Addrs {
			ports = append(ports, port{name: "the election port of " + label(m.ID), host: a.Host, number: a.ElectionPort})
			if leads && s.role() == "" {
				ports = append(ports, port{name: "the quorum port of the leader, " + label(m.ID) + ",", host: a.Host, number: a.QuorumPort})
			}
		}
	}
	errs := make([]error, len(ports))
	words.InParallel(len(ports), func(i int) { errs[i] = e.probe(hostPort(ports[i].host, ports[i].number)) })
	for i, err := range errs {
		advice := "If that server is down, read its log and start it. Otherwise check its server.N line and the firewall, in both directions."
		if _, ok := errors.AsType[*net.DNSError](err); ok {
			advice = adviceDNS
		}
		if err != nil {
			f := e.find(failure, "peers", s, "%s is unreachable: %v", ports[i].name, err)
			f.advise(advice)
			// An unreachable peer does not explain a stopped server, and may be a symptom of a bad certificate.
			f.secondary = s.isDown() || e.badQuorumCert
		}
	}
}

// reportsDown reports whether m has a finding of its own because it does not respond.
func (e *exam) reportsDown(m quorum.Member) bool {
	return !e.skips("server") && slices.ContainsFunc(e.servers, func(s *server) bool {
		host := s.clientHost()
		onItsHost := !e.isHere(host) && e.sameHost(host, m.Addrs[0].Host)
		return s.isDown() && (hasID(m.ID)(s) || onItsHost)
	})
}

// probe connects to addr and sends nothing.
func (e *exam) probe(addr string) error {
	plain, err := words.Client{Dial: e.dial}.Resolve(e.ctx, addr)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(e.ctx, e.Timeout)
	defer cancel()
	c, err := plain.Connect(ctx, addr)
	if err == nil {
		c.Close()
	}
	return err
}
