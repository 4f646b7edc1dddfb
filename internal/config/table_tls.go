// SPDX-License-Identifier: Apache-2.0

package config

import (
	"net"
	"slices"
	"strings"

	"paddock/internal/security/tlsconf"
)

// storesTable returns the keys that make up Config.TLS and Config.QuorumTLS.
func storesTable() []section {
	return []section{
		{title: "TLS stores for clients", rows: append(clientStoreRows(),
			row{key: "client.certReload", kind: boolean, def: "false", bind: func(c *Config) any { return &c.TLS.Reload },
				doc: "Reload the key store and trust store when their files change."})},
		{title: "TLS stores between servers", fate: ensemble, rows: append(
			tlsRows("ssl.quorum.", "true", func(c *Config) *tlsconf.Settings { return &c.QuorumTLS }),
			row{key: "sslQuorumReloadCertFiles", kind: boolean, spell: fileOnly, def: "false",
				bind: func(c *Config) any { return &c.QuorumTLS.Reload },
				doc:  "Reload the key store and trust store when their files change."})},
		{fate: noEffect, why: "TLS comes from Go's standard library", rows: silent(
			"ssl.sslProvider", "ssl.context.supplier.class", "ssl.quorum.sslProvider", "ssl.quorum.context.supplier.class")},
	}
}

// clientStoreRows returns the keys that a client and the server's port for clients have in common.
func clientStoreRows() []row {
	return append(tlsRows("ssl.", "false", func(c *Config) *tlsconf.Settings { return &c.TLS }),
		row{key: "fips-mode", kind: boolean, def: "true", bind: func(c *Config) any { return &c.TLS.FIPSMode },
			doc: "Changes how [host names](../security/certificates.md#hostname-verification) match. It restricts no algorithm."})
}

// tlsRows returns the keys that the client port and the quorum ports have in common.
func tlsRows(prefix, hostChecks string, of func(*Config) *tlsconf.Settings) []row {
	rows := slices.Concat(
		keyStoreRows("keyStore", ownKeys, func(c *Config) *tlsconf.Store { return &of(c).KeyStore }),
		storeRows("trustStore", "the trusted certificates", func(c *Config) *tlsconf.Store { return &of(c).TrustStore }),
		keyStoreRows("client.keyStore", "the key and certificates for "+rolesLink("outgoing connections"),
			func(c *Config) *tlsconf.Store { return &of(c).ClientKeyStore }),
		storeRows("server.trustStore", "the certificates trusted for "+rolesLink("incoming connections"),
			func(c *Config) *tlsconf.Store { return &of(c).ServerTrustStore }),
		[]row{
			{key: "protocol", bind: func(c *Config) any { return &of(c).Protocol },
				doc: "The only TLS version allowed, unless `enabledProtocols` is set."},
			{key: "enabledProtocols", kind: list, bind: func(c *Config) any { return &of(c).EnabledProtocols },
				doc: "Allowed TLS versions. Default: `TLSv1.2,TLSv1.3`."},
			{key: "ciphersuites", kind: list, bind: func(c *Config) any { return &of(c).CipherSuites },
				doc: "Cipher suites. Default: Go's defaults."},
			{key: "clientAuth", def: "need", check: anyCase("need", "want", "none"), bind: func(c *Config) any { return &of(c).ClientAuth },
				empty: "is empty, which means need", doc: "Whether the connecting peer must present a certificate: `need`, `want` or `none`."},
			{key: "hostnameVerification", kind: boolean, def: "true", bind: func(c *Config) any { return &of(c).HostnameVerification },
				doc: "A server's certificate must match its hostname. `false` also turns the next check off."},
			{key: "clientHostnameVerification", kind: boolean, def: hostChecks,
				bind: func(c *Config) any { return &of(c).ClientHostnameVerification },
				doc:  "The connecting peer's certificate must match its address."},
			{key: "allowReverseDnsLookup", kind: boolean, def: hostChecks, bind: func(c *Config) any { return &of(c).AllowReverseDNSLookup },
				doc: "Both checks also accept a reverse DNS name that resolves back to the address."},
			{key: "crl", protects: "true", kind: boolean, def: "false",
				bind: func(c *Config) any { return &of(c).CRL },
				doc:  "Check a peer's certificates against their revocation lists."},
			{key: "ocsp", protects: "true", kind: boolean, def: "false",
				bind: func(c *Config) any { return &of(c).OCSP },
				doc:  "Query OCSP responders, and fall back to CRLs if none responds."},
			{key: "handshakeDetectionTimeoutMillis", kind: span, unit: ms, def: "5000",
				bind: func(c *Config) any { return &of(c).DetectionTimeout },
				doc:  "Time to wait for the bytes that tell TLS from plain text, in ms. For clients it applies only if set, and limits the whole TLS handshake."},
		})
	for i := range rows {
		rows[i].key = prefix + rows[i].key
	}
	return rows
}

