// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/security/tlsconf"
	"paddock/internal/test/certtest"
)

func tagged(tag int, compound bool, parts ...[]byte) []byte {
	return must(asn1.Marshal(asn1.RawValue{Class: asn1.ClassContextSpecific, Tag: tag, IsCompound: compound, Bytes: slices.Concat(parts...)}))
}

func sequence(parts ...[]byte) []byte {
	return must(asn1.Marshal(asn1.RawValue{Tag: asn1.TagSequence, IsCompound: true, Bytes: slices.Concat(parts...)}))
}

// dn encodes a name such as O=Shop/CN=app with strings of one ASN.1 type.
func dn(name string, tag int) []byte {
	var parts pkix.RDNSequence
	for part := range strings.SplitSeq(name, "/") {
		kind, value, _ := strings.Cut(part, "=")
		if tag == asn1.TagBMPString {
			value = string(passwordOf(value).wide[:2*len(value)])
		}
		id := map[string]asn1.ObjectIdentifier{"O": {2, 5, 4, 10}, "OU": {2, 5, 4, 11}, "CN": {2, 5, 4, 3}, "E": oidEmail}[kind]
		parts = append(parts, pkix.RelativeDistinguishedNameSET{{Type: id, Value: asn1.RawValue{Tag: tag, Bytes: []byte(value)}}})
	}
	return must(asn1.Marshal(parts))
}

func directory(name string) []byte { return tagged(tagDirectory, true, dn(name, asn1.TagUTF8String)) }

func subjectAs(name string, tag int) certtest.Option {
	return func(c *x509.Certificate) { c.RawSubject = dn(name, tag) }
}

func subject(name string) certtest.Option { return subjectAs(name, asn1.TagUTF8String) }

func extra(id asn1.ObjectIdentifier, critical bool, value []byte) certtest.Option {
	return func(c *x509.Certificate) {
		c.ExtraExtensions = append(c.ExtraExtensions, pkix.Extension{Id: id, Critical: critical, Value: value})
	}
}

func permits(critical bool, subtree ...[]byte) certtest.Option {
	return extra(oidNameConstraints, critical, sequence(tagged(0, true, sequence(subtree...))))
}

func excludes(base []byte) certtest.Option {
	return extra(oidNameConstraints, false, sequence(tagged(1, true, sequence(base))))
}

func usedFor(usage ...x509.ExtKeyUsage) certtest.Option {
	return func(c *x509.Certificate) { c.ExtKeyUsage = usage }
}

var (
	upn = tagged(0, true, must(asn1.Marshal(asn1.ObjectIdentifier{1, 3, 6, 1, 4, 1, 311, 20, 2, 3})),
		tagged(0, true, must(asn1.MarshalWithParams("app@corp.example", "utf8"))))
	expired = certtest.Expires(time.Now().Add(-time.Hour))
)

// A chainCase is judged alike by the PKIX trust manager of Java 17, unless stricter is set.
type chainCase struct {
	own      *certtest.Cert
	trusted  *certtest.Cert // nil is the root
	want     string
	stricter bool
}

