// SPDX-License-Identifier: Apache-2.0

package adminhttp

import (
	"maps"
	"testing"
	"time"

	"paddock/internal/test/certtest"
	"paddock/internal/test/testnet"
	"paddock/proto"
	"paddock/zk"
)

var snapshotByCertificate = request{path: snapshot.path, auth: "x509"}

// startWithCertificates starts a server whose admin port requires a certificate of ca. No client port has TLS.
func startWithCertificates(t *testing.T, ca *certtest.CA) *site {
	settings := keys{"admin.forceHttps": "true", "admin.needClientAuth": "true", "admin.operators": "x509:CN=backup"}
	own := ca.Issue("server")
	maps.Copy(settings, ca.Keys("ssl.quorum.", own))
	maps.Copy(settings, ca.Keys("ssl.", own))
	return startSecured(t, settings)
}

// Without TLS on a client port, the holder of the certificate could not read the znode there.
func TestCertificateOpensNoZnodeWithoutASecureClientPort(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		ca := certtest.NewCA(t)
		s := startWithCertificates(t, ca).withTLS(ca.Client(ca.Issue("billing")))
		s.want(snapshotByCertificate, 200, "ZKSN")
		s.put("/billing", 0, zk.ACL{Perms: proto.PermAll, Scheme: "x509", ID: "CN=billing"})
		s.want(snapshotByCertificate, 403, "ACLs deny this caller")
	})
}

func TestCertificateExpiresOnAnOpenConnection(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		const lifetime = 5 * time.Second // shorter than the idle timeout, so there is no second handshake
		ca := certtest.NewCA(t)
		s := startWithCertificates(t, ca)
		s = s.withTLS(ca.Client(ca.Issue("backup", certtest.Expires(time.Now().Add(lifetime)))))
		s.want(snapshotByCertificate, 200, "ZKSN")
		time.Sleep(lifetime + time.Second) // virtual
		s.want(snapshotByCertificate, 401, "Not authenticated")
	})
}
