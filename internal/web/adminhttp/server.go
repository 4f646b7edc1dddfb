// SPDX-License-Identifier: Apache-2.0

// Package adminhttp is the HTTP admin server: Apache's commands, health checks, profiles and the
// log's level (docs/reference/admin-server.md). Package admin has the answers of most commands.
//
// The table routes says what each request needs, and package access decides whether a caller has it.
package adminhttp

import (
	"cmp"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"paddock/internal/config"
	"paddock/internal/security/secret"
	"paddock/internal/server"
	"paddock/internal/web/httpport"
)

// Server is a running admin server. Use Start.
type Server struct {
	zk      *server.Server
	cfg     *config.Config
	log     *slog.Logger
	level   *slog.LevelVar
	prefix  string // of the commands, without a final slash
	started time.Time

	port *httpport.Port

	failures            secret.Failures
	snapshots, restores limiter
}

// Start serves zk on the address in cfg. level is that of log. The caller must call Close before
// it shuts zk down.
func Start(zk *server.Server, cfg *config.Config, log *slog.Logger, level *slog.LevelVar) (*Server, error) {
	return StartOn(nil, zk, cfg, log, level)
}

// StartOn is like Start, but opens the port with listen unless that is nil.
func StartOn(listen httpport.ListenFunc, zk *server.Server, cfg *config.Config, log *slog.Logger, level *slog.LevelVar) (*Server, error) {
	set, meters := cfg.Admin, &zk.Meters().Admin
	s := &Server{zk: zk, cfg: cfg, log: log, level: level, started: time.Now(),
		prefix:    strings.TrimSuffix("/"+strings.Trim(set.CommandURL, "/"), "/"),
		snapshots: limiter{interval: cfg.AdminSnapshotInterval(), limited: &meters.SnapshotsLimited, failed: &meters.SnapshotErrors},
		restores:  limiter{interval: cfg.AdminRestoreInterval(), limited: &meters.RestoresLimited, failed: &meters.RestoreErrors}}
	host := cmp.Or(strings.Trim(set.Host, "[]"), "127.0.0.1")
	secure, err := s.secure()
	if err != nil {
		return nil, fmt.Errorf("HTTPS: %w", err)
	}
	s.port, err = httpport.Open(httpport.Options{
		Addr: net.JoinHostPort(host, strconv.Itoa(set.Port)), Handler: http.HandlerFunc(s.serveHTTP), Logger: log,
		Listen: listen, Secure: secure, Timeout: set.IdleTimeout, MaxHeaderBytes: 16 << 10,
		AllowedHosts: set.AllowedHosts, Probes: []string{livez, readyz},
	})
	if err != nil {
		return nil, err
	}
	return s, nil
}

// URL returns the address of the list of commands.
func (s *Server) URL() string {
	scheme := "http://"
	if s.cfg.Admin.ForceHTTPS {
		scheme = "https://"
	}
	return scheme + s.port.Addr().String() + s.prefix
}

// Close closes all connections, and waits until no request uses the server.
func (s *Server) Close() {
	s.port.Close()
}