func chainCases(t testing.TB) (*certtest.CA, map[string]chainCase) {
	root := certtest.NewCA(t)
	below := func(options ...certtest.Option) *certtest.CA { return root.Intermediate("an issuer", options...) }
	shop, critical := below(permits(false, directory("O=Shop"))), below(permits(true, directory("O=Shop")))
	notOps := below(excludes(directory("O=Operations")))
	domain := below(func(c *x509.Certificate) {
		c.PermittedDNSDomains, c.PermittedEmailAddresses = []string{"shop.example"}, []string{"shop.example"}
		c.PermittedIPRanges = []*net.IPNet{{IP: net.IP{10, 0, 0, 0}, Mask: net.CIDRMask(8, 32)}}
	})
	inside, outside, noNames := subject("O=Shop/CN=app"), subject("O=Operations/CN=admin"), certtest.Hosts()
	oldRoot, oldIssuer := certtest.NewCA(t, expired), below(expired)
	pinned := root.Issue("pinned", expired, usedFor(x509.ExtKeyUsageCodeSigning))
	noBits := extra(oidKeyUsage, false, []byte{3, 2, 7, 0})

	recoded := *root.Leaf // the same name in another type of string
	recoded.RawSubject = dn("CN=test  ca", asn1.TagUTF8String)
	renamed := root.Issue("app")
	renamed.Leaf = must(x509.ParseCertificate(must(x509.CreateCertificate(rand.Reader, renamed.Leaf, &recoded, renamed.Key.Public(), root.Key))))
	forged := certtest.NewCA(t, func(c *x509.Certificate) { c.SubjectKeyId = root.Leaf.SubjectKeyId }).Issue("forged")

	return root, map[string]chainCase{
		"plain":                  {own: root.Issue("app")},
		"a forged issuer":        {own: forged, want: "unknown authority"},
		"a leaf as issuer":       {own: (&certtest.CA{Cert: root.Issue("leaf")}).Issue("app"), want: `"CN=leaf" is not a CA`},
		"issuer's name recoded":  {own: renamed},
		"expired":                {own: root.Issue("app", expired), want: `"CN=app" expired at`},
		"expired issuer":         {own: oldIssuer.Issue("app"), want: `"CN=an issuer" expired at`},
		"expired trusted issuer": {own: oldIssuer.Issue("app"), trusted: oldIssuer.Cert},
		"expired root":           {own: oldRoot.Issue("app"), trusted: oldRoot.Cert},
		"pinned":                 {own: pinned, trusted: pinned},
		"like the pinned":        {own: root.Issue("pinned"), trusted: pinned, want: "unknown authority"},
		"issued by the pinned":   {own: (&certtest.CA{Cert: pinned}).Issue("app"), trusted: pinned, want: "is not a CA"},

		"subject inside":            {own: shop.Issue("", inside)},
		"subject in other case":     {own: shop.Issue("", subjectAs("O= SHOP/CN=app", asn1.TagPrintableString))},
		"subject outside":           {own: shop.Issue("", outside), want: `CA "CN=an issuer" refuse the certificate "CN=admin,O=Operations"`},
		"subject in other order":    {own: shop.Issue("", subject("CN=app/O=Shop")), want: "outside the permitted"},
		"subject with a prefix":     {own: shop.Issue("", subject("O=Shopping/CN=app")), want: "outside the permitted"},
		"critical, inside":          {own: critical.Issue("", inside)},
		"critical, outside":         {own: critical.Issue("", outside), want: "outside the permitted"},
		"two levels down":           {own: shop.Intermediate("", subject("O=Shop/CN=a team")).Issue("", outside), want: "is outside"},
		"an issuer outside":         {own: shop.Intermediate("a team").Issue("", inside), want: `refuse the certificate "CN=a team"`},
		"an issuer's new key":       {own: shop.Intermediate("an issuer").Issue("", inside)},
		"a leaf with issuer's name": {own: shop.Issue("an issuer"), want: "is outside"},
		"alternative name outside":  {own: shop.Issue("", inside, extra(oidAltName, false, sequence(directory("O=Operations")))), want: "an alternative name"},
		"not excluded":              {own: notOps.Issue("", inside)},
		"excluded":                  {own: notOps.Issue("", outside), want: "is excluded"},
		"excluded, as BMPString":    {own: notOps.Issue("", subjectAs("O=Operations/CN=admin", asn1.TagBMPString)), want: "is excluded", stricter: true},
		"limits of the trusted":     {own: shop.Issue("", outside), trusted: shop.Cert, want: "is outside", stricter: true},
		"a maximum":                 {own: below(permits(false, directory("O=Shop"), tagged(1, false, []byte{3}))).Issue("", inside), want: "or maximum"},
		"a limit on UPNs":           {own: below(permits(false, upn)).Issue("app", extra(oidAltName, false, sequence(upn))), want: "such as a UPN"},
		"the same without a UPN":    {own: below(permits(true, upn)).Issue("app")},

		"host inside":             {own: domain.Issue("app", certtest.Hosts("a.shop.example"))},
		"host outside":            {own: domain.Issue("app"), want: "name constraints"},
		"common name inside":      {own: domain.Issue("a.shop.example", noNames)},
		"common name outside":     {own: domain.Issue("zk1.example", noNames), want: `"zk1.example" is checked as a`},
		"beside an address":       {own: domain.Issue("zk1.example", certtest.Hosts("10.0.0.1")), want: `"zk1.example" is checked as a`},
		"a star outside":          {own: domain.Issue("*.example", noNames)}, // but it names no host
		"a client of the trusted": {own: domain.Issue("billing", noNames), trusted: domain.Cert},
		"a host of the trusted":   {own: domain.Issue("app"), trusted: domain.Cert, want: "name constraints", stricter: true},
		"mail inside":             {own: domain.Issue("", noNames, subjectAs("E=a@shop.example", asn1.TagIA5String))},
		"common name, address":    {own: domain.Issue("10.0.0.1", noNames)},
		"address outside":         {own: domain.Issue("127.0.0.1", noNames), want: "is not permitted"},
		"common name, no host":    {own: domain.Issue("the shop", noNames)},
		"mail outside":            {own: domain.Issue("", noNames, subjectAs("E=a@other.example", asn1.TagIA5String)), want: "is not permitted"},

		"no key usage":          {own: root.Issue("app", func(c *x509.Certificate) { c.KeyUsage = 0 })},
		"no digitalSignature":   {own: root.Issue("app", func(c *x509.Certificate) { c.KeyUsage = x509.KeyUsageKeyAgreement }), want: "lacks digitalSignature"},
		"a usage without bits":  {own: root.Issue("app", noBits), want: "lacks digitalSignature"},
		"issuer without bits":   {own: below(noBits).Issue("app"), want: "lacks keyCertSign"},
		"any extended usage":    {own: root.Issue("app", usedFor(x509.ExtKeyUsageAny))},
		"other extended usage":  {own: root.Issue("app", usedFor(x509.ExtKeyUsageCodeSigning)), want: "extended key usage lacks"},
		"issuer's other usage":  {own: below(usedFor(x509.ExtKeyUsageCodeSigning)).Issue("app")},
		"Netscape's both":       {own: root.Issue("app", extra(oidNetscapeType, false, []byte{3, 2, 6, 0xc0}))},
		"Netscape's mail":       {own: root.Issue("app", extra(oidNetscapeType, false, []byte{3, 2, 5, 0x20})), want: "nsCertType lacks"},
		"a critical UPN":        {own: root.Issue("app", extra(oidAltName, true, sequence(upn)))},
		"an unknown extension":  {own: root.Issue("app", extra(asn1.ObjectIdentifier{1, 2, 3}, true, asn1.NullBytes)), want: "critical extension 1.2.3"},
		"a path that is longer": {own: below(func(c *x509.Certificate) { c.MaxPathLenZero = true }).Intermediate("a team").Issue("app"), want: "path length"},
	}
}

