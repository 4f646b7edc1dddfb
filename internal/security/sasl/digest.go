// SPDX-License-Identifier: Apache-2.0

package sasl

import (
	"paddock/internal/security/fips"
	"paddock/internal/security/secret"

	"crypto/md5"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// step is the state of either side of an exchange.
type step int

const (
	first step = iota
	second
	done
	failed
)

// firstUse is the nonce count. Each nonce is used once.
const firstUse = "00000001"

var errEnded = errors.New("DIGEST-MD5: the exchange has already ended")

// CheckDigest returns an error if this process may not use DIGEST-MD5. A server must then not offer it.
func CheckDigest() error { return fips.Refuse("DIGEST-MD5") }

type digestServer struct {
	service     Service
	users       map[string]string
	step        step
	nonce, user string
}

// NewDigestServer returns the server's side of one DIGEST-MD5 exchange. The map holds the
// password of each user and must not change. The identity is the name whose password the
// client knows, whatever authorization id it asks for.
func NewDigestServer(service Service, users map[string]string) Server {
	return &digestServer{service: service, users: users, nonce: newNonce()}
}

func (s *digestServer) Done() bool { return s.step == done }

func (s *digestServer) Identity() string { return s.user }

func (s *digestServer) Next(response []byte) ([]byte, error) {
	switch s.step {
	case first: // the token is ignored, because no earlier exchange can be resumed
		s.step = second
		return fmt.Appendf(nil, "realm=%s,nonce=%s,charset=utf-8,algorithm=md5-sess", quote(s.service.Host), quote(s.nonce)), nil
	case second:
		p, err := s.verify(response)
		if err != nil {
			s.step = failed
			return nil, err
		}
		s.step, s.user = done, p.user
		return []byte("rspauth=" + p.ofServer()), nil
	}
	return nil, errEnded
}

func (s *digestServer) verify(response []byte) (*proof, error) {
	d, err := parseDirectives(response)
	if err != nil {
		return nil, err
	}
	if name := s.wrongDirective(d); name != "" {
		return nil, fmt.Errorf("DIGEST-MD5: the directive %s is missing or wrong", name)
	}
	user := d["username"]
	if d["charset"] == "" {
		user = fromLatin1(user)
	}
	password, known := s.users[user]
	p := &proof{user: user, password: password, realm: d["realm"], nonce: s.nonce, cnonce: d["cnonce"], uri: d["digest-uri"]}
	p.authzid, p.hasAuthzid = d["authzid"]
	// An unknown user costs the same work. Its name stays out of the error: it may be a misplaced password.
	switch right := secret.Equal(d["response"], p.ofClient()); {
	case !known:
		return nil, errors.New("DIGEST-MD5: unknown user")
	case !right:
		return nil, fmt.Errorf("DIGEST-MD5: wrong password for user %q", user)
	}
	return p, nil
}

// wrongDirective returns the name of a directive that does not fit the challenge, or "".
func (s *digestServer) wrongDirective(d map[string]string) string {
	switch {
	case d["username"] == "":
		return "username"
	case d["realm"] != s.service.Host:
		return "realm"
	case d["nonce"] != s.nonce:
		return "nonce"
	case d["cnonce"] == "":
		return "cnonce"
	case d["nc"] != "" && d["nc"] != firstUse:
		return "nc"
	case d["qop"] != "" && d["qop"] != "auth":
		return "qop"
	case d["charset"] != "" && !strings.EqualFold(d["charset"], "utf-8"):
		return "charset"
	case !strings.EqualFold(d["digest-uri"], s.service.uri()):
		return "digest-uri"
	}
	return ""
}

type digestClient struct {
	step  step
	proof proof
}

// NewDigestClient returns the client's side of one DIGEST-MD5 exchange. It is done when the
// server has proved that it knows the password too.
func NewDigestClient(service Service, user, password string) Client {
	return &digestClient{proof: proof{user: user, password: password, cnonce: newNonce(), uri: service.uri()}}
}

func (c *digestClient) Start() ([]byte, error) { return []byte{}, CheckDigest() }

func (c *digestClient) Done() bool { return c.step == done }

func (c *digestClient) Next(challenge []byte) ([]byte, error) {
	at := c.step
	if at >= done {
		return nil, errEnded
	}
	c.step = failed
	d, err := parseDirectives(challenge)
	if err != nil {
		return nil, err
	}
	if at == first {
		return c.respond(d)
	}
	if !secret.Equal(d["rspauth"], c.proof.ofServer()) {
		return nil, errors.New("DIGEST-MD5: the server did not confirm the password")
	}
	c.step = done
	return nil, nil
}

func (c *digestClient) respond(d map[string]string) ([]byte, error) {
	if d["nonce"] == "" || d["algorithm"] != "md5-sess" {
		return nil, errors.New("DIGEST-MD5: the server does not offer this mechanism")
	}
	if qop := d["qop"]; qop != "" && !slices.Contains(strings.Fields(strings.ReplaceAll(qop, ",", " ")), "auth") {
		return nil, errors.New("DIGEST-MD5: the server requires a security layer")
	}
	p := &c.proof
	c.step, p.realm, p.nonce = second, d["realm"], d["nonce"]
	charset, user := "charset=utf-8,", p.user
	if d["charset"] == "" {
		charset, user = "", toLatin1(user)
	}
	return fmt.Appendf(nil, "%susername=%s,realm=%s,nonce=%s,nc=%s,cnonce=%s,digest-uri=%s,maxbuf=65536,response=%s,qop=auth",
		charset, quote(user), quote(p.realm), quote(p.nonce), firstUse, quote(p.cnonce), quote(p.uri), p.ofClient()), nil
}

// proof holds what both sides hash (RFC 2831, 2.1.2.1).
type proof struct {
	user, realm, password string
	nonce, cnonce, uri    string
	authzid               string
	hasAuthzid            bool
}

func (p *proof) ofClient() string { return p.value("AUTHENTICATE") }

func (p *proof) ofServer() string { return p.value("") }

func (p *proof) value(method string) string {
	key := hash(toLatin1(p.user), toLatin1(p.realm), toLatin1(p.password))
	a1 := []string{string(key[:]), p.nonce, p.cnonce}
	if p.hasAuthzid {
		a1 = append(a1, p.authzid)
	}
	return hexHash(hexHash(a1...), p.nonce, firstUse, p.cnonce, "auth", hexHash(method, p.uri))
}

func hash(parts ...string) [md5.Size]byte { return md5.Sum([]byte(strings.Join(parts, ":"))) }

func hexHash(parts ...string) string { return fmt.Sprintf("%x", hash(parts...)) }

func newNonce() string {
	var b [30]byte
	rand.Read(b[:])
	return base64.StdEncoding.EncodeToString(b[:])
}

// toLatin1 encodes s in ISO 8859-1 if that has all its characters, and otherwise returns s.
func toLatin1(s string) string {
	b := make([]byte, 0, len(s))
	for _, r := range s {
		if r > unicode.MaxLatin1 {
			return s
		}
		b = append(b, byte(r))
	}
	return string(b)
}

func fromLatin1(s string) string {
	runes := make([]rune, len(s))
	for i := range runes {
		runes[i] = rune(s[i])
	}
	return string(runes)
}
