// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"paddock/internal/config/seclibs"
	"paddock/internal/server"
	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testport"
	"paddock/zk"
)

func securedOptions(ca *certtest.CA, own *certtest.Cert) servertest.Options {
	return servertest.Options{Settings: steady(ca.Keys("ssl.", own)), Hooks: server.Options{Security: seclibs.Libraries{}}}
}

func tlsFlagsOf(ca *certtest.CA, name string) string {
	return " --tls-keystore " + ca.Issue(name).KeyStore(certtest.PEM) + " --tls-truststore " + ca.TrustStore(certtest.PEM)
}

// The port is open on every interface. The certificate has one name: that in the member's line, or localhost.
func TestBackupOfAMemberWithOnlyTLS(t *testing.T) {
	t.Parallel()
	for _, host := range []string{"127.0.0.1", "localhost"} {
		t.Run(host, func(t *testing.T) {
			t.Parallel()
			ca, port, dir := certtest.NewCA(t), testport.Free(t), t.TempDir()
			e := servertest.NewEnsemble(t, "pp", securedOptions(ca, ca.Issue("server", certtest.Hosts(host))))
			e.Start(2)
			e.Extra = fmt.Sprint("clientPort=0\nsecureClientPort=", port)
			e.Server(1).Settings["clientPortAddress"] = ""
			e.Start(1)
			e.Leader()
			addr, config := fmt.Sprint(host, ":", port), ca.Client(ca.Issue("app"))
			config.ServerName = host
			c, err := zk.Connect(t.Context(), addr, zk.WithTLS(config))
			must(t, err)
			defer c.Close()
			_, stat, err := c.CreateWithStat(t.Context(), "/a", []byte("one"), zk.OpenACL, 0)
			must(t, err)

			s, backup, flags := e.Server(1), "backup "+dir, tlsFlagsOf(ca, "operator")
			wantPast(t, s.ConfigFile(), backup, 1, "*only a TLS port*--tls-truststore*")
			wantPast(t, s.ConfigFile(), backup+flags, 0, "backup=full first=0x0 last="+stat.Czxid.String()+" *")
			wantPast(t, s.DataDir, backup+flags+" --server "+addr, 0, "backup=incremental *")
			wantPast(t, dir, "get /a", 0, "one")
		})
	}
}

