// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/config/seclibs"
	"paddock/internal/security/jaas"
	"paddock/internal/security/kerberos"
	"paddock/internal/server"
	"paddock/internal/test/kdctest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/proto"
	"paddock/zk"
)

const (
	saslProvider = "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider"
	digestUsers  = `Server { org.apache.zookeeper.server.auth.DigestLoginModule required
		user_bob="hush-bob" user_super="hush-super" "user_app/host@R.TEST"="hush-app"; };
		Kafka { org.apache.kafka.common.security.plain.PlainLoginModule required user_kafka="hush-kafka"; };`
)

// saslOptions describes a server with a JAAS file, unless its text is empty, and with settings that spaces separate.
func saslOptions(t *testing.T, text, settings string) servertest.Options {
	t.Helper()
	opt := servertest.Options{Settings: map[string]string{}, Hooks: server.Options{Security: seclibs.Libraries{}}}
	for setting := range strings.FieldsSeq(settings) {
		key, value, _ := strings.Cut(setting, "=")
		opt.Settings[key] = value
	}
	if text != "" {
		path := filepath.Join(t.TempDir(), "jaas.conf")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		opt.JVMFlags = "-Djava.security.auth.login.config=" + path
	}
	return opt
}

func asUser(user, password string) zk.Option { return zk.WithSASL(zk.DigestMD5(user, password)) }

func tryLogin(t *testing.T, addr string, opts ...zk.Option) (*zk.Client, error) {
	ctx, cancel := context.WithTimeout(t.Context(), servertest.Patience)
	defer cancel()
	defaults := []zk.Option{zk.WithSessionTimeout(servertest.SessionTimeout), zk.WithDialer(testnet.Dialer(t))}
	c, err := zk.Connect(ctx, addr, append(defaults, opts...)...)
	if err == nil {
		t.Cleanup(c.Detach)
	}
	return c, err
}

func mustLogin(t *testing.T, addr string, opts ...zk.Option) *zk.Client {
	t.Helper()
	c, err := tryLogin(t, addr, opts...)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// loginResult returns the identities that a client gets besides its address, or "refused".
func loginResult(t *testing.T, addr string, opts ...zk.Option) string {
	t.Helper()
	c, err := tryLogin(t, addr, opts...)
	if errors.Is(err, zk.ErrAuthFailed) {
		return "refused"
	} else if err != nil {
		t.Fatal(err)
	}
	infos, err := c.WhoAmI(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var ids []string
	for _, info := range infos[1:] {
		ids = append(ids, info.Scheme+":"+info.User)
	}
	return strings.Join(ids, " ")
}

func TestSASLIdentities(t *testing.T) {
	const (
		superPassword = "SASLAuthenticationProvider.superPassword=hush-key"
		rule          = "security.auth_to_local=RULE:[2:$1]s/app/web/ "
		app           = "app/host@R.TEST"
	)
	for _, row := range []struct{ name, settings, user, password, want string }{
		{"user of the file", "", "bob", "hush-bob", "sasl:bob"},
		{"wrong password", "", "bob", "hush-guess", "refused"},
		{"password as the name", "", "hush-bob", "bob", "refused"},
		{"user of another section", "", "kafka", "hush-kafka", "refused"},
		{"chosen section", "sasl.serverconfig=Kafka", "kafka", "hush-kafka", "sasl:kafka"},
		{"missing section", "sasl.serverconfig=None", "bob", "hush-bob", "refused"},
		{"user of a key", "saslUser.a.b=hush-key", "a.b", "hush-key", "sasl:a.b"},
		{"key overrides the file", "saslUser.bob=hush-key", "bob", "hush-bob", "refused"},
		{"super user", "superUser=bob", "bob", "hush-bob", "sasl:bob super:"},
		{"further super user", "superUser=al superUser.ops=bob", "bob", "hush-bob", "sasl:bob super:"},
		{"super password", superPassword, "super", "hush-key", "sasl:super"},
		{"super password overrides the file", superPassword, "super", "hush-super", "refused"},
		{"no super password", "sasl.serverconfig=Kafka", "super", "", "refused"},
		{"rule", rule, app, "hush-app", "sasl:web/host@R.TEST"},
		{"without the host", rule + "kerberos.removeHostFromPrincipal=true", app, "hush-app", "sasl:web@R.TEST"},
		{"without the realm", rule + "kerberos.removeRealmFromPrincipal=true", app, "hush-app", "sasl:web/host"},
	} {
		runInBubble(t, row.name, func(t *testing.T) {
			s := servertest.Start(t, saslOptions(t, digestUsers, saslProvider+" "+row.settings))
			if got := loginResult(t, s.Addr(), asUser(row.user, row.password)); got != row.want {
				t.Errorf("got %q, want %q", got, row.want)
			}
			if s.Kill(); len(s.Log.Lines("hush")) > 0 {
				t.Error("the log has a password")
			}
		})
	}
}

// The leader checks a write with the identities that the follower has authenticated.
func TestSASLThroughAFollower(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "ppp", saslOptions(t, "", "saslUser.bob=b saslUser.al=a letAnySaslUserDoX=any"))
		e.Start()
		addr := e.Addr(others(e.Leader())[0])
		clients := []*zk.Client{mustLogin(t, addr, asUser("bob", "b")), mustLogin(t, addr, asUser("al", "a")), mustLogin(t, addr)}
		for name, want := range map[string][]error{"bob": {nil, zk.ErrNoAuth, zk.ErrNoAuth}, "any": {nil, nil, zk.ErrNoAuth}} {
			acl := []zk.ACL{{Perms: proto.PermAll, Scheme: "sasl", ID: name}}
			if _, err := clients[0].Create(t.Context(), "/"+name, nil, acl, 0); err != nil {
				t.Fatal(err)
			}
			for i, c := range clients {
				if _, err := c.Set(t.Context(), "/"+name, nil, -1); !errors.Is(err, want[i]) {
					t.Errorf("client %d sets /%s: %v, want %v", i, name, err, want[i])
				}
			}
		}
	})
}

