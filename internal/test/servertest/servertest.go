// SPDX-License-Identifier: Apache-2.0

// Package servertest starts servers and ensembles for tests. They end with the test, and a test
// that fails shows their logs. Package zktest is its public form.
//
// Inside a Bubble the servers run on virtual time, with the network and the disk in memory:
//
//	servertest.Bubble(t, func(t *testing.T) {
//		e := servertest.NewEnsemble(t, "ppp", servertest.Options{})
//		e.Start()
//		e.Kill(e.Leader())
//		c := servertest.Connect(t, e.Addr())
//	})
//
// Outside, they listen on loopback and write to a temporary directory, in the test's process or
// in child processes.
package servertest

import (
	"context"
	"maps"
	"testing"
	"time"

	"paddock/internal/config"
	"paddock/internal/server"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testport"
	"paddock/internal/test/testutil"
	"paddock/zk"
)

// Patience, Await and Log are those of testutil, so that the test of a server needs one import.
const Patience = testutil.Patience

var Await = testutil.Await

type Log = testutil.Log

// Bubble runs a test on virtual time. See testnet.Bubble.
var Bubble = testnet.Bubble

// SessionTimeout is that of Connect. A session on real time outlasts the stalls of a busy machine with it.
const SessionTimeout = 30 * time.Second

// Options describe a server. The zero value is a server in this process with a fresh
// data directory, a tick of two seconds and all four-letter words.
type Options struct {
	Settings map[string]string // keys and values of zoo.cfg; "" leaves a key out
	JVMFlags string            // -D properties, as in SERVER_JVMFLAGS
	DataDir  string            // "" is a temporary directory

	// OnDisk keeps the data of a server in a Bubble in real files, for a test that gives them to
	// a tool. A DataDir has the same effect.
	OnDisk bool

	// LosesFiles means that the test may delete or replace the files of a running server.
	LosesFiles bool

	// Command runs the server in a child process, as "Command... zoo.cfg". See Self.
	Command []string

	// Hooks are for a server in this process. A Logger replaces Server.Log. TLS and SASL
	// need Security.
	Hooks server.Options

	// Net, if not nil, carries the connections of servers in this process. See NewNetwork.
	// In a Bubble, nil stands for the bubble's network.
	Net *testnet.Network

	inMemory bool // each server without a Hooks.FS gets a disk in memory
}

// forTest adds the defaults of a test in a Bubble.
func (o Options) forTest(t testing.TB) Options {
	n := testnet.Of(t)
	if n == nil {
		return o
	}
	if len(o.Command) > 0 {
		t.Fatal("servertest: a child process cannot run on virtual time")
	}
	if o.Net == nil {
		o.Net = n
	}
	o.inMemory = !o.OnDisk && o.DataDir == ""
	return o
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
	if o.inMemory {
		all["preAllocSize"] = "0" // the zeros would only fill the memory
	}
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

// Connect opens a session, which the end of the test leaves to the servers. The options
// override SessionTimeout and the test's dialer.
func Connect(t testing.TB, servers string, opts ...zk.Option) *zk.Client {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), Patience)
	defer cancel()
	defaults := []zk.Option{zk.WithSessionTimeout(SessionTimeout), zk.WithDialer(testnet.Dialer(t))}
	c, err := zk.Connect(ctx, servers, append(defaults, opts...)...)
	must(t, err)
	t.Cleanup(func() { c.Detach() }) // Close would wait for a server that the test may have stopped
	return c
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
