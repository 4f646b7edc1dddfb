// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"paddock/internal/config"
	"paddock/internal/config/shellenv"
	"paddock/internal/consensus/quorum"
	"paddock/internal/container/image"
	"paddock/internal/ops/probe/members"
	"paddock/internal/ops/probe/words"
	"paddock/internal/sys/sock"
)

// findServers fills e.servers and asks them. If only one is named, it adds the other members.
func (e *exam) findServers() {
	for i, file := range e.Files {
		if !slices.ContainsFunc(e.Files[:i], func(other string) bool { return config.SameFile(file, other) }) {
			e.addFile(file)
		}
	}
	addrs, unresolved := members.OwnAddrs(e.ctx, e.Client, e.Addrs)
	for _, err := range unresolved {
		e.report.Servers = append(e.report.Servers, Server{Name: err.Addr, Label: err.Addr, State: "not-asked"})
		e.find(warning, "server", &server{name: err.Addr}, "%s", err.Problem()).advise(err.Advice())
	}
	for _, addr := range addrs {
		if i := slices.IndexFunc(e.servers, func(s *server) bool { return e.listensAt(s, addr) }); i >= 0 {
			e.servers[i].addr, e.servers[i].ownAddr = addr, false // its certificate may need this name
		} else {
			e.servers = append(e.servers, &server{name: addr, addr: addr})
		}
	}
	e.askAll(e.servers)
	for _, s := range e.servers {
		// A zoo.cfg that was copied from another member may still have that member's client address.
		if s.cfg != nil && s.liveMembers != nil && s.liveID != s.cfg.Ensemble.ServerID && !e.isHere(s.clientHost()) {
			s.live = live{failed: map[string]error{"srvr": fmt.Errorf("%s belongs to %s", s.addr, s)}}
		}
	}
	if len(e.servers) == 1 && e.servers[0].members() != nil {
		others := e.otherMembers(e.servers[0])
		e.askAll(others)
		for _, s := range others {
			switch err := s.failed["srvr"]; {
			case words.HungUp(err):
				e.reportHangUp(note, s) // only a note, because the address may be a guess
			case words.TimedOut(err):
				e.find(warning, "server", s, "%s does not respond: %v", s, s.downError()).
					advise("Check whether the server or its host is stalled, or a firewall blocks its client port.")
			}
		}
		// A firewall may hide them from this machine alone. checkCoverage names them.
		e.servers = append(e.servers, slices.DeleteFunc(others, func(s *server) bool { return !s.up })...)
	}
}

func (e *exam) addFile(file string) {
	s := &server{name: file, container: image.Existing(e.Env, file)}
	bootstrapped := s.container != nil && s.container.Bootstrapped()
	cfg, err := shellenv.LoadConfig(config.Source{File: file, Env: e.Env, Bootstrapped: bootstrapped,
		Base: image.DefaultsFor(e.Environ, file), BaseName: "environment"})
	for _, w := range cfg.Warnings {
		if !slices.Contains(cfg.RoutineWarnings, w) {
			e.find(warning, "config", s, "%s", within(file, w)).advise("Correct or remove the setting. It takes effect at the next start.")
		}
	}
	problems, _ := errors.AsType[config.Problems](err)
	for _, p := range problems {
		switch {
		case p.Denied:
			e.reportDenied(s, "config", within(file, p.Error()), p.File)
		case filepath.Base(p.File) == "myid" && isMissing(filepath.Dir(p.File)):
			e.find(failure, "myid", s, "%v", p).
				advise(adviceNewMember + adviceRenamed + adviceMounts)
		case filepath.Base(p.File) == "myid":
			e.find(failure, "myid", s, "%v", p).advise(adviceMyID)
		default:
			e.find(failure, "config", s, "%s", within(file, p.Error())).advise("Correct this, or paddock does not start.")
		}
	}
	if err != nil {
		e.unchecked(s, "the configuration cannot be loaded", slices.Clone(Checks[2:])...)
		return
	}
	s.cfg, s.addr, s.ownAddr = cfg, e.ownAddr(cfg), true
	e.servers = append(e.servers, s)
}

