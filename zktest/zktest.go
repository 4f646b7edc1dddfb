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
// memory. They end with the test, and a test that fails shows their logs. They change no
// setting of the process, so any number can run in parallel tests.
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

// An Option changes the servers of [Start] or [Ensemble].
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
// syncLimit=4 and standaloneEnabled=false. The test's log names the keys without effect.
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

// WithoutSockets opens no port, so that the servers can run on the virtual time of a
// [testing/synctest] bubble. Clients must use the method Connect or Dial.
func WithoutSockets() Option { return func(o *setup.Options) { o.WithoutSockets = true } }

// Start starts a single server, and returns when it serves.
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

// Ensemble starts n voting servers with the ids 1 to n, and returns when all serve.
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
