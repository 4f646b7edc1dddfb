// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/consensus/zab"
	"paddock/internal/sys/duration"
)

// A leader opens its quorum port when its own election ends, up to 200 ms after this server's.
// Apache's server tries 5 times, RetryDelay apart. Dial tries for as long but more often,
// since no client is served meanwhile.
const (
	retryDelay     = 100 * time.Millisecond // the default
	dialFirstPause = 5 * time.Millisecond
	delaysInAll    = 5
	triesPerDelay  = 5
)

// Dial connects to a leader within timeout, trying all its addresses repeatedly
// (docs/protocol/quorum.md#timeouts). It does not block: Up or Down follows for the returned
// link. Close cancels it. After Shutdown it returns 0.
func (l *Links) Dial(leader quorum.Member, timeout time.Duration) zab.LinkID {
	return l.dial(target{"leader", leader, quorumPort}, cmp.Or(l.opt.RetryDelay, retryDelay), timeout)
}

// DialMaster connects an observer to an observer master. It tries only once, since there are
// other masters.
func (l *Links) DialMaster(master quorum.Member, port int, timeout time.Duration) zab.LinkID {
	return l.dial(target{"observer master", master, func(quorum.Addr) int { return port }}, 0, timeout)
}

// target is the server that a learner dials.
type target struct {
	role string
	quorum.Member
	port func(quorum.Addr) int
}

// dial keeps trying for delaysInAll times delay, or tries once if delay is 0.
func (l *Links) dial(to target, delay, timeout time.Duration) zab.LinkID {
	k := l.newLink(true)
	l.register(k, func() { l.connect(k, to, delay, timeout) })
	return k.id
}

// connect makes the connection and becomes its reader.
func (l *Links) connect(k *link, to target, delay, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(k.ctx, timeout)
	c, err := l.open(ctx, to, delay, timeout)
	cancel()
	if err == nil {
		if err = k.connected(c); err == nil {
			k.run(nil)
			return
		}
		c.Close()
	}
	k.end(err)
	l.forget(k)
	l.opt.Down(k.id, fmt.Errorf("%s %d: %w", to.role, to.ID, k.why()))
}

// open connects to a server, at its configured address or at that of its call, and logs in.
func (l *Links) open(ctx context.Context, to target, delay, timeout time.Duration) (net.Conn, error) {
	way := route{addrs: hostPorts(to.Addrs, to.port)}
	way.call = func() Call {
		if l.opt.Call == nil {
			return Call{}
		}
		return l.opt.Call(to.ID)
	}
	way.configured = func(ctx context.Context) reached {
		return dialAny(ctx, way.addrs, func(ctx context.Context, addr string) reached {
			return l.dialOne(ctx, addr, delay, way)
		})
	}
	r := l.reach(ctx, way)
	if r.err != nil {
		return nil, r.err
	}
	return l.finish(ctx, r, timeout, func(o *opening) error { return l.login(o, ServiceHost(to.Member)) })
}

func (l *Links) dialOne(ctx context.Context, addr string, delay time.Duration, way route) reached {
	longest, left := max(delay/triesPerDelay, time.Millisecond), delaysInAll*delay
	for wait := min(dialFirstPause, longest); ; wait = min(2*wait, longest) {
		r := l.dialConfigured(ctx, addr, 0, way)
		if r.err == nil || left <= 0 || !duration.Sleep(ctx, wait) {
			return r
		}
		left -= wait
	}
}
