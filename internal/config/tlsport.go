// SPDX-License-Identifier: Apache-2.0

package config

import (
	"cmp"
	"fmt"
	"net"
	"regexp"
	"strconv"
	"strings"
	"time"

	"paddock/internal/consensus/quorum"
)

// SecurePort says where clients speak TLS. Config.TLS has the certificates.
type SecurePort struct {
	Addr          string // host:port to listen on; "" is none
	Port          int    // secureClientPort
	Host          string // secureClientPortAddress, as written
	Unified       bool   // the plain port accepts TLS too
	MaxHandshakes int    // at once; 0 is unlimited
	EarlyDrop     bool   // no handshake on the secure port without a leader

	// HandshakeTimeout is ssl.handshakeDetectionTimeoutMillis if that key is set, and otherwise 0.
	HandshakeTimeout time.Duration
}

// Enabled reports whether a client port speaks TLS.
func (s SecurePort) Enabled() bool { return s.Addr != "" || s.Unified }

// X509 says which identity a client's certificate gives.
type X509 struct {
	Provider   string // ssl.authProvider
	SuperUser  string
	IDType     string // SDN or SAN, in any case
	SANType    int
	SANMatch   string // a valid regular expression
	SANExtract string // likewise
	SANGroup   int
}

// FromSAN reports whether the identity comes from a subject alternative name.
func (x X509) FromSAN() bool { return strings.EqualFold(x.IDType, "SAN") }

const certID = "ssl.x509.clientCertId"

func securePortTable() []section {
	return []section{{title: "TLS port for clients", rows: []row{
		{key: "secureClientPort", kind: port, spell: fileOnly, hi: 65535, bind: func(c *Config) any { return &c.Secure.Port },
			doc: "TLS port for clients. It needs `ssl.keyStore.location`. `maxClientCnxns` and `maxCnxns` apply to each port."},
		{key: "secureClientPortAddress", spell: fileOnly, bind: func(c *Config) any { return &c.Secure.Host },
			doc: "Address of the TLS port. The default is every interface; an empty value is loopback."},
		{key: "client.portUnification", kind: boolean, def: "false", bind: func(c *Config) any { return &c.Secure.Unified },
			doc: "`clientPort` accepts both TLS and plain connections."},
		{key: "netty.server.outstandingHandshake.limit", kind: number, def: "-1", lo: any32, floor: true,
			bind: func(c *Config) any { return &c.Secure.MaxHandshakes },
			doc:  "Maximum concurrent TLS handshakes. Further connections are closed. 0 or less is no limit."},
		{key: "netty.server.earlyDropSecureConnectionHandshakes", kind: boolean, def: "false",
			bind: func(c *Config) any { return &c.Secure.EarlyDrop },
			doc:  "A member that is not serving closes connections to the TLS port before their handshake."},
		{key: "ssl.authProvider", def: "x509", empty: "it names no scheme", bind: func(c *Config) any { return &c.X509.Provider },
			doc: "Authentication scheme for client certificates. With client TLS enabled, " +
				"the server refuses to start with any value but `x509`, because it cannot load Java classes."},
		{key: "X509AuthenticationProvider.superUser", protects: AnyValue,
			bind: func(c *Config) any { return &c.X509.SuperUser },
			doc:  "The `x509` identity that bypasses all ACL checks."},
		{key: certID + "Type", def: "SDN", check: anyCase("SDN", "SAN"), empty: "the subject is the identity",
			bind: func(c *Config) any { return &c.X509.IDType },
			doc:  "The `x509` identity is the subject (`SDN`), or comes from a subject alternative name (`SAN`)."},
		{key: certID + "SanMatchType", kind: number, oneOf: []string{"1", "2", "6", "7"},
			bind: func(c *Config) any { return &c.X509.SANType },
			doc:  "Type of the subject alternative name to use: 1 is email, 2 DNS, 6 URI, 7 IP."},
		{key: certID + "SanMatchRegex", def: ".*", check: checkRegexp, bind: func(c *Config) any { return &c.X509.SANMatch },
			doc: "Go regular expression that selects the subject alternative name. Unless exactly one matches, " +
				"the subject is the identity."},
		{key: certID + "SanExtractRegex", def: ".*", check: checkRegexp, bind: func(c *Config) any { return &c.X509.SANExtract },
			doc: "Regular expression that extracts the identity from the selected subject alternative name. " +
				"If it does not match, the subject is the identity."},
		{key: certID + "SanExtractMatcherGroupIndex", kind: number, def: "0", bind: func(c *Config) any { return &c.X509.SANGroup },
			doc: "The capture group of the extraction regular expression that contains the identity; " +
				"0 is the whole match."},
	}}}
}