const ownKeys = "the private key and its certificates"

func rolesLink(text string) string {
	return "[" + text + "](../security/certificates.md#separate-stores-for-each-role)"
}

func keyStoreRows(name, content string, of func(*Config) *tlsconf.Store) []row {
	return append(storeRows(name, content, of),
		row{key: name + ".certificatePath", bind: func(c *Config) any { return &of(c).CertificatePath },
			doc: "PEM file with the certificates, if `location` has [only the key](../security/certificates.md#key-and-certificate-in-two-files)."})
}

// noteOwnHosts tells the stores between servers what the other members will expect of them.
func (c *Config) noteOwnHosts() {
	if set := c.Ensemble.Security; !c.Distributed() || !set.TLS && !set.PortUnification {
		return
	}
	c.QuorumTLS.Member = true
	own, _ := c.Ensemble.Members.Member(c.Ensemble.ServerID)
	for _, a := range own.Addrs {
		if !net.ParseIP(a.Host).IsUnspecified() { // the others know it by another name
			c.QuorumTLS.OwnHosts = append(c.QuorumTLS.OwnHosts, a.Host)
		}
	}
}

func storeRows(name, content string, of func(*Config) *tlsconf.Store) []row {
	return []row{
		{key: name + ".location", bind: func(c *Config) any { return &of(c).Location }, doc: "File with " + content + "."},
		{key: name + ".password", secret: true, bind: func(c *Config) any { return &of(c).Password }, doc: "Store password."},
		{key: name + ".passwordPath", bind: func(c *Config) any { return &of(c).PasswordPath },
			doc: "File that holds the password. Overrides the key above."},
		{key: name + ".type", check: anyCase("PEM", "PKCS12", "JKS", "BCFKS"), bind: func(c *Config) any { return &of(c).Type },
			doc: "`PEM`, `PKCS12` or `JKS`. Default: auto-detected."},
	}
}

// anyCase returns a check that accepts one of the names in any case, or an empty value.
func anyCase(names ...string) func(string) string {
	return func(s string) string {
		if s == "" || slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, s) }) {
			return ""
		}
		return "must be one of " + quoteAll(names)
	}
}

// ClientTLS returns the TLS settings of a client. The function property returns the value of a property
// such as zookeeper.ssl.keyStore.location, or "". Any error is of type Problems.
func ClientTLS(property func(name string) string) (tlsconf.Settings, error) {
	l := &loader{cfg: &Config{}}
	l.applyDefaults()
	for _, r := range clientStoreRows() {
		name := "zookeeper." + r.key
		if value := trimJava(property(name)); value != "" {
			if reason, _ := r.store(l.cfg, value); reason != "" {
				l.refuse(Origin{File: "client properties"}, name, value, reason)
			}
		}
	}
	if len(l.problems) > 0 {
		return tlsconf.Settings{}, l.problems
	}
	l.cfg.TLS.FindStores()
	return l.cfg.TLS, nil
}
