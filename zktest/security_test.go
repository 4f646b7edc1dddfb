// SPDX-License-Identifier: Apache-2.0

package zktest_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/test/certtest"
	"paddock/zk"
	"paddock/zktest"
	"paddock/zktest/secure"
)

func TestSecurityIsNeverIgnored(t *testing.T) {
	ca := certtest.NewCA(t)
	own := ca.Issue("server", certtest.Hosts("127.0.0.1"))
	stores := ca.Keys("ssl.", own)
	maps.Copy(stores, ca.Keys("ssl.quorum.", own))
	jaas := filepath.Join(t.TempDir(), "jaas.conf")
	must(t, os.WriteFile(jaas, []byte(`
		Tickets { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="none" principal="a/b@C"; };
		Digest { org.apache.zookeeper.server.auth.DigestLoginModule required user_a="b" username="a" password="b"; };`), 0o600))
	const members = "quorum.auth.enableSasl=true quorum.auth.server.saslLoginContext=%s quorum.auth.learner.saslLoginContext=%s"
	for _, settings := range []string{
		"client.portUnification=true", "sslQuorum=true", "portUnification=true",
		"saslUser.bob=secret", "sasl.serverconfig=Digest", "sasl.serverconfig=Tickets",
		fmt.Sprintf(members, "Tickets", "Digest"), fmt.Sprintf(members, "Digest", "Tickets"),
	} {
		opts := []zktest.Option{steady, zktest.WithSettings(stores), zktest.WithSetting("java.security.auth.login.config", jaas)}
		for setting := range strings.FieldsSeq(settings) {
			key, value, _ := strings.Cut(setting, "=")
			opts = append(opts, zktest.WithSetting(key, value))
		}
		got := messages(t, func(t testing.TB) { zktest.Ensemble(t, 2, opts...) })
		if !strings.HasPrefix(got, "fatal:") || !strings.Contains(got, "zktest/secure") {
			t.Errorf("%s: got %q", settings, got)
		}
		if !strings.Contains(settings, "Tickets") { // these need a KDC
			create(t, zktest.Ensemble(t, 2, append(opts, secure.Enable())...).Connect(), "/a", 0)
		}
	}
}

// An ensemble gets its settings and the path of its directory through a file.
func TestValuesArriveUnchanged(t *testing.T) {
	const password = `a\u ü`
	t.Run("größer", func(t *testing.T) {
		e := zktest.Ensemble(t, 1, steady, secure.Enable(), zktest.WithSetting("saslUser.bob", password))
		create(t, e.Connect(zk.WithSASL(zk.DigestMD5("bob", password))), "/a", 0)
	})
}
