// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"crypto/tls"
	"errors"
	"strings"
	"time"

	"paddock/internal/ops/words"
	"paddock/zk"
)

// serverAddrs returns the addresses in a command's arguments, which may be connect strings.
func serverAddrs(ctx context.Context, args []string) ([]string, error) {
	if len(args) == 0 {
		return []string{"127.0.0.1:2181"}, nil
	}
	var all []string
	for _, arg := range args {
		if strings.TrimSpace(strings.ReplaceAll(arg, ",", "")) == "" {
			continue
		}
		addrs, _, err := zk.LookupServers(ctx, arg) // a chroot does not matter here
		if err != nil {
			return nil, err
		}
		all = append(all, addrs...)
	}
	if len(all) == 0 {
		return nil, errors.New("the server list names no host: write host:port,host:port")
	}
	return all, nil
}

// tlsFunc returns the TLS configuration for a host. A nil tlsFunc means plain text.
type tlsFunc func(host string) *tls.Config

// askWord sends a four-letter word to a server and returns the answer, up to 64 KiB.
func askWord(ctx context.Context, addr, word string, secure tlsFunc, timeout time.Duration) (string, error) {
	return words.Asker{TLS: secure, Timeout: timeout, Limit: 64 << 10}.Ask(ctx, addr, word)
}