// within removes the name of file from the front of a message about it.
func within(file, message string) string {
	if rest, ok := strings.CutPrefix(message, file+": "); ok {
		return rest
	}
	if rest, ok := strings.CutPrefix(message, file+":"); ok {
		return "line " + rest
	}
	return message
}

// listenAddr returns the client address that suits the doctor's use of TLS, or "".
func (e *exam) listenAddr(cfg *config.Config) string {
	if e.TLS != nil {
		return cmp.Or(cfg.Secure.Addr, cfg.ClientAddr)
	}
	return cfg.ClientAddr
}

// ownAddr returns the address to dial for a server on this machine, or "".
func (e *exam) ownAddr(cfg *config.Config) string {
	host, port, err := net.SplitHostPort(e.listenAddr(cfg))
	if err != nil || !isWildcard(host) {
		return e.listenAddr(cfg)
	}
	if own, ok := cfg.Ensemble.Members.Member(cfg.Ensemble.ServerID); ok && e.TLS != nil && e.isHere(own.Addrs[0].Host) {
		return net.JoinHostPort(own.Addrs[0].Host, port) // its certificate probably has this name
	}
	return net.JoinHostPort("127.0.0.1", port)
}

// listensAt reports whether addr leads to s.
func (e *exam) listensAt(s *server, addr string) bool {
	own := s.addr
	if s.cfg != nil {
		own = e.listenAddr(s.cfg)
	}
	ownHost, ownPort, _ := net.SplitHostPort(own)
	host, port, _ := net.SplitHostPort(addr)
	return port == ownPort && (e.sameHost(host, ownHost) || isWildcard(ownHost) && e.isHere(host))
}

// otherMembers returns the members in s's list whose client address is stated or likely.
func (e *exam) otherMembers(s *server) (others []*server) {
	id, _ := s.id()
	for _, m := range s.members().Members {
		if m.ID == id || m.Reach() != quorum.Network && !e.isHere(s.clientHost()) {
			continue
		}
		addr := members.ClientAddr(s.members(), m, e.TLS != nil, s.addr, e.sameHost)
		known := func(o *server) bool { return e.listensAt(o, addr) }
		if addr != "" && !known(s) && !slices.ContainsFunc(others, known) {
			others = append(others, &server{name: addr, addr: addr, listedAs: &m})
		}
	}
	return others
}

func hostPort(host string, port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }

func label(id int64) string { return fmt.Sprintf("server.%d", id) }

func isWildcard(host string) bool { return host == "" || net.ParseIP(host).IsUnspecified() }

// resolve returns the addresses of a host, or nil.
func (e *exam) resolve(host string) []netip.Addr {
	if ip, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{ip.Unmap()}
	}
	ips, known := e.hosts[host]
	if !known && host != "" {
		ctx, cancel := context.WithTimeout(e.ctx, sock.LookupTime)
		defer cancel()
		found, _ := e.lookup(ctx, "ip", host)
		for _, ip := range found {
			ips = append(ips, ip.Unmap())
		}
		e.hosts[host] = ips
	}
	return ips
}

func (e *exam) sameHost(a, b string) bool {
	return quorum.SameHost(a, b) ||
		slices.ContainsFunc(e.resolve(a), func(ip netip.Addr) bool { return slices.Contains(e.resolve(b), ip) })
}

// isHere reports whether a host is this machine.
func (e *exam) isHere(host string) bool {
	own, _ := e.interfaces()
	return slices.ContainsFunc(e.resolve(host), func(ip netip.Addr) bool {
		return ip.IsLoopback() || ip.IsUnspecified() || slices.ContainsFunc(own, func(a net.Addr) bool {
			n, ok := a.(*net.IPNet)
			return ok && n.IP.Equal(ip.AsSlice())
		})
	})
}