func TestUndoWithSASLAndCertificates(t *testing.T) {
	t.Parallel()
	ca, password := certtest.NewCA(t), filepath.Join(t.TempDir(), "password")
	must(t, os.WriteFile(password, []byte("secret\n"), 0o600))
	opt := securedOptions(ca, ca.Issue("server"))
	opt.Settings["client.portUnification"], opt.Settings["saslUser.app"], opt.Settings["saslUser.operator"] = "true", "secret", "secret"
	sasl := " --sasl-password-file " + password + " --sasl-user "
	for _, tt := range []struct {
		scheme, id        string
		login             zk.Option
		asApp, asOperator string
	}{
		{"sasl", "app", zk.WithSASL(zk.DigestMD5("app", "secret")), sasl + "app", sasl + "operator"},
		{"x509", "CN=app", zk.WithTLS(ca.Client(ca.Issue("app"))), tlsFlagsOf(ca, "app"), tlsFlagsOf(ca, "operator")},
	} {
		t.Run(tt.scheme, func(t *testing.T) {
			s, acl := servertest.Start(t, opt), []zk.ACL{{Perms: zk.PermAll, Scheme: tt.scheme, ID: tt.id}}
			c, err := zk.Connect(t.Context(), s.Addr(), tt.login)
			must(t, err)
			defer c.Close()
			write := func(ops ...zk.Op) { _, err := c.Multi(t.Context(), ops...); must(t, err) }
			want := func(version, aversion int32) {
				t.Helper()
				for _, path := range []string{"/a", "/a/b"} {
					if got, stat, err := c.GetACL(t.Context(), path); !slices.Equal(got, acl) || stat.Aversion != aversion {
						t.Errorf("%s has the ACL %v of version %d: %v", path, got, stat.Aversion, err)
					}
				}
				if data, stat, err := c.Get(t.Context(), "/a/b"); string(data) != "one" || stat.Version != version {
					t.Errorf("/a/b has %q of version %d: %v", data, stat.Version, err)
				}
			}
			undo, restore := "undo /a --since 1h --server "+s.Addr(), "restore --path /a --at 0x2 --server "+s.Addr()
			write(zk.CreateOp("/a", nil, acl, 0), zk.CreateOp("/a/b", nil, acl, 0), zk.SetOp("/a/b", []byte("one"), -1))

			write(zk.DeleteOp("/a/b", -1), zk.DeleteOp("/a", -1))
			wantPast(t, s.DataDir, undo, 1, "paddock: the ACL of /a *log in*")
			wantPast(t, s.DataDir, undo+tt.asApp, 0, "2 created, * in 1 transaction", takeBack)
			want(1, 0)

			write(zk.SetOp("/a/b", []byte("two"), -1), zk.CreateOp("/a/new", nil, acl, 0))
			wantPast(t, s.DataDir, restore+tt.asOperator, 1, "*whom the ACL allows*")
			wantPast(t, s.DataDir, restore+tt.asApp, 0, "0 created, 1 set, 0 ACLs set, 1 deleted, * in 1 transaction",
				takeBack)
			want(3, 0)

			// Another user can rebuild the znodes, and keeps no right to them.
			write(zk.DeleteOp("/a/b", -1), zk.DeleteOp("/a", -1))
			wantPast(t, s.DataDir, restore+tt.asOperator, 0, "2 created, * in 3 transactions", takeBack)
			want(1, 1)

			// A counter that takes several transactions needs a guard against the application's own login.
			for _, guard := range []string{" --auth digest:new:secret", " --clients-stopped"} {
				write(zk.CreateOp("/a/c", nil, acl, 0), zk.DeleteOp("/a/c", -1), zk.DeleteOp("/a/b", -1), zk.DeleteOp("/a", -1))
				wantPast(t, s.DataDir, restore+tt.asApp+" --max-request 1", 1,
					"paddock: /a needs a temporary ACL *--auth-file*--clients-stopped")
				wantPast(t, s.DataDir, restore+tt.asApp+" --max-request 1"+guard, 0, "2 created, *", takeBack)
				if got, stat, err := c.GetACL(t.Context(), "/a"); !slices.Equal(got, acl) || stat.Aversion != 1 {
					t.Errorf("/a has the ACL %v of version %d: %v", got, stat.Aversion, err)
				}
			}
		})
	}
}

func TestTLSBackupOfAMemberOnAWildcard(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ lineSuffix, settings, jvmFlags, certHost string }{
		"server line":   {lineSuffix: ";;PORT", jvmFlags: preferIPv4, certHost: "localhost"},
		"member's host": {lineSuffix: ";;PORT", jvmFlags: preferIPv4, certHost: "127.0.0.1"},
		"IPv4 address":  {settings: "secureClientPort=PORT\nsecureClientPortAddress=0.0.0.0", certHost: "localhost"},
		"IPv6 address":  {settings: "secureClientPort=PORT\nsecureClientPortAddress=::", certHost: "localhost"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ca, port := certtest.NewCA(t), fmt.Sprint(testport.Free(t))
			opt := securedOptions(ca, ca.Issue("server", certtest.Hosts(tc.certHost)))
			opt.JVMFlags = tc.jvmFlags
			e := servertest.NewEnsemble(t, "p", opt)
			e.Members[0] += strings.ReplaceAll(tc.lineSuffix, "PORT", port)
			e.Extra = "standaloneEnabled=false\nclientPort=0\n" + strings.ReplaceAll(tc.settings, "PORT", port)
			e.Server(1).Settings["clientPortAddress"] = ""
			e.Start()
			e.Leader()
			// The backup reads the flags here, which an in-process server cannot.
			must(t, os.WriteFile(filepath.Join(e.Dir, "java.env"), []byte("JVMFLAGS="+tc.jvmFlags), 0o644))
			wantPast(t, e.Server(1).ConfigFile(), "backup "+t.TempDir()+tlsFlagsOf(ca, "operator"), 0, "backup=full *")
		})
	}
}
