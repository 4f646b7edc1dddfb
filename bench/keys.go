// SPDX-License-Identifier: Apache-2.0

package main

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"
)

// A keySet holds the stores of the servers, and the configuration of their clients.
type keySet struct {
	keyStore, trustStore []byte // PEM
	client               *tls.Config
}

// credentials returns the same keys for all systems of a run. The server's key is RSA,
// as in most key stores. The client's is ECDSA, which keeps the generator cheap.
var credentials = sync.OnceValue(func() keySet {
	serverKey, err := rsa.GenerateKey(rand.Reader, 2048)
	exitOn(err)
	clientKey, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	exitOn(err)
	der, err := x509.MarshalPKCS8PrivateKey(serverKey)
	exitOn(err)
	server, client, roots := selfSigned("server", serverKey), selfSigned("client", clientKey), x509.NewCertPool()
	roots.AppendCertsFromPEM(pemOf("CERTIFICATE", server))
	return keySet{
		keyStore:   append(pemOf("PRIVATE KEY", der), pemOf("CERTIFICATE", server)...),
		trustStore: pemOf("CERTIFICATE", client),
		client: &tls.Config{
			ServerName: "127.0.0.1", RootCAs: roots, MinVersion: tls.VersionTLS13,
			Certificates:     []tls.Certificate{{Certificate: [][]byte{client}, PrivateKey: clientKey}},
			CurvePreferences: []tls.CurveID{tls.X25519}, // Java 17 has no ML-KEM, and all servers must do the same work
		},
	}
})

func pemOf(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}

func selfSigned(name string, key crypto.Signer) []byte {
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0),
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	exitOn(err)
	return der
}

const tlsConfig = `secureClientPortAddress=127.0.0.1
secureClientPort=%d
serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory
ssl.keyStore.location=%s
ssl.trustStore.location=%s
`

// writeStores writes the stores to dir, and returns the lines of zoo.cfg for TLS on port.
func writeStores(dir string, port int) (string, error) {
	keys, trust := filepath.Join(dir, "keys.pem"), filepath.Join(dir, "trust.pem")
	return fmt.Sprintf(tlsConfig, port, keys, trust), errors.Join(
		os.MkdirAll(dir, 0o755),
		os.WriteFile(keys, credentials().keyStore, 0o600),
		os.WriteFile(trust, credentials().trustStore, 0o600))
}
