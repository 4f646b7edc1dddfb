// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"context"

	"paddock/internal/consensus/quorum"
)

// Probe opens a new connection to m's election port at its configured address, and returns why that fails.
// Open connections prove nothing about the next election: they outlast certificates, addresses and firewall rules.
// It sends no opening message, which would replace the connection in use, so it tests TLS but not SASL.
func (b *Ballots) Probe(ctx context.Context, m quorum.Member) error {
	ctx, cancel := context.WithTimeout(ctx, callWithin)
	defer cancel()
	r := dialAny(ctx, hostPorts(m.Addrs, electionPort), func(ctx context.Context, addr string) reached {
		raw, err := b.shared.dial(ctx, addr, 0)
		return reached{conn: raw, host: hostOf(addr), err: err}
	})
	if r.err != nil {
		return r.err
	}
	c, err := b.handshake(ctx, r.conn, r.host, 0, func(*opening) error { return nil })
	if err != nil {
		return err
	}
	return hangUp(c)
}
