// SPDX-License-Identifier: Apache-2.0

package zk_test

import (
	"crypto/tls"
	"strconv"
	"strings"
	"testing"

	"paddock/internal/test/certtest"
	"paddock/internal/test/testport"
	"paddock/proto"
	"paddock/zk"
	"paddock/zktest"
	"paddock/zktest/secure"
)

// The tests of this file use real sockets, since the client's messages depend on how a socket fails.

// securedServer starts a server that requires SASL, and returns its two addresses.
func securedServer(t *testing.T, ca *certtest.CA) (plain, withTLS string) {
	port := strconv.Itoa(testport.Free(t))
	settings := ca.Keys("ssl.", ca.Issue("server", certtest.Hosts("127.0.0.1")))
	settings["secureClientPort"], settings["secureClientPortAddress"] = port, "127.0.0.1"
	settings["saslUser.bob"], settings["sessionRequireClientSASLAuth"] = "secret", "true"
	return zktest.Start(t, secure.Enable(), zktest.WithSettings(settings)).Addr(), "127.0.0.1:" + port
}

func TestIdentitiesAndWatchesSurviveAReconnect(t *testing.T) {
	ctx, ca := testContext(t), certtest.NewCA(t)
	_, addr := securedServer(t, ca)
	config := &tls.Config{RootCAs: ca.Pool(), Certificates: []tls.Certificate{ca.Issue("app").TLS()}}
	k := &cutter{t: t}
	c := connect(t, addr, zk.WithDialer(k.dial), zk.WithTLS(config), zk.WithSASL(zk.DigestMD5("bob", "secret")))
	acl := []proto.ACL{{Perms: proto.PermRead, Scheme: "sasl", ID: "bob"}, {Perms: proto.PermWrite, Scheme: "x509", ID: "CN=app"}}
	must(c.Create(ctx, "/a", nil, acl, 0))(t)
	_, _, events, err := c.GetWatch(ctx, "/a")
	want(t, "get", err, nil)

	states := c.SessionEvents()
	<-states
	k.cut()
	<-states
	must(c.Set(ctx, "/a", nil, -1))(t)
	wantEvent(t, events, zk.EventDataChanged, "/a")
	if config.ServerName != "" {
		t.Error("the client changed the caller's configuration")
	}
}

func TestSecuredServerIsNotReached(t *testing.T) {
	ca := certtest.NewCA(t)
	plain, secure := securedServer(t, ca)
	trusting := zk.WithTLS(&tls.Config{RootCAs: ca.Pool()})
	for _, tt := range []struct {
		name, addr string
		option     zk.Option
		want       string
	}{
		{"unknown authority", secure, zk.WithTLS(nil), "failed to verify certificate"},
		{"other host", strings.Replace(secure, "127.0.0.1", "localhost", 1), trusting, "wanted to match localhost"},
		{"no certificate", secure, trusting, "certificate required"},
		{"TLS to a plain port", plain, trusting, "no TLS on this port"},
		{"wrong password", plain, zk.WithSASL(zk.DigestMD5("bob", "guess")), "refused the SASL credentials"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			_, err := zk.Connect(testContext(t), tt.addr, tt.option, zk.WithConnectRounds(1))
			if err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("error %v, want %q", err, tt.want)
			}
		})
	}
}
