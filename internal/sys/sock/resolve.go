// SPDX-License-Identifier: Apache-2.0

package sock

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"time"
)

// LookupTime bounds a name lookup, which must not count against the time limit of a connection. Each query takes 5 s
// longer for every name server that is down, and a name with search domains needs several.
const LookupTime = 30 * time.Second

// attemptDelay is how long a connection attempt runs alone, as in net.Dialer.
const attemptDelay = 300 * time.Millisecond

// Resolved is a host and port whose name has been looked up.
type Resolved struct {
	addr  string
	Addrs []string // IP:PORT, in the order in which Dial tries them; nil if there was nothing to look up
}

// Resolve looks up the host of addr. It leaves localhost, IP addresses and invalid addresses to Dial.
func Resolve(ctx context.Context, addr string) (Resolved, error) {
	r := Resolved{addr: addr}
	host, port, _ := net.SplitHostPort(addr)
	if _, err := netip.ParseAddr(host); err == nil || host == "" || IsLocalhost(host) {
		return r, nil
	}
	ctx, cancel := context.WithTimeout(ctx, LookupTime)
	defer cancel()
	ips, err := net.DefaultResolver.LookupHost(ctx, host)
	if err != nil {
		return r, &net.OpError{Op: "dial", Net: "tcp", Err: err} // as from net.Dial
	}
	for _, ip := range ips {
		r.Addrs = append(r.Addrs, net.JoinHostPort(ip, port))
	}
	return r, nil
}

// Dial returns the first connection that succeeds, or else the first error. It starts the next attempt when one fails
// or has run for attemptDelay, so an unreachable address or IP version costs no more than that.
func (r Resolved) Dial(ctx context.Context) (net.Conn, error) {
	if r.Addrs == nil {
		return Dial(ctx, "tcp", r.addr)
	}
	var d net.Dialer
	return race(ctx, otherFamilySecond(r.Addrs), d.DialContext)
}

// Split returns one Resolved for each address. It omits those of another IP version than the first, which usually
// belong to the same hosts, and may be unreachable.
func (r Resolved) Split() (each []Resolved) {
	for _, addr := range r.Addrs {
		if isIPv6(addr) == isIPv6(r.Addrs[0]) {
			each = append(each, Resolved{r.addr, []string{addr}})
		}
	}
	return each
}

func isIPv6(addr string) bool { return addr[0] == '[' }

// otherFamilySecond moves the first address of the other IP version to the second place.
func otherFamilySecond(addrs []string) []string {
	i := slices.IndexFunc(addrs, func(addr string) bool { return isIPv6(addr) != isIPv6(addrs[0]) })
	if i < 0 {
		return addrs
	}
	return slices.Concat(addrs[:1], addrs[i:i+1], addrs[1:i], addrs[i+1:])
}

type dialResult struct {
	conn net.Conn
	err  error
}

func race(ctx context.Context, addrs []string,
	dial func(ctx context.Context, network, addr string) (net.Conn, error)) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results, decided := make(chan dialResult), make(chan struct{})
	defer close(decided)
	attempt := func(addr string) {
		conn, err := dial(ctx, "tcp", addr)
		select {
		case results <- dialResult{conn, err}:
		case <-decided:
			if err == nil {
				conn.Close()
			}
		}
	}

	var firstErr error
	for started, failed := 0, 0; failed < len(addrs); {
		if started < len(addrs) {
			go attempt(addrs[started])
			started++
		}
		select {
		case <-time.After(attemptDelay):
		case result := <-results:
			if result.err == nil {
				return result.conn, nil
			}
			if failed == 0 {
				firstErr = result.err
			}
			failed++
		}
	}
	return nil, firstErr
}
