// SPDX-License-Identifier: Apache-2.0

package revocation

import (
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"log/slog"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paddock/internal/config/seclibs"
	"paddock/internal/security/acl"
	"paddock/internal/server"
	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/internal/web/adminhttp"
	"paddock/proto"
	"paddock/zk"
)

const (
	secret = "/secret" // only the user may read it

	reloadTime    = 3 * time.Second
	crlCacheTime  = 31 * time.Second
	reconnectTime = 5 * time.Second
)

// A login is how the user authenticates.
type login int

const (
	digest login = iota
	sasl
	certificate
)

// A site is a secured ensemble with one user, who connects to server 1. Server 3 has the user's certificate.
type site struct {
	*servertest.Ensemble
	t     *testing.T
	login login

	serverCA, userCA *certtest.CA
	user             *certtest.Cert

	plain, secure string // the client addresses of server 1
	admin         *adminhttp.Server
}

const commonSettings = `reconfigEnabled=true
maxSessionTimeout=3600000
authFailureMaxDelay=0
saslUser.app=password
client.certReload=true
ssl.trustStore.location=$DIR/clients
sslQuorum=true
sslQuorumReloadCertFiles=true
ssl.quorum.trustStore.location=$DIR/quorum
admin.enableServer=true
admin.portUnification=true
admin.needClientAuth=true
admin.rateLimiterIntervalInMS=0
admin.idleTimeout=0
`

func digestID(user string) string {
	return user + ":" + acl.DigestHashes([]byte(user + ":password"))[0]
}

func newSite(t *testing.T, how login, settings string) *site {
	e := servertest.NewEnsemble(t, "ppp", servertest.Options{Hooks: server.Options{Security: seclibs.Libraries{}}})
	s := &site{Ensemble: e, t: t, login: how, serverCA: certtest.NewCA(t), userCA: certtest.NewCA(t)}
	own := s.issue(s.serverCA, "server")
	s.user = s.issue(s.userCA, "app")
	for _, store := range []string{"clients", "quorum", "incoming"} {
		s.writeTrust(store, s.serverCA, s.userCA)
	}
	s.plain, s.secure = e.Addr(1), fmt.Sprint("127.0.0.1:", testnet.Of(t).Port())
	e.Members[0] += ";" + s.plain + ";" + s.secure
	e.Extra = strings.ReplaceAll(commonSettings+settings, "$DIR", filepath.ToSlash(e.Dir))
	for i, cert := range []*certtest.Cert{own, own, s.user} {
		set := e.Servers[i].Settings
		set["ssl.keyStore.location"] = cert.KeyStore(certtest.PEM)
		set["ssl.quorum.keyStore.location"] = cert.KeyStore(certtest.PEM)
		set["DigestAuthenticationProvider.superDigest"] = digestID("root")
		set["authProvider.x509"] = "org.apache.zookeeper.server.auth.X509AuthenticationProvider"
		set["admin.serverPort"] = fmt.Sprint(testnet.Of(t).Port())
	}
	s.edit(fmt.Sprintf("clientPort=%d\nclientPortAddress=127.0.0.1\n", e.Server(1).Port()), "") // only its line has the ports
	s.start()
	t.Cleanup(func() { s.admin.Close() })
	e.Leader()
	e.Start(3) // last, so that it follows
	e.Leader()

	_, err := s.root().Create(t.Context(), secret, nil, []zk.ACL{
		{Perms: proto.PermAll, Scheme: "digest", ID: digestID("app")},
		{Perms: proto.PermAll, Scheme: "sasl", ID: "app"},
		{Perms: proto.PermAll, Scheme: "x509", ID: "CN=app"},
	}, 0)
	s.must(err)
	time.Sleep(time.Second)
	return s
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) start() {
	s.Start(1, 2)
	local := s.Server(1).Local()
	admin, err := adminhttp.StartOn(testnet.ListenFunc(s.t), local, local.Config(), slog.New(slog.DiscardHandler), new(slog.LevelVar))
	s.must(err)
	s.admin = admin
}

// restart restarts the servers that stay trusted.
func (s *site) restart() {
	s.admin.Close()
	s.Stop(1)
	s.Stop(2)
	s.start()
	servertest.Await(s.t, "a quorum", func() bool { return s.Server(1).Mode() != "" && s.Server(2).Mode() != "" })
	time.Sleep(reconnectTime)
}

func (s *site) root() *zk.Client {
	return servertest.Connect(s.t, s.Addr(2), zk.WithDigest("root", "password"))
}

func (s *site) reconfig(r zk.Reconfiguration) {
	r.Version = -1
	_, _, err := s.root().Reconfig(s.t.Context(), r)
	s.must(err)
	time.Sleep(time.Millisecond) // until every server is idle
}

func (s *site) reconfigPorts(ports string) {
	line, _, _ := strings.Cut(s.Members[0], ";")
	s.reconfig(zk.Reconfiguration{Joining: []string{line + ports}})
}

func (s *site) removeServer() {
	s.reconfig(zk.Reconfiguration{Leaving: []string{"3"}})
	time.Sleep(reconnectTime)
}

// edit changes the zoo.cfg of server 1.
func (s *site) edit(from, to string) {
	file := s.Server(1).ConfigFile()
	text, err := os.ReadFile(file)
	s.must(err)
	if !strings.Contains(string(text), from) {
		s.t.Fatalf("no %q in\n%s", from, text)
	}
	s.must(os.WriteFile(file, []byte(strings.ReplaceAll(string(text), from, to)), 0o600))
}

func (s *site) crlFile(ca *certtest.CA) string {
	return filepath.Join(s.Dir, fmt.Sprintf("%x.crl", ca.Leaf.SubjectKeyId))
}

func (s *site) issue(ca *certtest.CA, name string) *certtest.Cert {
	s.writeCRL(ca)
	return ca.Issue(name, func(c *x509.Certificate) { c.CRLDistributionPoints = []string{"file://" + s.crlFile(ca)} })
}

// writeCRL returns when the servers' cached copies have expired.
func (s *site) writeCRL(ca *certtest.CA, revoked ...*certtest.Cert) {
	list := &x509.RevocationList{Number: big.NewInt(1), ThisUpdate: time.Now(), NextUpdate: time.Now().Add(time.Hour)}
	for _, cert := range revoked {
		entry := x509.RevocationListEntry{SerialNumber: cert.Leaf.SerialNumber, RevocationTime: time.Now()}
		list.RevokedCertificateEntries = append(list.RevokedCertificateEntries, entry)
	}
	der, err := x509.CreateRevocationList(rand.Reader, list, ca.Leaf, ca.Key)
	s.must(err)
	s.must(os.WriteFile(s.crlFile(ca), der, 0o600))
	time.Sleep(crlCacheTime)
}

// writeTrust returns when the servers have had time to reload the store.
func (s *site) writeTrust(store string, cas ...*certtest.CA) {
	var text []byte
	for _, ca := range cas {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: ca.Leaf.Raw})...)
	}
	s.must(os.WriteFile(filepath.Join(s.Dir, store), text, 0o600))
	time.Sleep(reloadTime)
}
