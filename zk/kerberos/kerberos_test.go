// SPDX-License-Identifier: Apache-2.0

package kerberos_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/kdctest"
	"paddock/internal/test/servertest"
	"paddock/zk"
	"paddock/zk/kerberos"
	"paddock/zktest"
	"paddock/zktest/secure"
)

func startServer(t *testing.T, k *kdctest.KDC) *zktest.Server {
	jaas := filepath.Join(t.TempDir(), "jaas.conf")
	if err := os.WriteFile(jaas, []byte(k.Section("Server", "zookeeper/localhost")), 0o600); err != nil {
		t.Fatal(err)
	}
	return zktest.Start(t, secure.Enable(), zktest.WithSettings(map[string]string{
		"authProvider.sasl":               "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
		"java.security.auth.login.config": jaas,
		"java.security.krb5.conf":         k.Conf,
	}))
}

func connect(t *testing.T, server string, o kerberos.Options, patience time.Duration) (*zk.Client, error) {
	login, err := kerberos.New(o)
	if err != nil {
		return nil, err
	}
	t.Cleanup(login.Close)
	if got := login.Principal(); got != "alice@PADDOCK.TEST" {
		t.Errorf("principal %q", got)
	}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	c, err := zk.Connect(ctx, server, zk.WithSASL(login.Mechanism()))
	if err == nil {
		t.Cleanup(func() { c.Close() })
	}
	return c, err
}

func TestKerberosClient(t *testing.T) {
	k := kdctest.Start(t)
	s := startServer(t, k)
	byName := strings.Replace(s.Addr(), "127.0.0.1", "localhost", 1)
	t.Setenv("KRB5CCNAME", k.Cache("alice"))
	t.Setenv("KRB5_CONFIG", k.Conf)
	clients := map[string]*zk.Client{}
	for name, row := range map[string]struct {
		server  string
		options kerberos.Options
	}{
		"defaults":       {byName, kerberos.Options{}},
		"keytab":         {byName, kerberos.Options{Principal: "alice", Keytab: k.Keytab("alice")}},
		"service":        {s.Addr(), kerberos.Options{Service: "zookeeper/localhost"}},
		"canonical host": {s.Addr(), kerberos.Options{CanonicalizeHost: true}},
	} {
		var err error
		if clients[name], err = connect(t, row.server, row.options, time.Minute); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
	}
	// The clients authenticate again with the tickets that they have.
	k.Stop()
	s.Stop()
	s.Restart()
	for name, c := range clients {
		servertest.Await(t, "the identity of the client with "+name, func() bool {
			ids, _ := c.WhoAmI(t.Context())
			return strings.Contains(fmt.Sprint(ids), "{sasl alice@PADDOCK.TEST}")
		})
	}
}

func TestKerberosFailureNamesItsCause(t *testing.T) {
	k := kdctest.Start(t)
	s, cache := startServer(t, k), k.Cache("alice")
	for want, o := range map[string]kerberos.Options{
		"belongs to alice":       {Principal: "bob", Cache: cache},
		"S_PRINCIPAL_UNKNOWN":    {Cache: cache},
		zk.ErrAuthFailed.Error(): {Principal: "alice", Keytab: k.Keytab("alice", "http/localhost"), Service: "http/localhost"},
	} {
		o.Config = k.Conf
		if _, err := connect(t, s.Addr(), o, 3*time.Second); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
