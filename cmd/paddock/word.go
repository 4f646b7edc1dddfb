// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"crypto/tls"
	"strings"
	"time"

	"paddock/internal/status"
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
	return status.Asker{TLS: secure, Timeout: timeout, Limit: 64 << 10}.Ask(ctx, addr, word)
}
