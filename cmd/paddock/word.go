// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"paddock/zk"
)

// serverAddrs returns the addresses in a command's arguments, which may be connect strings.
func serverAddrs(ctx context.Context, args []string) ([]string, error) {
	if len(args) == 0 {
		return []string{"127.0.0.1:2181"}, nil
	}
	addrs, _, err := zk.LookupServers(ctx, strings.Join(args, ",")) // a chroot does not matter here
	return addrs, err
}

// tlsFunc returns the TLS configuration for a host. A nil tlsFunc means plain text.
type tlsFunc func(host string) *tls.Config

// askWord sends a four-letter word to a server and returns the answer, up to 64 KiB.
func askWord(ctx context.Context, addr, word string, secure tlsFunc, timeout time.Duration) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	dial := new(net.Dialer).DialContext
	if secure != nil {
		host, _, _ := net.SplitHostPort(addr)
		dial = (&tls.Dialer{Config: secure(host)}).DialContext
	}
	c, err := dial(ctx, "tcp", addr)
	if err != nil && secure != nil {
		return "", fmt.Errorf("%s: TLS: %w", addr, err)
	}
	if err != nil {
		return "", err
	}
	defer c.Close()
	defer context.AfterFunc(ctx, func() { c.Close() })()
	if _, err := io.WriteString(c, word); err != nil {
		return "", fmt.Errorf("%s: %w", addr, err)
	}
	b, err := io.ReadAll(io.LimitReader(c, 64<<10))
	if err != nil && ctx.Err() == context.DeadlineExceeded {
		return "", fmt.Errorf("%s: no answer within %v", addr, timeout)
	}
	if err != nil && len(b) == 0 {
		return "", fmt.Errorf("%s: %w", addr, err)
	}
	return string(b), nil
}
