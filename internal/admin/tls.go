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
}

func (a *Admin) tls() TLS {
	if a.src.TLS == nil {
		return TLS{}
	}
	return a.src.TLS()
}

// port returns secureClientPort as conf shows it.
func (t TLS) port() int {
	if addr, ok := t.Addr.(*net.TCPAddr); ok {
		return addr.Port
	}
	return -1
}

func (t TLS) metrics() metrics {
	m := metrics{
		{"outstanding_tls_handshake", t.Handshakes},
		{"unsuccessful_handshake", t.Failed},
		{"tls_handshake_exceeded", t.Exceeded},
		{"cnxn_closed_without_zk_server_running", t.NotServing},
		{"non_mtls_local_conn_count", t.PlainLocal},
		{"non_mtls_remote_conn_count", t.PlainRemote},
	}
	left := func(key string, end time.Time) {
		if !end.IsZero() {
			m = append(m, pair{key, end.Unix() - time.Now().Unix()})
		}
	}
	left("paddock_client_certificate_seconds_left", t.ClientNotAfter)
	left("paddock_quorum_certificate_seconds_left", t.QuorumNotAfter)
	return m
}
