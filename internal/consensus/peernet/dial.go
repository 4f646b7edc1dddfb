// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"

	"paddock/internal/consensus/quorum"
)

func hostPort(host string, port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }

// hostOf returns the host of host:port. An empty one is this machine.
func hostOf(addr string) string {
	host, _, _ := net.SplitHostPort(addr)
	return cmp.Or(host, "localhost")
}

// hostPorts returns host:port for each of a server's addresses.
func hostPorts(addrs []quorum.Addr, port func(quorum.Addr) int) (out []string) {
	for _, a := range addrs {
		out = append(out, hostPort(a.Host, port(a)))
	}
	return out
}

func electionPort(a quorum.Addr) int { return a.ElectionPort }
func quorumPort(a quorum.Addr) int   { return a.QuorumPort }

// unknownName adds to a "no such host" error where the name was looked up. A static binary
// does not use the system's other name services.
func unknownName(err error) error {
	if dns := (*net.DNSError)(nil); errors.As(err, &dns) && dns.IsNotFound {
		return fmt.Errorf("%w (neither DNS nor /etc/hosts has the name)", err)
	}
	return err
}

const dialGrace = 500 * time.Millisecond

// dialAny dials all addrs at once and returns the first connection and its host. After one dial
// has failed the others have dialGrace left, since an address in a partitioned network would
// use up the whole timeout.
func dialAny(ctx context.Context, addrs []string, dial func(context.Context, string) (net.Conn, error)) (net.Conn, string, error) {
	switch len(addrs) {
	case 0:
		return nil, "", errors.New("no address is known")
	case 1:
		c, err := dial(ctx, addrs[0])
		return c, hostOf(addrs[0]), err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type result struct {
		c    net.Conn
		addr string
		err  error
	}
	results := make(chan result)
	for _, addr := range addrs {
		go func() {
			c, err := dial(ctx, addr)
			results <- result{c, addr, err}
		}()
	}
	var won result
	var errs []error
	for range addrs {
		switch r := <-results; {
		case r.err != nil:
			errs = append(errs, r.err)
			time.AfterFunc(dialGrace, cancel)
		case won.c == nil:
			won = r
			cancel()
		default:
			r.c.Close()
		}
	}
	if won.c == nil {
		return nil, "", errors.Join(errs...)
	}
	return won.c, hostOf(won.addr), nil
}

// dial resolves addr and then connects within timeout; 0 leaves the limit to ctx. Resolving
// does not count, since it takes 5 s when the first name server is down.
func (o *Options) dial(ctx context.Context, addr string, timeout time.Duration) (c net.Conn, err error) {
	if o.Dial != nil {
		if timeout > 0 {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, timeout)
			defer cancel()
		}
		return o.Dial(ctx, addr)
	}
	d := net.Dialer{KeepAlive: -1}
	if o.KeepAlive {
		d.KeepAlive = 0
	}
	if timeout == 0 {
		return d.DialContext(ctx, "tcp", addr)
	}
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, err
	}
	ips, err := net.DefaultResolver.LookupIPAddr(ctx, host)
	if err != nil {
		return nil, unknownName(err)
	}
	d.Timeout = timeout / time.Duration(len(ips))
	for _, ip := range ips {
		if c, err = d.DialContext(ctx, "tcp", net.JoinHostPort(ip.String(), port)); err == nil {
			break
		}
	}
	return c, err
}
