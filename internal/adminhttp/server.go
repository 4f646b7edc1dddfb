// SPDX-License-Identifier: Apache-2.0

// Package adminhttp is the HTTP admin server: Apache's commands, health checks, profiles and the
// log's level (docs/admin-server.md). Package admin has the answers of most commands.
//
// A request that reads or replaces the data, closes connections or changes the log's level needs
// every permission on the root znode. No client can use up the server's file descriptors.
package adminhttp

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"paddock/internal/certs"
	"paddock/internal/config"
	"paddock/internal/secret"
	"paddock/internal/server"
)

// Server is a running admin server. Use Start.
type Server struct {
	zk      *server.Server
	cfg     *config.Config
	log     *slog.Logger
	level   *slog.LevelVar
	prefix  string // of the commands, without a final slash
	started time.Time

	http     http.Server
	listener net.Listener
	certs    *certs.Source // nil without TLS
	cancel   context.CancelFunc
	running  sync.WaitGroup // the listener and each connection
	open     atomic.Int32   // connections

	failures            secret.Failures
	snapshots, restores limiter
}

// maxConnections is half of the descriptors that the client port leaves free. A server that
// cannot open its log stops.
const maxConnections = 128

// Start serves zk on the address in cfg. level is that of log. The caller must call Close before
// it shuts zk down.
func Start(zk *server.Server, cfg *config.Config, log *slog.Logger, level *slog.LevelVar) (*Server, error) {
	set, meters := cfg.Admin, &zk.Meters().Admin
	s := &Server{zk: zk, cfg: cfg, log: log, level: level, started: time.Now(),
		prefix:    strings.TrimSuffix("/"+strings.Trim(set.CommandURL, "/"), "/"),
		snapshots: limiter{interval: cfg.AdminSnapshotInterval(), limited: &meters.SnapshotsLimited, failed: &meters.SnapshotErrors},
		restores:  limiter{interval: set.Interval, limited: &meters.RestoresLimited, failed: &meters.RestoreErrors}}
	host := cmp.Or(strings.Trim(set.Host, "[]"), "127.0.0.1")
	ln, err := net.Listen("tcp", net.JoinHostPort(host, strconv.Itoa(set.Port)))
	if err != nil {
		return nil, err
	}
	if s.listener, err = s.secure(ln); err != nil {
		ln.Close()
		return nil, fmt.Errorf("HTTPS: %w", err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	s.cancel = cancel
	s.http = http.Server{
		Handler: http.HandlerFunc(s.route), ConnState: s.track, ConnContext: withConn,
		BaseContext: func(net.Listener) context.Context { return ctx },
		ReadTimeout: set.IdleTimeout, WriteTimeout: set.IdleTimeout, MaxHeaderBytes: 16 << 10,
		ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelDebug), // any stranger can fail a handshake
	}
	s.running.Go(func() {
		if err := s.http.Serve(s.listener); err != http.ErrServerClosed {
			log.Error("the admin server has stopped", "err", err)
		}
	})
	return s, nil
}

// URL returns the address of the list of commands.
func (s *Server) URL() string {
	scheme := "http://"
	if s.cfg.Admin.ForceHTTPS {
		scheme = "https://"
	}
	return scheme + s.listener.Addr().String() + s.prefix
}

// Close closes all connections, and waits until no request uses the server.
func (s *Server) Close() {
	s.cancel()
	s.http.Close()
	s.running.Wait()
	if s.certs != nil {
		s.certs.Close()
	}
}

func (s *Server) track(c net.Conn, state http.ConnState) {
	switch state {
	case http.StateNew:
		s.running.Add(1)
		if s.open.Add(1) > maxConnections {
			c.Close()
		}
	case http.StateClosed:
		s.open.Add(-1)
		s.running.Done()
	}
}
