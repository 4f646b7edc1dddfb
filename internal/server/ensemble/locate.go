// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/consensus/zab"
)

// locateWithin bounds name resolution. Writes wait for it after a reconfig that changes the
// leader's host.
const locateWithin = time.Second

// locate finds out whether this leader's addresses in a new membership lead to where it
// listens. A name that does not resolve in time counts as a move, and another server takes
// over.
func (n *node) locate(ask zab.Locate) {
	n.helpers.Go(func() {
		ctx, cancel := context.WithTimeout(n.stop, locateWithin)
		defer cancel()
		n.events.put(zab.Located{Zxid: ask.Zxid, Same: samePlaces(ctx, ask.Was, ask.Now, n.opt.Ballots.ListenOnAllIPs)})
	})
}

// samePlaces reports whether every address in now reaches a server that listens at was, or
// everywhere.
func samePlaces(ctx context.Context, was, now []quorum.Addr, everywhere bool) bool {
	return !slices.ContainsFunc(now, func(a quorum.Addr) bool {
		ips := resolve(ctx, a.Host)
		return !slices.ContainsFunc(was, func(w quorum.Addr) bool {
			return w.QuorumPort == a.QuorumPort && (everywhere && isHere(netip.IPv6Unspecified(), ips) ||
				slices.ContainsFunc(resolve(ctx, w.Host), func(at netip.Addr) bool { return isHere(at, ips) }))
		})
	})
}

// isHere reports whether one of ips reaches the local address at, which may be a wildcard.
func isHere(at netip.Addr, ips []netip.Addr) bool {
	if !at.IsUnspecified() {
		return slices.Contains(ips, at)
	}
	own := ownAddrs()
	return slices.ContainsFunc(ips, func(ip netip.Addr) bool { return ip.IsLoopback() || slices.Contains(own, ip) })
}

// resolve returns the IP addresses of a host, or none on an error.
func resolve(ctx context.Context, host string) []netip.Addr {
	ips, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return nil
	}
	for i := range ips {
		ips[i] = ips[i].Unmap()
	}
	return ips
}

// ownAddrs are the IP addresses of this machine.
func ownAddrs() (out []netip.Addr) {
	nets, _ := net.InterfaceAddrs() // on an error no address counts as local
	for _, n := range nets {
		if p, err := netip.ParsePrefix(n.String()); err == nil {
			out = append(out, p.Addr().Unmap())
		}
	}
	return out
}

// reachable replaces wildcard addresses such as 0.0.0.0 in a new membership, since all servers
// will dial them. It uses the member's previous address, or the one it has connected from.
func (n *node) reachable(next *quorum.Config) *quorum.Config {
	for _, m := range next.Members {
		if m.Reach() != quorum.Nowhere {
			continue
		}
		before, _ := n.view.membership().Member(m.ID)
		named := m.Known(before.Addrs)
		if host := n.view.hostOf(m.ID); host != "" && named.Reach() == quorum.Nowhere {
			named = m.Known([]quorum.Addr{{Host: host, QuorumPort: m.Addrs[0].QuorumPort, ElectionPort: m.Addrs[0].ElectionPort}})
		}
		if named.Reach() == quorum.Nowhere {
			n.log.Warn("reconfig specifies a wildcard address for a server: run it again with the hostname",
				"sid", m.ID, "address", m.Addrs[0].Host)
			continue
		}
		n.log.Info("reconfig specifies a wildcard address for a server: using a reachable address instead",
			"sid", m.ID, "address", named.Addrs[0].Host)
		next = next.With(named)
	}
	return next
}
