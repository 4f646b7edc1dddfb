// SPDX-License-Identifier: Apache-2.0

//go:build unix

package differ

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/security/sasl"
	"paddock/internal/test/certtest"
	"paddock/jute"
	"paddock/proto"
)

// TestSecured is TestDiffer on servers with TLS, SASL and every scheme. By default it plays 1000 steps for each variant.
func TestSecured(t *testing.T) {
	eachSeed(t, len(variants), func(t *testing.T, g *generator, seed int) {
		g.secured = true
		differ(t, secure(t, variants[seed%len(variants)]), g.sequence(number("DIFFER_STEPS", 1000)))
	})
}

var variants = []string{
	"enforce.auth.enabled=true enforce.auth.schemes=x509,sasl",
	"superUser=al X509AuthenticationProvider.superUser=CN=root letAnySaslUserDoX=any",
	"allowSaslFailedClients=true kerberos.removeHostFromPrincipal=true kerberos.removeRealmFromPrincipal=true " +
		"SASLAuthenticationProvider.superPassword=other",
}

var (
	users    = []string{"bob", "al", "super", "app/host@EXAMPLE.COM", "app@EXAMPLE.COM", "app/host@OTHER.COM", "app/host"}
	subjects = []pkix.Name{
		{CommonName: "bob"},
		{CommonName: "root"},
		{CommonName: "app", OrganizationalUnit: []string{"Eng"}, Organization: []string{"Test, Inc."}, Country: []string{"US"}},
		{CommonName: ` #ü+"a=b"; `, OrganizationalUnit: []string{"b", "a"}, SerialNumber: "7", StreetAddress: []string{"x"}},
	}
)

// secure writes the files that both servers use. Their one port accepts TLS and plain connections.
func secure(t *testing.T, variant string) setup {
	write := func(text string) string {
		file := filepath.Join(t.TempDir(), "conf")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return file
	}
	const pkg = "org.apache.zookeeper.server."
	jaas := "Server { " + pkg + "auth.DigestLoginModule required"
	for _, user := range users {
		jaas += fmt.Sprintf(` "user_%s"="right"`, user)
	}
	ca := certtest.NewCA(t)
	keys := append(strings.Fields(variant), "serverCnxnFactory="+pkg+"NettyServerCnxnFactory",
		"client.portUnification=true", "ssl.clientAuth=want", "ensembleAuthName=red,blue")
	keys = append(keys, "fips-mode=false") // or Apache's server refuses DIGEST-MD5
	for key, value := range ca.Keys("ssl.", ca.Issue("server")) {
		keys = append(keys, key+"="+value)
	}
	for _, name := range []string{"SASL", "X509", "Ensemble"} {
		keys = append(keys, "authProvider."+name+"="+pkg+"auth."+name+"AuthenticationProvider")
	}
	s := setup{
		props: "-Dzookeeper." + strings.Join(keys, " -Dzookeeper.") + " -Djava.security.auth.login.config=" + write(jaas+"; };") +
			" -Djava.security.krb5.conf=" + write("[libdefaults]\ndefault_realm = EXAMPLE.COM\n"),
		clients: map[int]*tls.Config{1: ca.Client(nil)},
	}
	for i, subject := range subjects {
		s.clients[2+i] = ca.Client(ca.Issue("", func(c *x509.Certificate) { c.Subject = subject }))
	}
	return s
}

// transport returns a key of setup.clients, or 0 for a plain connection.
func (g *generator) transport() int { return g.IntN(2 + len(subjects)) }

// authentication returns a step that may give a connection another id.
func (g *generator) authentication() step {
	s := step{slot: g.IntN(slots)}
	if g.one(3) {
		a := proto.Auth{Scheme: pick(g, "ensemble", "ensemble", "x509"),
			Auth: pick(g, nil, []byte{}, []byte("red"), []byte("blue"), []byte("Red"), []byte("red,blue"))}
		s.reqs = []request{{g.nextXid(), proto.OpAuth, jute.Marshal(&a)}}
	} else {
		s.login = &login{pick(g, append(users, "nobody")...), pick(g, "right", "right", "right", "right", "other")}
	}
	return s
}

// securedEntry returns the scheme and the id of an entry of an ACL.
func (g *generator) securedEntry() (scheme, id string) {
	switch g.IntN(12) {
	case 0:
		return pick(g, "ensemble", "sasl", "x509"), pick(g, "", "red", jute.Null())
	case 1:
		return "sasl", pick(g, "a@b@c", "a/b/c@d", "a/b/c", "@", "a@b/c", "/@")
	case 2:
		return "x509", pick(g, "cn=bob", "CN=a,", "CN=a;O=b", "FOO=a", "1.2=a", `CN="a,b"`, `CN=a\`, "CN=a=b", "CN=a+O=b", "CN=", " ")
	case 3, 4, 5:
		return "x509", pick(g, "CN=bob", "CN=root", `CN=app,OU=Eng,O=Test\, Inc.,C=US`)
	case 6, 7, 8:
		return "sasl", pick(g, append(users, "any", "app")...)
	}
	return "auth", ""
}

// A login is an exchange of DIGEST-MD5.
type login struct{ user, password string }

// logIn runs the exchange and asks for the resulting ids.
func (p *player) logIn(slot int, c *conn, l login, say sayer) {
	p.manyIDs = true
	client := sasl.NewDigestClient(sasl.ClientService, l.user, l.password)
	token, err := client.Start()
	for err == nil && !client.Done() {
		r := request{1, proto.OpSASL, jute.Marshal(&proto.SASLToken{Token: token})}
		send(c, r.payload())
		f, _ := c.frame() // the reply is then empty
		say(slot, "%s", p.reply(r, f))
		var challenge proto.SASLToken
		d := jute.RawDecoder(f)
		new(proto.ReplyHeader).Fields(&d)
		challenge.Fields(&d)
		token, err = client.Next(challenge.Token)
	}
	if say(slot, "logged in: %t", err == nil); err == nil {
		p.exchange(slot, c, []request{{xid: 2, op: proto.OpWhoAmI}}, say)
	}
}