func TestChains(t *testing.T) {
	root, cases := chainCases(t)
	good := root.Issue("good")
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			settings := settingsOf(root, good)
			settings.HostnameVerification = false
			if tc.trusted != nil {
				settings.TrustStore.Location = tc.trusted.TrustStore(certtest.PEM)
			}
			s, shown := open(t, settings), tc.own.TLS()
			for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
				peer := &tls.Config{MaxVersion: version, InsecureSkipVerify: true, Certificates: []tls.Certificate{shown},
					GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &shown, nil }}
				handshake(t, s.Server(), peer, tc.want)
				handshake(t, peer, s.Client("localhost"), tc.want)
			}
		})
	}
}

func TestCommonNameIsNoHostBeyondTheConstraints(t *testing.T) {
	root := certtest.NewCA(t, func(c *x509.Certificate) {
		c.PermittedDNSDomains, c.ExcludedDNSDomains = []string{"shop.example"}, []string{"vault.shop.example"}
	})
	for name, tc := range map[string]struct {
		own        *certtest.Cert
		host, want string
	}{
		"inside":            {root.Issue("a.shop.example", certtest.Hosts()), "a.shop.example", ""},
		"outside":           {root.Issue("zk_1.myshop.example", certtest.Hosts()), "zk_1.myshop.example", "is not permitted"},
		"a star outside":    {root.Issue("*.example", certtest.Hosts()), "zk1.example", "is not permitted"},
		"a star, excluded":  {root.Issue("*.shop.example", certtest.Hosts()), "vault.shop.example", "is not permitted"},
		"not needed":        {root.Issue("zk1", certtest.Hosts("127.0.0.1")), "127.0.0.1", ""},
		"beside an address": {root.Issue("zk1", certtest.Hosts("127.0.0.1")), "zk1", "is not permitted"},
	} {
		t.Run(name, func(t *testing.T) {
			s := open(t, tlsconf.Settings{TrustStore: trustStoreOf(t, root.Leaf), HostnameVerification: true, FIPSMode: true})
			handshake(t, &tls.Config{Certificates: []tls.Certificate{tc.own.TLS()}}, s.Client(tc.host), tc.want)
		})
	}
}

