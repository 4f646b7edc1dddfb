// SPDX-License-Identifier: Apache-2.0

// Package admin answers questions about a running server.
//
// Each command is one row of a table: its name, and a function that collects the answer. An
// answer is a value that formats itself. FourLetter serves the table on the client port.
//
//	FourLetter("srvr") ── whitelist ── commands["srvr"] ── serverStatus ── text
//
// The texts have the shape of Apache's 3.9, line by line, because scripts and
// exporters read them; the values are this server's.
package admin

import (
	"context"
	"net"
	"sync/atomic"
	"time"

	"paddock/internal/config"
	"paddock/internal/ensemble"
	"paddock/internal/pipeline"
)

// Source supplies the data for the answers. Its functions must be safe for concurrent use.
type Source struct {
	Pipeline *pipeline.Pipeline
	Config   *config.Config
	Started  time.Time
	Version  string // of paddock, such as 0.1.0

	OpenConnections func() int   // of the client ports, those without a session included
	Rejected        func() int64 // connections refused for maxClientCnxns or maxCnxns
	Fsyncs          func() int64 // of the transaction log
	Snapshots       func() int64 // written since start

	// Connections visits every connection, including those without a session.
	Connections func(visit func(*pipeline.Client))
	// FsyncTime returns the total duration of the log's fsyncs.
	FsyncTime func() time.Duration

	// Failure returns the error that has stopped the server, or nil.
	Failure func() error

	// The remaining fields may be nil.

	// Ensemble returns the server's state in its ensemble. It is nil on a single server.
	Ensemble func() ensemble.Health
	// HandOver transfers leadership to another server. It is nil on a single server.
	HandOver func(ctx context.Context) (ensemble.Handed, error)
	// ClientAddr returns the address of the client port, which the system may have chosen. It
	// returns nil until the port is open.
	ClientAddr func() net.Addr
	// TLS returns the state of TLS.
	TLS func() TLS
}

// Admin answers commands. Use New.
type Admin struct {
	src   Source
	built time.Time
	words *atomic.Int64 // four-letter words received: each counts as one packet
}

// New returns an Admin on src.
func New(src Source) *Admin { return &Admin{src: src, built: buildTime(), words: new(atomic.Int64)} }

// OnPort returns an Admin that lists only the connections of one port, as Apache's server
// does. So the plain port does not show the addresses of TLS clients.
func (a *Admin) OnPort(connections func(visit func(*pipeline.Client))) *Admin {
	b := *a
	b.src.Connections = connections
	return &b
}