func TestSASLAtTheStart(t *testing.T) {
	const (
		missing = " java.security.auth.login.config=/no/such/file"
		krb5    = `Server { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="/no/keytab" principal="z@R"; };`
	)
	for _, row := range []struct {
		name, jaas, settings, want string
		starts                     bool
	}{
		{"missing file", "", saslProvider + missing, "/no/such/file", false},
		{"missing file without the scheme", "", missing, "SASL for clients is off", true},
		{"malformed file", "Server {\nm required a=b };", "", "jaas.conf: line 2", false},
		{"missing keytab", krb5, "", "/no/keytab", false},
		{"two mechanisms", krb5, "saslUser.bob=b", "selects Kerberos", false},
		{"malformed rule", digestUsers, "security.auth_to_local=RULE:x", "auth_to_local", false},
		{"no users", "", saslProvider, "no client can authenticate", true},
		{"no scheme", digestUsers, "", "ACLs cannot name them", true},
	} {
		runInBubble(t, row.name, func(t *testing.T) {
			s := servertest.New(t, saslOptions(t, row.jaas, row.settings))
			err := s.Start()
			said := s.Log.String()
			if err != nil {
				said = err.Error()
			}
			if (err == nil) != row.starts || !strings.Contains(said, row.want) {
				t.Errorf("error %v; want a message with %q", err, row.want)
			}
		})
	}
}

func TestJAASFileThatOthersMayRead(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		opt := saslOptions(t, digestUsers, saslProvider)
		_, path, _ := strings.Cut(opt.JVMFlags, "=")
		for mode, want := range map[os.FileMode]int{0o600: 0, 0o644: 1} {
			if err := os.Chmod(path, mode); err != nil {
				t.Fatal(err)
			}
			if got := servertest.Start(t, opt).Log.Lines("open to other users", path); len(got) != want {
				t.Errorf("mode %v: warnings %q, want %d", mode, got, want)
			}
		}
	})
}

func TestKerberosClientIdentities(t *testing.T) {
	k := kdctest.Start(t)
	section, keytab := k.Section("Server", "zookeeper/localhost"), k.Keytab("app/host", "other/localhost")
	entry := jaas.Entry{Options: map[string]string{"useKeyTab": "true", "keyTab": keytab, "principal": "app/host"}}
	login, err := kerberos.NewLogin(entry, kerberos.Config{File: k.Conf}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer login.Close()
	const short = "kerberos.removeHostFromPrincipal=true kerberos.removeRealmFromPrincipal=true"
	for _, row := range []struct{ name, settings, service, want string }{
		{"whole principal", "sessionRequireClientSASLAuth=true", "zookeeper/localhost", "sasl:app/host@" + k.Realm},
		{"short name of a super user", short + " superUser=app", "zookeeper/localhost", "sasl:app super:"},
		{"rule", short + " security.auth_to_local=RULE:[2:$2-$1]", "zookeeper/localhost", "sasl:host-app"},
		{"ticket for another service", "", "other/localhost", "refused"},
	} {
		t.Run(row.name, func(t *testing.T) {
			s := servertest.Start(t, saslOptions(t, section, saslProvider+" java.security.krb5.conf="+k.Conf+" "+row.settings))
			gssapi := func(ctx context.Context, _ string) (zk.Exchange, error) { return login.Client(ctx, row.service), nil }
			if got := loginResult(t, s.Addr(), zk.WithSASL(gssapi)); got != row.want {
				t.Errorf("got %q, want %q", got, row.want)
			}
			if got := loginResult(t, s.Addr(), asUser("app", "")); got != "refused" {
				t.Errorf("a client with DIGEST-MD5 got %q", got)
			}
		})
	}
}