func TestCertificateWithoutItsKey(t *testing.T) {
	ca := certtest.NewCA(t)
	pinned := ca.Issue("pinned")
	settings := settingsOf(ca, ca.Issue("server"))
	settings.TrustStore.Location = tempFile(t, text(ca.TrustStore(certtest.PEM))+text(pinned.TrustStore(certtest.PEM)))
	pinned.Key = ca.Issue("other").Key
	for _, settings.ClientAuth = range []string{"need", "want"} {
		handshake(t, open(t, settings).Server(), ca.Client(pinned), "invalid signature")
	}
}

// A server names the subjects of its trust store, so it does not name the issuer of a pinned certificate.
func TestPinnedCertificateIsSent(t *testing.T) {
	ca := certtest.NewCA(t)
	own := ca.Issue("pinned")
	settings := settingsOf(ca, own)
	settings.TrustStore = trustStoreOf(t, own.Leaf)
	s := open(t, settings)
	handshake(t, s.Server(), s.Client("localhost"), "")
}

// Java 17 accepts these chains, except that of the brainpool key.
func TestCauseOfWhatGoCannotVerify(t *testing.T) {
	for leaf, tc := range map[string]struct{ root, want string }{
		"by-pss.pem":       {"pss.pem", `PEM block 4: the key of the certificate "CN=pss" (RSA-PSS) is not supported`},
		"by-brainpool.pem": {"brainpool.pem", "brainpool"},
		"long-salt.pem":    {"rsa-root.pem", `the signature of the certificate "CN=app" (RSA-PSS`},
		"sha1.pem":         {"rsa-root.pem", "(SHA1-RSA) is not supported"},
	} {
		c := must(readTrust(tlsconf.Store{Location: tempFile(t, text("testdata/ca.pem")+text("testdata/ca.pem")+text("testdata/"+tc.root))}))
		sent := must(readTrust(fixture(leaf))).certs
		_, err := newTrust(c.certs, c.odd).verify(sent, asClient, sent[0].NotBefore)
		wantError(t, err, tc.want)
	}
}

