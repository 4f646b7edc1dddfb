// SPDX-License-Identifier: Apache-2.0

package secure

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testport"
	"paddock/zk"
)

const nettySocket = "org.apache.zookeeper.ClientCnxnSocketNetty"

// stores writes the stores of a server or a client, and returns the properties that name them.
func stores(trusted *certtest.CA, own *certtest.Cert, format certtest.Format) properties {
	p := properties{}
	add := func(store, path string) {
		p["ssl."+store+".location"] = path
		if format != certtest.PEM {
			p["ssl."+store+".password"] = certtest.Password
		}
	}
	add("trustStore", trusted.TrustStore(format))
	if own != nil {
		add("keyStore", own.KeyStore(format))
	}
	return p
}

// startTLS starts a server that also has a secure port, and returns the address of that port.
func startTLS(t *testing.T, which string, settings properties, flags ...string) (*servertest.Server, string) {
	t.Helper()
	port := fmt.Sprint(testport.Free(t))
	s := start(t, which, settings.with(properties{
		"secureClientPort":        port,
		"secureClientPortAddress": "127.0.0.1",
		"serverCnxnFactory":       "org.apache.zookeeper.server.NettyServerCnxnFactory",
	}), flags...)
	// Apache's server opens this port after it serves on the other.
	addr := "127.0.0.1:" + port
	servertest.Await(t, "the secure port is open", func() bool {
		c, err := net.Dial("tcp", addr)
		return err == nil && c.Close() == nil
	})
	return s, addr
}

// javaTLS returns the properties of a Java client that speaks TLS and no SASL.
func javaTLS(trusted *certtest.CA, own *certtest.Cert, format certtest.Format) properties {
	return stores(trusted, own, format).with(withoutSASL).with(properties{"client.secure": "true", "clientCnxnSocket": nettySocket})
}

// TestStores gives each type of store to a server and to its client.
func TestStores(t *testing.T) {
	needSuite(t)
	ca := certtest.NewCA(t)
	issuer := ca.Intermediate("issuer")
	var clients []javaClient
	for _, format := range []certtest.Format{certtest.PEM, certtest.PKCS12, certtest.JKS} {
		_, addr := startTLS(t, sut, stores(ca, issuer.Issue("server"), format))
		clients = append(clients, javaClient{string(format), addr, javaTLS(ca, issuer.Issue("alice"), format), "x509:CN=alice"})
	}
	own := selfSigned(t)
	_, addr := startTLS(t, sut, own)
	probeJava(t, append(clients, javaClient{
		"keytool", strings.Replace(addr, "127.0.0.1", "localhost", 1), javaTLS(ca, nil, certtest.JKS).with(own), "x509:CN=localhost",
	}), hostsFlag(t))
}

// selfSigned returns the simplest stores that keytool makes, for both sides. The certificate has an
// RSA key and no alternative name, and keytool writes PKCS#12 despite the files' ending.
func selfSigned(t *testing.T) properties {
	t.Helper()
	dir := t.TempDir()
	keys, trusted, cert := filepath.Join(dir, "keystore.jks"), filepath.Join(dir, "truststore.jks"), filepath.Join(dir, "cert")
	run(t, "keytool", "-genkeypair", "-keyalg", "RSA", "-dname", "CN=localhost", "-keystore", keys, "-storepass", certtest.Password)
	run(t, "keytool", "-exportcert", "-file", cert, "-keystore", keys, "-storepass", certtest.Password)
	run(t, "keytool", "-importcert", "-noprompt", "-file", cert, "-keystore", trusted, "-storepass", certtest.Password)
	return properties{
		"ssl.keyStore.location": keys, "ssl.keyStore.password": certtest.Password,
		"ssl.trustStore.location": trusted, "ssl.trustStore.password": certtest.Password,
	}
}

// longSubject has the parts that Java and Go print differently.
func longSubject(c *x509.Certificate) {
	c.Subject = pkix.Name{ExtraNames: []pkix.AttributeTypeAndValue{
		{Type: asn1.ObjectIdentifier{0, 9, 2342, 19200300, 100, 1, 25}, Value: "org"},
		{Type: asn1.ObjectIdentifier{2, 5, 4, 3}, Value: "a=b"},
		{Type: asn1.ObjectIdentifier{2, 5, 4, 10}, Value: "Example, Inc."},
		{Type: asn1.ObjectIdentifier{2, 5, 4, 5}, Value: "7"},
	}}
}

func TestTLS(t *testing.T) {
	needSuite(t)
	ca := certtest.NewCA(t)
	settings := saslOffered.with(stores(ca, ca.Issue("server"), certtest.JKS))
	users := jaasFlag(t, digestServer)
	strict, need := startTLS(t, sut, settings, users)
	unified, want := startTLS(t, sut, settings.with(properties{
		"ssl.clientAuth": "want", "client.portUnification": "true", "ssl.enabledProtocols": "TLSv1.2,TLSv1.3",
	}))
	client := func(own *certtest.Cert) properties { return javaTLS(ca, own, certtest.PEM) }
	alice := client(ca.Issue("alice"))

	probeJava(t, []javaClient{
		{"long subject", need, client(ca.Issue("", longSubject)), `x509:2.5.4.5=#130137,O=Example\, Inc.,CN=a\=b,DC=org`},
		{"BoringSSL", need, alice.with(properties{"ssl.sslProvider": "OPENSSL"}), "x509:CN=alice"},
		{"with SASL", need, alice.with(section("Client")).with(properties{"sasl.client": "true"}), "sasl:bob x509:CN=alice"},
		{"no certificate", need, client(nil), noConnection},
		{"other authority", need, client(certtest.NewCA(t).Issue("alice")), noConnection},
		{"expired", need, client(ca.Issue("alice", certtest.Expires(time.Now().Add(-time.Hour)))), noConnection},
		{"plain to the secure port", need, withoutSASL, noConnection},
		{"TLS to the plain port", strict.Addr(), alice, noConnection},
		{"TLS 1.2", want, alice.with(properties{"ssl.enabledProtocols": "TLSv1.2"}), "x509:CN=alice"},
		{"no certificate where it is optional", want, client(nil), noIdentity},
		{"TLS to a unified port", unified.Addr(), alice, "x509:CN=alice"},
		{"plain to a unified port", unified.Addr(), withoutSASL, noIdentity},
	}, jaasFlag(t, digestClients))

	onBoth(t, func(t *testing.T, which string) {
		s, addr := startTLS(t, which, settings, users)
		probeGo(t, s, addr, "sasl:bob x509:CN=alice",
			zk.WithTLS(ca.Client(ca.Issue("alice"))), zk.WithSASL(zk.DigestMD5("bob", "bob-secret")))
		if _, err := connect(t, addr, zk.WithTLS(ca.Client(nil))); err == nil {
			t.Error("a client without a certificate got a session")
		}
	})
}
