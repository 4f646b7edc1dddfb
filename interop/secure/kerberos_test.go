// SPDX-License-Identifier: Apache-2.0

package secure

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/test/kdctest"
	"paddock/zk"
	"paddock/zk/kerberos"
)

func TestGSSAPI(t *testing.T) {
	needSuite(t)
	kdc := kdctest.Start(t)
	krb5 := "-Djava.security.krb5.conf=" + kdc.Conf
	service := jaasFlag(t, kdc.Section("Server", "zookeeper/localhost"))
	full := start(t, sut, saslOffered, krb5, service)
	short := start(t, sut, saslRequired.with(properties{
		"kerberos.removeHostFromPrincipal": "true", "kerberos.removeRealmFromPrincipal": "true",
	}), krb5, service)
	cache := kdc.Cache("alice")
	alice := "sasl:alice@" + kdc.Realm
	kdc.Keytab("other/localhost")

	clients := jaasFlag(t, kdc.Section("Client", "hbase/node1")+fmt.Sprintf(
		"Cache { com.sun.security.auth.module.Krb5LoginModule required useTicketCache=true ticketCache=%q; };", cache))
	hosts := hostsFlag(t)
	probeJava(t, []javaClient{
		{"keytab", full.Addr(), nil, "sasl:hbase/node1@" + kdc.Realm},
		{"ticket cache", full.Addr(), section("Cache"), alice},
		{"ticket for another service", full.Addr(), properties{"sasl.client.username": "other"}, authFailed},
		{"host and realm removed", short.Addr(), nil, "sasl:hbase"},
		{"required and no login", short.Addr(), withoutSASL, needsSASL},
	}, krb5, clients, hosts)

	// kazoo and the C client use MIT's library.
	t.Setenv("KRB5_CONFIG", kdc.Conf)
	t.Setenv("KRB5CCNAME", "FILE:"+cache)
	t.Run("kazoo", func(t *testing.T) {
		expect(t, alice, "/usr/bin/python3", "probes/probe.py", fmt.Sprint("localhost:", full.Port()))
	})
	t.Run("C", func(t *testing.T) { expect(t, alice, buildC(t), full.Addr(), "GSSAPI", "localhost") })

	onBoth(t, func(t *testing.T, which string) {
		login, err := kerberos.New(kerberos.Options{Principal: "alice", Keytab: kdc.Keytab("alice")})
		must(t, err)
		defer login.Close()
		s := start(t, which, saslRequired, krb5, service, hosts)
		probeGo(t, s, fmt.Sprint("localhost:", s.Port()), alice, zk.WithSASL(login.Mechanism()))
	})

	// Each type of session key has its own checksums in the tokens.
	for _, enctype := range []string{"aes128-cts-hmac-sha1-96", "aes128-cts-hmac-sha256-128", "aes256-cts-hmac-sha384-192"} {
		t.Run(enctype, func(t *testing.T) {
			kdc.Admin("setstr", "zookeeper/localhost", "session_enctypes", enctype)
			probeJava(t, []javaClient{{"keytab", short.Addr(), nil, "sasl:hbase"}}, krb5, clients, hosts)
			log, err := os.ReadFile(filepath.Join(filepath.Dir(kdc.Conf), "kdc.log"))
			must(t, err)
			if !strings.Contains(string(log), "ses="+enctype) {
				t.Errorf("the KDC issued no such session key:\n%s", log)
			}
		})
	}
}
