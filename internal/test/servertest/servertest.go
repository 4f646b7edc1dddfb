// SPDX-License-Identifier: Apache-2.0

// Package servertest starts servers and ensembles for tests, in the test's process or
// in child processes. They listen on loopback and end with the test. A test that fails
// shows their logs. Package zktest is its public form.
//
//	s := servertest.Start(t, servertest.Options{Settings: map[string]string{"tickTime": "100"}})
//	c, err := zk.Connect(ctx, s.Addr())
//
//	e := servertest.NewEnsemble(t, "ppp", servertest.Options{})
//	e.Start()
//	e.Kill(e.Leader())
package servertest

import (
	"maps"
	"testing"

	"paddock/internal/config"
	"paddock/internal/server"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testport"
	"paddock/internal/test/testutil"
)

// Patience, Await and Log are those of testutil, so that the test of a server needs one import.
const Patience = testutil.Patience

var Await = testutil.Await

type Log = testutil.Log

// Options describe a server. The zero value is a server in this process with a fresh
// data directory, a tick of two seconds and all four-letter words.
type Options struct {
	Settings map[string]string // keys and values of zoo.cfg; "" leaves a key out
	JVMFlags string            // -D properties, as in SERVER_JVMFLAGS
	DataDir  string            // "" is a temporary directory

	// Command runs the server in a child process, as "Command... zoo.cfg". See Self.
	Command []string

	// Hooks are for a server in this process. A Logger replaces Server.Log. TLS and SASL
	// need Security.
	Hooks server.Options

	// Net, if not nil, carries the connections of servers in this process. See NewNetwork.
	Net *testnet.Network
}

// NewNetwork returns a network that closes with the test, after its servers.
func NewNetwork(t testing.TB, withSockets bool) *testnet.Network {
	n := testnet.New(withSockets)
	t.Cleanup(n.Close)
	return n
}

func (o Options) clientPort(t testing.TB) int {
	if o.Net == nil {
		return testport.Free(t)
	}
	port, err := o.Net.ClientPort()
	must(t, err)
	return port
}

func (o Options) peerPort(t testing.TB) int {
	if o.Net == nil {
		return testport.Free(t)
	}
	return o.Net.Port()
}

// settings returns Settings on top of the defaults.
func (o Options) settings() map[string]string {
	all := config.Embedded(o.DataDir).Base
	all["admin.enableServer"] = "false" // child processes would compete for its port
	maps.Copy(all, o.Settings)
	maps.DeleteFunc(all, func(_, value string) bool { return value == "" })
	return all
}

func (o Options) env(name string) string {
	if name == "SERVER_JVMFLAGS" {
		return o.JVMFlags
	}
	return ""
}

// Start starts a single server and waits until it serves.
func Start(t testing.TB, opt Options) *Server {
	t.Helper()
	s := New(t, opt)
	must(t, s.Start())
	return s
}

// Open starts a single server in this process, which the caller must close. It writes
// no zoo.cfg and keeps no log, so a test can afford thousands. DataDir must be set.
// With the setting clientPort=0 the server does not listen.
func Open(opt Options) (*server.Server, error) {
	src := config.Source{Base: opt.settings(), BaseName: "test", Env: opt.env}
	if opt.Settings["clientPort"] == "" {
		src.Flags = map[string]string{"clientPort": "0"} // as a flag, 0 is any free port
	} else if opt.Settings["clientPort"] == "0" {
		delete(src.Base, "clientPortAddress")
	}
	return open(src, opt.Hooks)
}

func open(src config.Source, hooks server.Options) (*server.Server, error) {
	cfg, err := config.Load(src)
	if err != nil {
		return nil, err
	}
	return server.New(cfg, hooks)
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
