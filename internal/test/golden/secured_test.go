// SPDX-License-Identifier: Apache-2.0

package golden

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"

	"paddock/internal/test/certtest"
	"paddock/internal/test/testport"
)

func TestRecordingsWithSASL(t *testing.T) {
	for _, name := range []string{"13_sasl_digest_md5", "13b_sasl_required", "13c_sasl_allow_failed", "13d_sasl_superuser"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rec, file := load(t, name+".jsonl"), filepath.Join(t.TempDir(), "jaas.conf")
			must(t, os.WriteFile(file, []byte(rec.Meta.JAAS), 0o600))
			rec.Meta.Server.Properties["java.security.auth.login.config"] = file
			adapt := func(s *Step, received []byte) { renewNonce(s, received, rec.Meta.JAAS) }
			withTarget(t, func(t *testing.T) { start(t, rec.Meta).play(t, rec, Options{Adapt: adapt}) })
		})
	}
}

// renewNonce adapts a step of DIGEST-MD5 to the nonce that the server has sent in this run. A
// response that was wrong stays wrong. Only the nonce of a challenge remains masked.
func renewNonce(s *Step, received []byte, jaas string) {
	if s.Op != "sasl" {
		return
	}
	s.Masks = nil
	if nonce := directive(s.Response, "nonce"); nonce != nil {
		s.Masks = []Mask{{Offset: bytes.Index(s.Response, nonce), Length: len(nonce), Field: "saslToken"}}
	}
	password := directive([]byte(jaas), "user_"+string(directive(s.Request, "username")))
	response := directive(s.Request, "response")
	wasRight := string(response) == proof(s.Request, password, "AUTHENTICATE")
	copy(directive(s.Request, "nonce"), directive(received, "nonce"))
	if wasRight {
		copy(response, proof(s.Request, password, "AUTHENTICATE"))
		copy(directive(s.Response, "rspauth"), proof(s.Request, password, ""))
	}
}

// directive returns the part of text that is the value of name, or nil.
func directive(text []byte, name string) []byte {
	if m := regexp.MustCompile(`\b` + name + `="?([^",]*)`).FindSubmatch(text); m != nil {
		return m[1]
	}
	return nil
}

// proof computes the value of RFC 2831, section 2.1.2.1. It deliberately shares no code with the server.
func proof(request, password []byte, method string) string {
	get := func(name string) []byte { return directive(request, name) }
	hash := func(format string, args ...any) [md5.Size]byte { return md5.Sum(fmt.Appendf(nil, format, args...)) }
	a1 := fmt.Sprintf("%s:%s:%s", hash("%s:%s:%s", get("username"), get("realm"), password), get("nonce"), get("cnonce"))
	if id := get("authzid"); id != nil {
		a1 += ":" + string(id)
	}
	a2 := hash("%s:%s", method, get("digest-uri"))
	return fmt.Sprintf("%x", hash("%x:%s:%s:%s:auth:%x", hash("%s", a1), get("nonce"), get("nc"), get("cnonce"), a2))
}

func TestRecordingsWithTLS(t *testing.T) {
	for _, name := range []string{"14_tls_x509", "14b_port_unification", "14c_tls_want_superuser"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			withTarget(t, func(t *testing.T) { playWithTLS(t, load(t, name+".jsonl")) })
		})
	}
}

func playWithTLS(t *testing.T, rec *Recording) {
	ca := certtest.NewCA(t)
	secureAddr := renewStores(t, rec.Meta.Server, ca)
	const superUser = "X509AuthenticationProvider.superUser" // has a blank, which SERVER_JVMFLAGS cannot carry
	rec.Meta.Server.Cfg[superUser] = Scalar(rec.Meta.Server.Properties["zookeeper."+superUser])
	delete(rec.Meta.Server.Properties, "zookeeper."+superUser)
	s := start(t, rec.Meta)
	dial := func(step Step) (net.Conn, error) {
		addr, own := s.Addr(), ca.Issue("client", recordedSubject)
		if step.Port != 0 {
			addr = secureAddr
		}
		if step.Conn == "N" { // has no certificate in these recordings
			own = nil
		}
		ctx, cancel := context.WithTimeout(t.Context(), replyWait)
		defer cancel()
		plain, err := s.dialer(ctx, addr)
		if err != nil {
			return nil, err
		}
		config := ca.Client(own)
		config.ServerName = cmp.Or(config.ServerName, "127.0.0.1")
		secure := tls.Client(plain, config)
		return secure, secure.HandshakeContext(ctx)
	}
	s.play(t, rec, Options{DialTLS: dial})
}

func recordedSubject(c *x509.Certificate) {
	c.Subject.OrganizationalUnit, c.Subject.Organization, c.Subject.Country = []string{"Eng"}, []string{"Test Org"}, []string{"US"}
}

// renewStores replaces the recorded server's stores and its secure port. It returns the address of that port, if any.
func renewStores(t *testing.T, m ServerMeta, ca *certtest.CA) string {
	for store, file := range map[string]string{
		"keyStore": ca.Issue("server").KeyStore(certtest.PKCS12), "trustStore": ca.TrustStore(certtest.PKCS12),
	} {
		m.Properties["zookeeper.ssl."+store+".location"] = file
		m.Properties["zookeeper.ssl."+store+".password"] = certtest.Password
	}
	if m.Cfg["secureClientPort"] == "" {
		return ""
	}
	port := strconv.Itoa(testport.Free(t))
	m.Cfg["secureClientPort"], m.Cfg["secureClientPortAddress"] = Scalar(port), "127.0.0.1"
	return "127.0.0.1:" + port
}
