// SPDX-License-Identifier: Apache-2.0

package words

import (
	"context"
	"errors"
	"io"
	"net"

	"paddock/internal/sys/sock"
)

// AtLimit describes a server that responds only to the Client that AvoidLimit returns.
const AtLimit = "it is running, but this host has reached its connection limit (maxClientCnxns)"

// DialAlternate dials from a second loopback address. It reaches only this machine, and fails on
// systems that lack the address, such as macOS.
func DialAlternate(ctx context.Context, network, addr string) (net.Conn, error) {
	d := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2)}}
	return d.DialContext(ctx, network, addr)
}

// HungUp reports whether an error from Srvr means that the port accepted the connection and then closed it.
func HungUp(err error) bool {
	return err == ErrNotServer || errors.Is(err, io.EOF) || errors.Is(err, sock.ErrReset) || errors.Is(err, sock.ErrBroken)
}

// SrvrWithRetry is like Srvr, but tries once more if the server hangs up. A server that exits also resets its
// connections, so a single reset is no evidence of a connection limit.
func (c Client) SrvrWithRetry(ctx context.Context, addr string) (Srvr, error) {
	srvr, err := c.Srvr(ctx, addr)
	if HungUp(err) {
		return c.Srvr(ctx, addr)
	}
	return srvr, err
}

// AvoidLimit takes an error from SrvrWithRetry, and reports whether the per-address connection limit caused it.
// If so, it returns a Client that can still query the server. Otherwise it returns c.
func (c Client) AvoidLimit(ctx context.Context, addr string, err error) (_ Client, atLimit bool) {
	if c.DialAlternate == nil || !HungUp(err) {
		return c, false
	}
	alternate := c
	alternate.Dial = c.DialAlternate
	_, err = alternate.Srvr(ctx, addr)
	if err != nil && err != ErrNotServing {
		return c, false
	}
	return alternate, true
}
