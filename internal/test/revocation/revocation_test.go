// SPDX-License-Identifier: Apache-2.0

// Package revocation tests each way to remove access against each way in (docs/security/security.md#revoke-access).
//
// Other tests cover TLS session tickets (TestRevokedIssuerEndsResumption), quorum SASL passwords
// (TestAServerMustProveItself), the console's history (TestHistoryHeedsACLsThenAndNow) and its admin commands
// (TestEndSessionWithOperatorsOnly).
package revocation

import (
	"testing"
	"time"

	"paddock/internal/request/pipeline"
	"paddock/internal/test/servertest"
	"paddock/zk"
)

// A step is the point from which a way in rejects the user. Until then, it must still admit the user.
type step int

const (
	setup step = iota
	change
	reconnect
	restart
	never
)

func (s step) String() string {
	return [...]string{"setup", "change", "reconnect", "restart", "never"}[s]
}

type cells map[way]step

// clientCells covers a client of port. Existing connections lose access at open, and everything else at fresh.
func clientCells(port way, fresh, open step, more ...way) cells {
	all := cells{port: fresh, resumedSession: fresh, openConnection: open, consolePage: open, gateway: open, openStream: open}
	for _, w := range more {
		all[w] = fresh
	}
	return all
}

func adminCells(at step) cells { return cells{adminServer: at, adminKeepAlive: at} }

func peerCells(fresh, open step) cells {
	return cells{electionPort: fresh, quorumPort: fresh, replication: open}
}

const (
	superUser = "X509AuthenticationProvider.superUser=CN=app\n"
	operator  = "admin.operatorsOnly=true\nadmin.operators=x509:CN=app\n"
)

func revoke(s *site) { s.writeCRL(s.userCA, s.user) }

func removeCA(store string) func(*site) { return func(s *site) { s.writeTrust(store, s.serverCA) } }

func tightenACL(s *site) {
	_, err := s.root().SetACL(s.t.Context(), secret, zk.CreatorAllACL, zk.AnyVersion)
	s.must(err)
	time.Sleep(time.Millisecond) // virtual time: until server 1 has applied it too
}

var rows = []struct {
	name     string
	login    login
	settings string // $DIR holds the stores
	remove   func(*site)
	cells    cells
}{
	{"plaintext port removed by reconfig", digest, "", func(s *site) { s.reconfigPorts(";;" + s.secure) },
		clientCells(plaintextPort, change, change, adminServer, adminKeepAlive)},
	{"TLS port removed by reconfig", certificate, "", func(s *site) { s.reconfigPorts(";" + s.plain) },
		clientCells(tlsPort, change, change, adminServer, adminKeepAlive)},
	{"plaintext port removed from the file", digest, "reconfigEnabled=false", func(s *site) { s.edit(";"+s.plain, ";") },
		clientCells(plaintextPort, restart, restart, adminServer, adminKeepAlive)},
	{"TLS port removed from the file", certificate, "reconfigEnabled=false", func(s *site) { s.edit(";"+s.secure, "") },
		clientCells(tlsPort, restart, restart, adminServer, adminKeepAlive)},

	{"client certificate revoked", certificate, superUser + "ssl.crl=true", revoke,
		clientCells(tlsPort, change, reconnect, adminServer, adminKeepAlive)},
	{"client certificate revoked, unified port", certificate, "client.portUnification=true\nssl.crl=true", revoke,
		cells{unifiedPort: change}},
	{"client certificate revoked, no port asks for one", certificate, superUser + "ssl.crl=true\nssl.clientAuth=none", revoke,
		adminCells(change)},
	{"operator certificate revoked", certificate, operator + "ssl.quorum.crl=true", revoke, adminCells(change)},
	{"operator certificate revoked only for clients", certificate, operator + "ssl.crl=true", revoke,
		cells{tlsPort: change, adminServer: never}},
	{"server certificate revoked", certificate, "ssl.quorum.crl=true", revoke, peerCells(change, restart)},

	{"CA removed from ssl.trustStore", certificate, superUser, removeCA("clients"),
		clientCells(tlsPort, change, reconnect, adminServer, adminKeepAlive)},
	{"CA removed from ssl.trustStore, no reload", certificate, superUser + "client.certReload=false", removeCA("clients"),
		clientCells(tlsPort, restart, restart, adminServer, adminKeepAlive)},
	{"CA removed from ssl.trustStore, no TLS port", certificate, superUser + "ssl.keyStore.location=", removeCA("clients"),
		adminCells(change)},
	{"CA removed from ssl.server.trustStore", certificate, superUser + "ssl.server.trustStore.location=$DIR/incoming", removeCA("incoming"),
		clientCells(tlsPort, change, reconnect, adminServer, adminKeepAlive)},
	{"CA removed from ssl.quorum.trustStore", certificate, operator, removeCA("quorum"),
		cells{electionPort: change, quorumPort: change, replication: restart, adminServer: change, adminKeepAlive: change}},
	{"CA removed from ssl.quorum.server.trustStore", certificate, "ssl.quorum.server.trustStore.location=$DIR/incoming", removeCA("incoming"),
		peerCells(change, restart)},

	{"SASL password changed", sasl, "ssl.clientAuth=want", func(s *site) { s.edit("saslUser.app=password", "saslUser.app=new") },
		clientCells(plaintextPort, restart, restart, tlsPort)},
	{"operator removed", certificate, operator, func(s *site) { s.edit("x509:CN=app", "") }, adminCells(restart)},
	{"superuser removed", certificate, superUser + "admin.operatorsOnly=true", func(s *site) { s.edit(superUser, "") }, adminCells(restart)},
	{"server removed", certificate, "", (*site).removeServer, peerCells(never, never)},
	{"server removed and its certificate revoked", certificate, "ssl.quorum.crl=true", func(s *site) { s.removeServer(); revoke(s) },
		peerCells(change, restart)},
	{"ACL tightened", digest, "ssl.clientAuth=want", tightenACL,
		clientCells(plaintextPort, change, change, tlsPort, adminServer, adminKeepAlive)},
}

func TestRemovedAccess(t *testing.T) {
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			servertest.Bubble(t, func(t *testing.T) {
				s := newSite(t, row.login, row.settings)
				probes := map[way]probe{}
				for w := range row.cells {
					probes[w] = ways[w](s)
				}
				check := func(done step) {
					for w, admits := range probes {
						if got, want := admits(), done < row.cells[w]; got != want {
							t.Errorf("after the %v, %s admits the user: %v, want %v", done, w, got, want)
						}
					}
				}
				check(setup)
				row.remove(s)
				check(change)
				s.Server(1).Local().EachClient((*pipeline.Client).Disconnect)
				time.Sleep(reconnectTime)
				check(reconnect)
				s.restart()
				check(restart)
			})
		})
	}
}