func checkRegexp(s string) string {
	checkSyntax := parsedBy(regexp.Compile)
	return cmp.Or(checkNotEmpty(s), checkSyntax(s))
}

func (l *loader) resolveSecurePort() {
	if _, ok := l.given("ssl.handshakeDetectionTimeoutMillis"); ok {
		l.cfg.Secure.HandshakeTimeout = l.cfg.TLS.DetectionTimeout
	}
	s := &l.cfg.Secure
	if s.Port == 0 && l.chosen["secureClientPort"].rank != rankFlag { // as a flag, 0 is any free port
		if s.Host != "" && !l.failed("secureClientPort") {
			l.refuseGiven("secureClientPortAddress", "is set but secureClientPort is not")
		}
		return
	}
	host := l.checkHost("secureClientPortAddress", s.Host)
	if _, ok := l.given("secureClientPortAddress"); ok {
		host = cmp.Or(host, "127.0.0.1") // see emptyAddress
	}
	s.Addr = net.JoinHostPort(host, strconv.Itoa(s.Port))
	if p := l.cfg.X509.Provider; p != "x509" {
		if _, named := l.given("authProvider." + p); !named {
			l.refuseGiven("ssl.authProvider", "no auth provider is configured for this scheme")
		}
	}
}

// ownSecurePort takes the TLS address from this server's own line.
func (l *loader) ownSecurePort(self quorum.Member) {
	switch s := &l.cfg.Secure; {
	case self.Secure == nil || l.chosen["secureClientPort"].rank == rankFlag:
	case s.Addr != "" && !sameClient(s.Host, s.Port, *self.Secure):
		l.refuseGiven("secureClientPort", fmt.Sprintf("the TLS address %s differs from that of server.%d, %s",
			s.Addr, self.ID, self.Secure))
	default:
		s.Host, s.Port = l.cfg.ownListenHost(*self.Secure, s.Host), self.Secure.Port
		s.Addr = net.JoinHostPort(s.Host, strconv.Itoa(s.Port))
	}
}

// checkSecurePort switches TLS off if there is no key. Apache's server also starts then,
// and fails every handshake.
func (l *loader) checkSecurePort() {
	s := &l.cfg.Secure
	if s.Enabled() && l.cfg.TLS.KeyStore.Location == "" {
		l.warn("%s: ssl.keyStore.location is not set: secureClientPort and client.portUnification have no effect", sourceName(l.src))
		s.Addr, s.Unified = "", false
	}
}

// ClientPortClash explains why the server cannot open both of its client ports, or returns nil.
func (c *Config) ClientPortClash() error {
	if c.ClientAddr == "" || !c.Secure.Takes(quorum.HostPort{Host: c.ClientPortAddress, Port: c.ClientPort}) {
		return nil
	}
	if c.ownLine == "" {
		return fmt.Errorf("clientPort and secureClientPort are both %d: remove or change one of them", c.ClientPort)
	}
	return fmt.Errorf("the plaintext port %d in %s equals secureClientPort: "+
		"for a TLS-only server, end that line with ;;%[1]d", c.ClientPort, c.ownLine)
}

// Takes reports whether the TLS port listens on addr, so that no other port can.
func (s SecurePort) Takes(addr quorum.HostPort) bool {
	own := quorum.HostPort{Host: s.Host, Port: s.Port}
	return s.Addr != "" && s.Port != 0 && (sameClient(own.Host, own.Port, addr) || sameClient(addr.Host, addr.Port, own))
}

func (l *loader) checkSAN() {
	x := l.cfg.X509
	if !x.FromSAN() {
		return
	}
	if _, ok := l.given(certID + "SanMatchType"); !ok {
		l.refuseGiven(certID+"Type", certID+"SanMatchType is not set")
	}
	if extract, err := regexp.Compile(x.SANExtract); err == nil && x.SANGroup > extract.NumSubexp() {
		l.refuseGiven(certID+"SanExtractMatcherGroupIndex", certID+"SanExtractRegex has no such group")
	}
}
