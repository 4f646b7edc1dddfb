// SPDX-License-Identifier: Apache-2.0

// Package zktest runs a real ZooKeeper server or ensemble inside a Go test. It needs no
// Java and no child process, and serves any client.
//
//	s := zktest.Start(t)
//	c := s.Connect() // or pass s.Addr() to another client
//	s.Expire(c.SessionID())
//
//	e := zktest.Ensemble(t, 3)
//	e.Leader().Kill()
//
// Servers listen on loopback, on ports that the system chooses, and keep their data in
// memory. They stop when the test ends, and their logs are printed if it fails. They
// change no process-wide settings, so any number can run in parallel tests.
//
// All methods are safe for concurrent use. A method that cannot do its work within 40
// seconds calls t.Fatal.
package zktest

import (
	"maps"
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/zktest/internal/setup"
)

// An Option configures the servers started by [Start] or [Ensemble].
type Option func(*setup.Options)

func newOptions(opts []Option) setup.Options {
	o := setup.Options{Settings: map[string]string{
		"tickTime": "500", "maxSessionTimeout": "60000",
		"maxClientCnxns": "0", "extendedTypesEnabled": "true",
		"preAllocSize": "0", // zeros would take memory, and hide a full disk
	}}
	for _, opt := range opts {
		opt(&o)
	}
	return o
}

// WithSetting sets a key of zoo.cfg. These defaults differ from those of a server in
// production: tickTime=500, maxSessionTimeout=60000, maxClientCnxns=0, preAllocSize=0,
// extendedTypesEnabled=true and 4lw.commands.whitelist=*. An ensemble has initLimit=40,
// syncLimit=4 and standaloneEnabled=false. Keys that have no effect are reported in the
// test's log.
//
// The test fails if the key is clientPort, clientPortAddress, dataDir or dataLogDir: the
// package chooses these. It also fails for audit.enable, since there is no audit log.
// TLS and SASL need [paddock/zktest/secure.Enable].
func WithSetting(key, value string) Option { return func(o *setup.Options) { o.Settings[key] = value } }

// WithSettings is like [WithSetting] for several keys.
func WithSettings(settings map[string]string) Option {
	return func(o *setup.Options) { maps.Copy(o.Settings, settings) }
}

// WithTempDir keeps logs and snapshots in a temporary directory instead of memory. See
// [Server.DataDir].
func WithTempDir() Option { return func(o *setup.Options) { o.TempDir = true } }

// WithoutSockets makes the servers use in-memory connections instead of opening ports, so
// that they can run on the virtual time of a [testing/synctest] bubble. Clients must
// connect through the Connect or Dial method of the [Server] or [Cluster].
func WithoutSockets() Option { return func(o *setup.Options) { o.WithoutSockets = true } }

// Start starts a standalone server and blocks until it is ready for clients.
func Start(t testing.TB, opts ...Option) *Server {
	t.Helper()
	g := newGroup(t, newOptions(opts))
	if g.opt.TempDir {
		g.start(servertest.New(t, g.serverOptions()))
	} else {
		g.start(servertest.NewWithoutFiles(t, g.serverOptions()))
	}
	return g.servers[0]
}

// Ensemble starts n voting servers with ids 1 to n, and blocks until they have elected a
// leader and all are ready for clients.
func Ensemble(t testing.TB, n int, opts ...Option) *Cluster {
	t.Helper()
	if n < 1 {
		t.Fatalf("zktest: an ensemble cannot have %d servers", n)
	}
	defaults := []Option{WithSetting("initLimit", "40"), WithSetting("syncLimit", "4"), WithSetting("standaloneEnabled", "false")}
	g := newGroup(t, newOptions(append(defaults, opts...)))
	g.start(servertest.NewEnsemble(t, strings.Repeat("p", n), g.serverOptions()).Servers...)
	g.leader()
	return &Cluster{g}
}
