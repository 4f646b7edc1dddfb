// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"log/slog"
	"net"
	"strconv"
	"strings"
	"time"

	"paddock/internal/config"
	"paddock/internal/server"
)

func announce(log *slog.Logger, cfg *config.Config, s *server.Server, took time.Duration) {
	r := s.Recovered
	log.Info("data loaded", "dataDir", cfg.DataDir, "dataLogDir", cfg.DataLogDir, "zxid", r.LastZxid, "transactions", r.Txns, "took", r.Took.Round(time.Microsecond))
	if cfg.IPv4Only {
		log.Info("wildcard listeners accept only IPv4 because of -Djava.net.preferIPv4Stack=true; "+
			"remove that flag to accept IPv6", "origin", cfg.Given[config.PreferIPv4Key].Origin.String())
	}
	if len(cfg.ACLSubtrees) > 0 {
		log.Info("the ACLs of listed znodes also apply below them", "acl.subtrees", strings.Join(cfg.ACLSubtrees, ","))
	}
	secure := s.SecureClientAddr()
	if secure != nil {
		log.Info("listening for TLS", "address", secure)
	}
	addr := cmp.Or(s.ClientAddr(), secure)
	if addr == nil { // the configuration has warned of it
		return
	}
	if cfg.Distributed() {
		log.Info("listening; clients are served when there is a leader", "address", addr, "myid", cfg.Ensemble.ServerID,
			"members", len(cfg.Ensemble.Members.Members), "ready_in", took.Round(time.Millisecond))
		return
	}
	if s.ClientAddr() == nil { // the shell would need certificates
		log.Info("serving", "address", addr, "ready_in", took.Round(time.Millisecond))
		return
	}
	log.Info("serving", "address", addr, "connect", "paddock cli -server "+reachable(addr)+" ls /", "ready_in", took.Round(time.Millisecond))
}

// reachable returns the address that a local client dials to reach addr.
func reachable(addr net.Addr) string {
	if t, ok := addr.(*net.TCPAddr); ok && t.IP.IsUnspecified() {
		return net.JoinHostPort("127.0.0.1", strconv.Itoa(t.Port))
	}
	return addr.String()
}
