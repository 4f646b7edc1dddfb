// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"time"
)

// startRelay returns a loopback address that leads to addr until ctx ends. Bytes take
// delay ± jitter in each direction, and stay in order.
func startRelay(ctx context.Context, addr string, delay, jitter time.Duration) (string, error) {
	l, err := net.Listen("tcp4", loopback(0))
	if err != nil {
		return "", err
	}
	context.AfterFunc(ctx, func() { l.Close() })
	go func() {
		for {
			near, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer near.Close()
				far, err := net.Dial("tcp4", addr)
				if err != nil {
					return
				}
				defer far.Close()
				var wg sync.WaitGroup
				wg.Go(func() { copyLate(far.(*net.TCPConn), near, delay, jitter) })
				copyLate(near.(*net.TCPConn), far, delay, jitter)
				wg.Wait()
			}()
		}
	}()
	return l.Addr().String(), nil
}

// copyLate passes on the bytes of from, and then its end. It reads on while earlier bytes are under way.
func copyLate(to *net.TCPConn, from net.Conn, delay, jitter time.Duration) {
	type packet struct {
		due  time.Duration
		data []byte
	}
	underWay := make(chan packet, 1024)
	go func() {
		defer close(underWay)
		for b := make([]byte, 64<<10); ; {
			n, err := from.Read(b)
			underWay <- packet{clock() + delay - jitter + rand.N(2*jitter+1), slices.Clone(b[:n])}
			if err != nil {
				return
			}
		}
	}()
	for p := range underWay {
		time.Sleep(p.due - clock())
		if _, err := to.Write(p.data); err != nil {
			from.Close()
		}
	}
	to.CloseWrite()
}
