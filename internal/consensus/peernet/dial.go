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

// dialAny dials all addrs at once and returns the first connection. After one dial has failed the others
// have dialGrace left, since an address in a partitioned network would use up the whole timeout.
func dialAny(ctx context.Context, addrs []string, dial func(context.Context, string) reached) reached {
	switch len(addrs) {
	case 0:
		return reached{err: errors.New("no address is known")}
	case 1:
		return dial(ctx, addrs[0])
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	return race(ctx, len(addrs), 0, func(ctx context.Context, i int) reached {
		r := dial(ctx, addrs[i])
		if r.err != nil {
			time.AfterFunc(dialGrace, cancel)
		}
		return r
	})
}

// race returns the first connection of n attempts. Each begins when one has failed, or stagger after the last.
func race(ctx context.Context, n int, stagger time.Duration, attempt func(context.Context, int) reached) reached {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan reached)
	var won reached
	var errs []error
	for begun, ended := 0, 0; ; {
		var next <-chan time.Time
		if i := begun; i < n && won.conn == nil {
			go func() { results <- attempt(ctx, i) }()
			begun++
			next = time.After(stagger)
		}
		if begun == ended {
			break
		}
		select {
		case <-next:
		case r := <-results:
			ended++
			switch {
			case r.err != nil:
				errs = append(errs, r.err)
			case won.conn == nil:
				won = r
				cancel()
			default:
				r.conn.Close()
			}
		}
	}
	if won.conn == nil {
		return reached{err: errors.Join(errs...)}
	}
	return won
}

// dial resolves addr and then connects within timeout; 0 leaves the limit to ctx. Resolving
// does not count, since a first lookup takes 5 s when the first name server is down.
func (o *Options) dial(ctx context.Context, addr string, timeout time.Duration) (net.Conn, error) {
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, err
	}
	if o.Names == nil || host == "" {
		return o.connect(ctx, []string{host}, port, timeout)
	}
	ips := o.Names.Addresses(ctx, host)
	if ips.Values == nil {
		return nil, unknownName(ips.Err)
	}
	// The last address may swallow packets, so a slow lookup that brings another one ends the attempt.
	untilMoved, cancel := untilClosed(ctx, ips.Moved)
	c, err := o.connect(untilMoved, ips.Values, port, timeout)
	hasMoved := untilMoved.Err() != nil && ctx.Err() == nil
	cancel()
	switch {
	case err != nil && hasMoved:
		return o.connect(ctx, o.Names.Addresses(ctx, host).Values, port, timeout)
	case err != nil && ips.Err != nil:
		return nil, fmt.Errorf("%w; used the last known IP address because the DNS lookup failed: %w",
			err, unknownName(ips.Err))
	}
	return c, err
}

// untilClosed returns a context that also ends when closed is closed.
func untilClosed(ctx context.Context, closed <-chan struct{}) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		select {
		case <-closed:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, cancel
}

// connect connects to one of the addresses of a name, and prefers the earlier ones.
func (o *Options) connect(ctx context.Context, ips []string, port string, timeout time.Duration) (net.Conn, error) {
	if len(ips) == 0 {
		return nil, errors.New("no address is known")
	}
	ctx, cancel := within(ctx, timeout)
	defer cancel()
	r := race(ctx, len(ips), headStart, func(ctx context.Context, i int) reached {
		c, err := o.dialTCP(ctx, net.JoinHostPort(ips[i], port))
		return reached{conn: c, err: err}
	})
	return r.conn, r.err
}

// within is context.WithTimeout, with no limit for 0.
func within(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	if timeout == 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, timeout)
}

func (o *Options) dialTCP(ctx context.Context, addr string) (net.Conn, error) {
	if o.Dial != nil {
		return o.Dial(ctx, addr)
	}
	d := net.Dialer{KeepAlive: -1}
	if o.KeepAlive {
		d.KeepAlive = 0
	}
	return d.DialContext(ctx, "tcp", addr)
}
