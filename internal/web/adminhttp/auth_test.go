// SPDX-License-Identifier: Apache-2.0

package adminhttp

import (
	"crypto/x509"
	"maps"
	"net/netip"
	"testing"
	"time"

	"paddock/internal/test/certtest"
	"paddock/internal/test/testnet"
	"paddock/proto"
)

// CVE-2025-58457: any one permission on the root was enough.
func TestEveryPermissionIsNeeded(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		for missing := int32(1); missing < proto.PermAll; missing <<= 1 {
			s := start(t, nil)
			file := s.want(snapshot, 200, "ZKSN")
			s.protect(proto.PermAll&^missing, "auth", "")
			s.want(snapshot, 403, "Not authorized")
			s.want(restore(file), 403, "Not authorized")
			s.want(request{path: "/commands/shed", auth: root, body: `{"percentage":1}`}, 403, "Not authorized")
			s.want(request{path: "/loglevel", auth: root, body: "debug"}, 403, "Not authorized")
		}
	})
}

// CVE-2024-51504: a client could choose its address with a header.
func TestForwardedForIsNotTrusted(t *testing.T) {
	for name, row := range map[string]struct {
		trust, allowed, header string
		status                 int
	}{
		"forged":                  {"", "192.0.2.1", "192.0.2.1", 403},
		"own address":             {"", "127.0.0.1", "192.0.2.1", 200},
		"proxy":                   {"true", "192.0.2.1", "192.0.2.2, 192.0.2.1", 200},
		"claim behind a proxy":    {"true", "192.0.2.1", "192.0.2.1, 192.0.2.2", 403},
		"second line":             {"true", "192.0.2.1", "192.0.2.2\n192.0.2.1", 200},
		"claim in the first line": {"true", "192.0.2.1", "192.0.2.1\n192.0.2.2", 403},
		"empty last line":         {"true", "192.0.2.1", "192.0.2.1\n", 401},
		"proxy's address":         {"true", "127.0.0.1", "192.0.2.1", 403},
		"no address":              {"true", "127.0.0.1", "unknown", 401},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				s := start(t, keys{"IPAuthenticationProvider.usexforwardedfor": row.trust})
				s.protect(proto.PermAll, "ip", row.allowed)
				s.want(request{path: snapshot.path, auth: "ip " + row.allowed, forwarded: row.header}, row.status, "")
			})
		})
	}
}

func FuzzHeaders(f *testing.F) {
	f.Add("digest a:b", "192.0.2.1, ::1")
	f.Add("ip", "fe80::1%a,")
	f.Fuzz(func(t *testing.T, authorization, forwarded string) {
		if scheme, credentials, ok := parseAuthorization(authorization); ok && authorization != scheme && authorization != scheme+" "+string(credentials) {
			t.Errorf("%q, %q", scheme, credentials)
		}
		if got := lastAddress(forwarded + ",192.0.2.7"); got != "192.0.2.7" {
			t.Errorf("the caller has chosen %q", got)
		}
		if got := lastAddress(forwarded); got != "" {
			_, err := netip.ParseAddr(got)
			must(t, err)
		}
	})
}

func TestDigest(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := start(t, keys{"DigestAuthenticationProvider.superDigest": "super:D/InIHSb7yEEbrWz8b9l71RjZJU="})
		s.protect(proto.PermAll, "auth", "")
		s.want(request{path: snapshot.path, auth: "digest super:test"}, 200, "ZKSN")
		s.want(request{path: snapshot.path, auth: "digest"}, 401, "Not authenticated")
		for range 7 {
			s.want(request{path: snapshot.path, auth: "digest root:guess"}, 403, "")
		}
		began := time.Now()
		if s.want(snapshot, 200, "ZKSN"); time.Since(began) < 80*time.Millisecond {
			t.Error("no delay after eight failures")
		}
		if len(s.host.Log.Lines("has refused")) != 1 || len(s.host.Log.Lines("guess")) != 0 {
			t.Error("want one line in the log, without the password")
		}
	})
}

func TestHTTPS(t *testing.T) {
	ruok, asCertificate := request{path: "/commands/ruok"}, request{path: snapshot.path, auth: "x509"}
	for key, plainStatus := range map[string]int{"admin.forceHttps": 400, "admin.portUnification": 200} {
		t.Run(key, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				ca := certtest.NewCA(t)
				secured := func(s site, own *certtest.Cert) *site { return s.withTLS(ca.Client(own)) }
				set := ca.PairKeys("ssl.quorum.", ca.Issue("server", certtest.Hosts("127.0.0.1", "localhost")))
				set[key] = "true"
				s := start(t, set)
				if len(s.cfg.Warnings) > 0 {
					t.Error(s.cfg.Warnings)
				}
				s.dial() // a silent client holds up no other
				s.want(ruok, plainStatus, "")
				res, _, err := secured(*s, nil).try(ruok)
				must(t, err)
				if h := res.Header.Get("Strict-Transport-Security"); h != "max-age=86400; includeSubDomains" {
					t.Errorf("Strict-Transport-Security: %q", h)
				}
				secured(*s, ca.Issue("operator")).want(asCertificate, 401, "")

				set["admin.needClientAuth"] = "true"
				s = start(t, set)
				operator := ca.Issue("operator", certtest.Hosts("elsewhere.invalid"))
				secured(*s, operator).want(asCertificate, 401, "") // no client trust store
				maps.Copy(set, ca.PairKeys("ssl.", ca.Issue("server")))
				s = start(t, set)
				s.protect(proto.PermAll, "x509", operator.Leaf.Subject.String())
				toDisk := request{path: snapshot.path + "?streaming=false", auth: "x509"}
				secured(*s, operator).want(toDisk, 200, "")
				secured(*s, operator).want(asCertificate, 403, "ACLs deny") // no client port would see its certificate
				s = s.restartWith(keys{"admin.operators": "x509:" + operator.Leaf.Subject.String()})
				secured(*s, operator).want(asCertificate, 200, "ZKSN")
				secured(*s, ca.Issue("other")).want(asCertificate, 403, "")
				noSignature := ca.Issue("operator", func(c *x509.Certificate) { c.KeyUsage = x509.KeyUsageKeyAgreement })
				if _, _, err := secured(*s, noSignature).try(asCertificate); err == nil {
					t.Error("a key that may not sign is accepted")
				}
				if plainStatus == 200 {
					s.want(asCertificate, 401, "")
				}
				for _, own := range []*certtest.Cert{nil, certtest.NewCA(t).Issue("operator")} {
					if _, body, err := secured(*s, own).try(ruok); err == nil {
						t.Errorf("served without a trusted certificate: %s", body)
					}
				}
			})
		})
	}
}
