// SPDX-License-Identifier: Apache-2.0

package config

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"paddock/internal/security/tlsconf"
)

func TestKeysOfTheStores(t *testing.T) {
	lines := strings.Fields(`keyStore.location=k keyStore.type=pem keyStore.password=kp keyStore.passwordPath=kf keyStore.certificatePath=kc
		trustStore.location=t trustStore.type=JKS trustStore.password=tp trustStore.passwordPath=tf
		protocol=TLS enabledProtocols=a,b ciphersuites=c,d clientAuth=Want hostnameVerification=false
		clientHostnameVerification=true allowReverseDnsLookup=false ocsp=true handshakeDetectionTimeoutMillis=7`)
	set := func(role tlsconf.Role) tlsconf.Settings {
		return tlsconf.Settings{Role: role, Reload: role != tlsconf.Client,
			KeyStore:   tlsconf.Store{Location: "k", Type: "pem", Password: "kp", PasswordPath: "kf", CertificatePath: "kc"},
			TrustStore: tlsconf.Store{Location: "t", Type: "JKS", Password: "tp", PasswordPath: "tf"},
			Protocol:   "TLS", EnabledProtocols: []string{"a", "b"}, CipherSuites: []string{"c", "d"}, ClientAuth: "Want",
			ClientHostnameVerification: true, OCSP: true, DetectionTimeout: 7 * time.Millisecond}
	}
	loaded := func(prefix, more string) *Config {
		c, _, err := load(t, more+prefix+strings.Join(lines, "\n"+prefix)+"\n", nil)
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	port := loaded("ssl.", "client.certReload=true\nfips-mode=false\n")
	peers := loaded("ssl.quorum.", "sslQuorumReloadCertFiles=true\n")
	client, err := ClientTLS(func(name string) string { return port.Properties[name] })
	if err != nil {
		t.Fatal(err)
	}
	for name, tc := range map[string]struct{ got, want tlsconf.Settings }{
		"client port": {port.TLS, set(tlsconf.ClientPort)},
		"quorum":      {peers.QuorumTLS, set(tlsconf.Quorum)},
		"client":      {client, set(tlsconf.Client)},
		"defaults of the client port": {peers.TLS, tlsconf.Settings{Role: tlsconf.ClientPort, ClientAuth: "need",
			HostnameVerification: true, FIPSMode: true, DetectionTimeout: 5 * time.Second}},
		"defaults of the quorum": {port.QuorumTLS, tlsconf.Settings{Role: tlsconf.Quorum, ClientAuth: "need",
			HostnameVerification: true, ClientHostnameVerification: true, AllowReverseDNSLookup: true, DetectionTimeout: 5 * time.Second}},
	} {
		if !reflect.DeepEqual(tc.got, tc.want) {
			t.Errorf("%s:\n got %+v\nwant %+v", name, tc.got, tc.want)
		}
	}
}

func TestClientTLSRefusesABadValue(t *testing.T) {
	for _, key := range []string{"zookeeper.ssl.hostnameVerification", "zookeeper.ssl.keyStore.type"} {
		_, err := ClientTLS(func(name string) string { return map[string]string{key: "yes"}[name] })
		if err == nil || !strings.Contains(err.Error(), key) {
			t.Errorf("%s: %v", key, err)
		}
	}
}
