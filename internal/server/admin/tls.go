// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"net"
	"time"
)

// TLS is the state of the server's TLS. The counters are those of conn.Counts.
type TLS struct {
	Addr net.Addr // of secureClientPort, or nil

	Handshakes, Failed, Exceeded, NotServing, PlainLocal, PlainRemote int64

	// When the server's certificates end; zero if it has none.
	ClientNotAfter, QuorumNotAfter time.Time
	// When the first authority or pinned certificate of its peers ends; zero if none is in use.
	ClientTrustNotAfter, QuorumTrustNotAfter time.Time
	// The result of the quorum certificate's handshake self-test.
	QuorumSelfTest int64
}

// port returns secureClientPort as conf shows it.
func (t TLS) port() int {
	if addr, ok := t.Addr.(*net.TCPAddr); ok {
		return addr.Port
	}
	return -1
}
