// SPDX-License-Identifier: Apache-2.0

package testdns

import (
	"context"
	"net"
	"sync"
	"time"
)

// A Zone is a resolver whose records and delay a test can change. It gives a name one address.
type Zone struct {
	mu        sync.Mutex
	addresses map[string]string
	delay     time.Duration
}

// Timeout is the delay from which on a lookup fails, as if no name server answered.
const Timeout = 10 * time.Second

// Set gives a name an address, or removes the name if that is "".
func (z *Zone) Set(name, address string) {
	z.mu.Lock()
	defer z.mu.Unlock()
	if z.addresses == nil {
		z.addresses = map[string]string{}
	}
	z.addresses[name] = address
}

// SetDelay sets how long the later lookups take.
func (z *Zone) SetDelay(d time.Duration) {
	z.mu.Lock()
	defer z.mu.Unlock()
	z.delay = d
}

// LookupHost is that of net.Resolver.
func (z *Zone) LookupHost(ctx context.Context, host string) ([]string, error) {
	if net.ParseIP(host) != nil {
		return []string{host}, nil
	}
	return z.find(ctx, host, func(name, address string) (string, bool) { return address, name == host })
}

// LookupAddr is that of net.Resolver.
func (z *Zone) LookupAddr(ctx context.Context, addr string) ([]string, error) {
	return z.find(ctx, addr, func(name, address string) (string, bool) { return name, address == addr })
}

func (z *Zone) find(ctx context.Context, asked string, match func(name, address string) (string, bool)) ([]string, error) {
	z.mu.Lock()
	delay := z.delay
	var found []string
	for name, address := range z.addresses {
		if value, ok := match(name, address); ok && address != "" {
			found = append(found, value)
		}
	}
	z.mu.Unlock()
	select {
	case <-time.After(delay):
	case <-ctx.Done():
	}
	switch {
	case delay >= Timeout || ctx.Err() != nil:
		return nil, &net.DNSError{Err: "i/o timeout", Name: asked, IsTimeout: true}
	case found == nil:
		return nil, &net.DNSError{Err: "no such host", Name: asked, IsNotFound: true}
	}
	return found, nil
}
