// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"errors"
	"slices"
	"testing"

	"paddock/internal/test/certtest"
	"paddock/zk"
)

// TestIdentitiesReachTheLeader writes through a follower of the other kind. The follower
// authenticates a client, and the leader checks its writes.
func TestIdentitiesReachTheLeader(t *testing.T) {
	for _, kinds := range []string{"APP", "PPA"} {
		t.Run(kinds, func(t *testing.T) { identities(t, kinds) })
	}
}

func identities(t *testing.T, kinds string) {
	c := newCluster(t, kinds, "")
	ca := c.secureClients()
	c.startAll()
	session := func(opt zk.Option) *zk.Client { return c.open(c.at(1).addr(), sessionTimeout, opt) }
	for scheme, row := range map[string]struct {
		as    func(name string) zk.Option
		alice string
	}{
		"sasl": {func(name string) zk.Option { return zk.WithSASL(zk.DigestMD5(name, name+"-secret")) }, "alice"},
		"x509": {func(name string) zk.Option { return zk.WithTLS(ca.Client(ca.Issue(name))) }, "CN=alice"},
	} {
		alice := session(row.as("alice"))
		path, err := alice.Create(t.Context(), "/"+scheme, nil, zk.CreatorAllACL, 0)
		must(t, err)
		acl, _, err := alice.GetACL(t.Context(), path)
		must(t, err)
		if want := []zk.ACL{{Perms: zk.PermAll, Scheme: scheme, ID: row.alice}}; !slices.Equal(acl, want) {
			t.Errorf("%s has the ACL %v, want %v", path, acl, want)
		}
		for name, want := range map[string]error{"alice": nil, "admin": nil, "bob": zk.ErrNoAuth} {
			if _, err := session(row.as(name)).Set(t.Context(), path, []byte(name), zk.AnyVersion); !errors.Is(err, want) {
				t.Errorf("%s writes to %s: got %v, want %v", name, path, err, want)
			}
		}
	}
	c.sameTrees()
}

// secureClients offers TLS and DIGEST-MD5 on the client ports, with admin as the super user of both.
func (c *cluster) secureClients() *certtest.CA {
	ca := certtest.NewCA(c.t)
	c.flags += jaasFlag
	for _, s := range c.servers {
		s.configure("serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory", "client.portUnification=true",
			"ssl.keyStore.location="+ca.Issue("server").KeyStore(certtest.PEM), "ssl.trustStore.location="+ca.TrustStore(certtest.PEM),
			"authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
			"authProvider.2=org.apache.zookeeper.server.auth.X509AuthenticationProvider",
			"superUser=admin", "X509AuthenticationProvider.superUser=CN=admin")
		s.configure("fips-mode=false") // or Apache's server refuses DIGEST-MD5
		s.writeFile("jaas.conf", `Server { org.apache.zookeeper.server.auth.DigestLoginModule required
			user_alice="alice-secret" user_bob="bob-secret" user_admin="admin-secret"; };`)
	}
	return ca
}
