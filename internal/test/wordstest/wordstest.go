// SPDX-License-Identifier: Apache-2.0

// Package wordstest plays servers that answer four-letter words, without a network.
package wordstest

import (
	"context"
	"io"
	"net"
)

// Dial returns a dialer to servers that say what answer returns. It may be called concurrently.
func Dial(answer func(addr, word string) string) func(ctx context.Context, network, addr string) (net.Conn, error) {
	return func(_ context.Context, _, addr string) (net.Conn, error) {
		ours, theirs := net.Pipe()
		go func() {
			defer theirs.Close()
			word := make([]byte, 4)
			if _, err := io.ReadFull(theirs, word); err == nil {
				io.WriteString(theirs, answer(addr, string(word)))
			}
		}()
		return ours, nil
	}
}