func TestKeyExchangeWithoutASignature(t *testing.T) {
	ca := certtest.NewCA(t)
	forRSA := ca.Issue("server", func(c *x509.Certificate) { c.KeyUsage = x509.KeyUsageKeyEncipherment }).Leaf
	wantError(t, serving(tls.TLS_RSA_WITH_AES_128_GCM_SHA256).check(forRSA), "")
	wantError(t, serving(tls.TLS_RSA_WITH_AES_128_GCM_SHA256).check(ca.Issue("server").Leaf), "lacks keyEncipherment")
	wantError(t, serving(tls.TLS_AES_128_GCM_SHA256).check(forRSA), "lacks digitalSignature")
}

func TestKeyIsChosenByItsUsage(t *testing.T) {
	ca := certtest.NewCA(t)
	keys := []string{
		text(ca.Issue("old", expired).KeyStore(certtest.PEM)),
		text(ca.Issue("no signature", func(c *x509.Certificate) { c.KeyUsage = x509.KeyUsageKeyAgreement }).KeyStore(certtest.PEM)),
		text(ca.Issue("dialling", usedFor(x509.ExtKeyUsageClientAuth)).KeyStore(certtest.PEM)),
		text(ca.Issue("localhost", certtest.Hosts(), usedFor(x509.ExtKeyUsageServerAuth)).KeyStore(certtest.PEM)),
	}
	for range keys {
		keys = append(keys[1:], keys[0])
		settings := settingsOf(ca, ca.Cert)
		settings.KeyStore.Location = tempFile(t, strings.Join(keys, ""))
		s := open(t, settings)
		p := handshake(t, s.Server(), s.Client("localhost"), "")
		server, client := p.client.ConnectionState().PeerCertificates[0].Subject, p.server.ConnectionState().PeerCertificates[0].Subject
		if server.CommonName != "localhost" || client.CommonName != "dialling" {
			t.Errorf("the server shows %s, and the client %s", server, client)
		}
		s.wantLines(t, 0, "expire")
	}
}

// FuzzConstraints checks that no encoding takes a subject out of the permitted names.
func FuzzConstraints(f *testing.F) {
	f.Add(sequence(tagged(0, true, sequence(directory("O=Shop"))), tagged(1, true, sequence(upn))), dn("O=Shop/CN=app", asn1.TagBMPString), sequence(upn))
	shop := must(parseConstraints(sequence(tagged(0, true, sequence(directory("O=Shop"))))))
	f.Fuzz(func(t *testing.T, limits, name, altNames []byte) {
		cert := &x509.Certificate{RawSubject: name, Subject: pkix.Name{Names: make([]pkix.AttributeTypeAndValue, 1)},
			Extensions: []pkix.Extension{{Id: oidAltName, Value: altNames}}}
		if c, err := parseConstraints(limits); err == nil {
			c.check(cert)
		}
		if shop.check(cert) == nil && !strings.HasPrefix(nameKey(name)+"/", `/2.5.4.10="shop"/`) {
			t.Errorf("%s is permitted", nameKey(name))
		}
	})
}

// FuzzVerify checks that a changed certificate is never accepted, and that no cause makes explain panic.
func FuzzVerify(f *testing.F) {
	root, leaf := must(readTrust(fixture("ca.pem"))).certs, must(readTrust(fixture("sec1.pem"))).certs[0]
	f.Add(leaf.Raw, root[0].Raw)
	f.Add(must(readTrust(fixture("by-pss.pem"))).certs[0].Raw, must(readTrust(fixture("pss.pem"))).certs[0].Raw)
	trusted := newTrust(root, nil)
	f.Fuzz(func(t *testing.T, first, second []byte) {
		var c contents
		if c.addCert("first", first) != nil || c.addCert("second", second) != nil || len(c.certs) == 0 {
			return
		}
		_, err := trusted.verify(c.certs, asClient, leaf.NotBefore)
		if err == nil && !trusted.has(c.certs[0]) && !slices.Equal(c.certs[0].RawTBSCertificate, leaf.RawTBSCertificate) {
			t.Errorf("%s is accepted", c.certs[0].Subject)
		}
	})
}
