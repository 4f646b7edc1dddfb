// SPDX-License-Identifier: Apache-2.0

package secure

import (
	"bytes"
	"context"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/zk"
)

// Results of the Java probe.
const (
	noIdentity   = "INVALIDACL" // the client is served, and has proved nothing
	noConnection = "CONNECTIONLOSS"
	authFailed   = "AUTHFAILED"
	needsSASL    = "SESSIONCLOSEDREQUIRESASLAUTH"
)

// A javaClient is one run of the Java probe.
type javaClient struct {
	name, addr string
	properties properties // without "zookeeper."
	want       string
}

// probeJava runs all clients in one JVM, and makes a subtest of each.
func probeJava(t *testing.T, clients []javaClient, flags ...string) {
	t.Helper()
	args := append(flags, "-Dlogback.configurationFile=../apache/logback.xml", "Probe")
	for _, c := range clients {
		args = append(args, c.addr+"\n"+c.properties.lines("zookeeper."))
	}
	got := run(t, java("PROBE_CLASSPATH", args...)...)
	if len(got) != len(clients) {
		t.Fatalf("%d clients gave the results %q", len(clients), got)
	}
	for i, c := range clients {
		t.Run("Java/"+c.name, func(t *testing.T) {
			if got[i] != c.want {
				t.Errorf("got %q, want %q", got[i], c.want)
			}
		})
	}
}

// buildC builds the C probe. It skips the test if the library has no SASL, as on Debian 12.
// LD_LIBRARY_PATH can name another build.
func buildC(t *testing.T) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), "probe")
	run(t, "cc", "-Wall", "-Wextra", "-Werror", "-DTHREADED", "-o", program, "probes/probe.c", "-lzookeeper_mt", "-lsasl2")
	if slices.Contains(run(t, program), "no SASL") {
		t.Skip("libzookeeper_mt was built without SASL")
	}
	return program
}

func connect(t *testing.T, addr string, opts ...zk.Option) (*zk.Client, error) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	c, err := zk.Connect(ctx, addr, append(opts, zk.WithConnectRounds(1))...)
	if err == nil {
		t.Cleanup(c.Detach)
	}
	return c, err
}

// probeGo is the probe of the Go client. It restarts the server, so the client must prove its
// identities twice.
func probeGo(t *testing.T, s *servertest.Server, addr, want string, opts ...zk.Option) {
	t.Helper()
	c, err := connect(t, addr, opts...)
	must(t, err)
	data := bytes.Repeat([]byte("many TLS records"), 20_000)
	path, err := c.Create(t.Context(), "/go-", data, zk.CreatorAllACL, zk.Ephemeral|zk.Sequential)
	must(t, err)

	s.Kill()
	servertest.Await(t, "the client is disconnected", func() bool { return c.State() == zk.Disconnected })
	must(t, s.Start())
	got, _, err := c.Get(t.Context(), path)
	must(t, err)
	if !bytes.Equal(got, data) {
		t.Error("the data has changed")
	}
	if got := owners(t, c, path); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// owners returns the identities that have all permissions on a znode, as a probe prints them.
func owners(t *testing.T, c *zk.Client, path string) string {
	t.Helper()
	acl, _, err := c.GetACL(t.Context(), path)
	must(t, err)
	var ids []string
	for _, a := range acl {
		if a.Perms == zk.PermAll {
			ids = append(ids, a.Scheme+":"+a.ID)
		}
	}
	slices.Sort(ids)
	return strings.Join(ids, " ")
}

// onBoth runs a test of the Go client with each server.
func onBoth(t *testing.T, test func(t *testing.T, which string)) {
	for _, which := range []string{sut, reference} {
		t.Run("Go/"+which, func(t *testing.T) { test(t, which) })
	}
}
