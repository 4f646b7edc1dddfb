// SPDX-License-Identifier: Apache-2.0

package secure

import (
	"errors"
	"testing"

	"paddock/zk"
)

var (
	saslOffered  = properties{"authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider"}
	saslRequired = saslOffered.with(properties{"sessionRequireClientSASLAuth": "true"})
)

// RFC 2831 hashes a name or a password as Latin-1 if it fits, and as UTF-8 otherwise.
const (
	digestServer = `Server {
	org.apache.zookeeper.server.auth.DigestLoginModule required
	user_bob="bob-secret"
	user_latin="grüße"
	user_greek="κλειδί"
	user_quoted="a\"b\\c,d=e";
};`
	digestClients = `
Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="bob" password="bob-secret"; };
Latin { org.apache.zookeeper.server.auth.DigestLoginModule required username="latin" password="grüße"; };
Greek { org.apache.zookeeper.server.auth.DigestLoginModule required username="greek" password="κλειδί"; };
Quoted { org.apache.zookeeper.server.auth.DigestLoginModule required username="quoted" password="a\"b\\c,d=e"; };
Wrong { org.apache.zookeeper.server.auth.DigestLoginModule required username="bob" password="guess"; };
Unknown { org.apache.zookeeper.server.auth.DigestLoginModule required username="eve" password="bob-secret"; };`
)

// section makes a Java client log in with a section of its JAAS file. In FIPS mode, which is its
// default, the client refuses DIGEST-MD5.
func section(name string) properties {
	return properties{"sasl.clientconfig": name, "fips-mode": "false"}
}

var withoutSASL = properties{"sasl.client": "false"}

func TestDigestMD5(t *testing.T) {
	needSuite(t)
	users := jaasFlag(t, digestServer)
	offered, required := start(t, sut, saslOffered, users).Addr(), start(t, sut, saslRequired, users).Addr()

	probeJava(t, []javaClient{
		{"right password", offered, section("Client"), "sasl:bob"},
		{"password in Latin-1", offered, section("Latin"), "sasl:latin"},
		{"password beyond Latin-1", offered, section("Greek"), "sasl:greek"},
		{"password with escapes", offered, section("Quoted"), "sasl:quoted"},
		{"wrong password", offered, section("Wrong"), authFailed},
		{"unknown user", offered, section("Unknown"), authFailed},
		{"no login", offered, withoutSASL, noIdentity},
		{"required", required, section("Client"), "sasl:bob"},
		{"required and no login", required, withoutSASL, needsSASL},
	}, jaasFlag(t, digestClients))

	t.Run("C", func(t *testing.T) {
		expect(t, "sasl:bob", buildC(t), required, "DIGEST-MD5", "zk-sasl-md5", "bob", file(t, "password", "bob-secret"))
	})

	onBoth(t, func(t *testing.T, which string) {
		s := start(t, which, saslRequired, users)
		probeGo(t, s, s.Addr(), "sasl:bob", zk.WithSASL(zk.DigestMD5("bob", "bob-secret")))
		for _, row := range []struct {
			user, password string
			want           error
		}{{"latin", "grüße", nil}, {"greek", "κλειδί", nil}, {"bob", "guess", zk.ErrAuthFailed}} {
			if _, err := connect(t, s.Addr(), zk.WithSASL(zk.DigestMD5(row.user, row.password))); !errors.Is(err, row.want) {
				t.Errorf("%s: got %v, want %v", row.user, err, row.want)
			}
		}
	})
}
