// SPDX-License-Identifier: Apache-2.0

package image

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/config"
	"paddock/internal/security/jaas"
)

// summary starts with the variables, and returns what the server learns of ids and users.
func summary(t *testing.T, env environment) string {
	var environ []string
	for name, value := range env {
		environ = append(environ, name+"="+value)
	}
	_, cfg, err := load(t, environ)
	if err != nil {
		return err.Error()
	}
	id, _ := config.ReadMyID(filepath.Join(cfg.DataDir, "myid"))
	text := fmt.Sprintf("id=%d clients=%v operators=%v", id, cfg.SASL.Users, cfg.Admin.Operators)
	if cfg.SASL.JAASFile != "" {
		logins, err := jaas.LoadWith(cfg.SASL.JAASFile, nil)
		name, password, _ := logins.Credentials("QuorumLearner")
		text += fmt.Sprintf(" servers=%v own=%s:%s %v", logins.Users("QuorumServer"), name, password, err)
	}
	return text
}

func TestIDsAndUsers(t *testing.T) {
	const operator = "{digest operator:7jWRZ6rRChO2XKqMVWLii1hb7YQ=}"
	for name, tc := range map[string]struct {
		env  environment
		want string
	}{
		"an ordinal":              {environment{"ZOO_MY_ID": "0", "ZOO_MY_ID_OFFSET": "101"}, "id=101 "},
		"an offset without an id": {environment{"ZOO_MY_ID_OFFSET": "1"}, "needs ZOO_MY_ID"},
		"a word for an offset":    {environment{"ZOO_MY_ID": "0", "ZOO_MY_ID_OFFSET": "one"}, `ZOO_MY_ID_OFFSET="one"`},
		"clients": {environment{"ZOO_SERVER_USERS": "a, b=c;d", "ZOO_SERVER_PASSWORDS": `x\n,ü😀 =:#` + "\n"},
			`clients=map[a:x\n b=c:ü😀 d:=:#]`},
		"a password too few": {environment{"ZOO_SERVER_USERS": "a,b", "ZOO_SERVER_PASSWORDS": "x"}, "ZOO_SERVER_PASSWORDS has 1"},
		"servers": {environment{"ZOO_QUORUM_SERVER_USERS": "a.b,c", "ZOO_QUORUM_SERVER_PASSWORDS": `x"\,y`,
			"ZOO_QUORUM_LEARNER_USER": "a.b", "ZOO_QUORUM_LEARNER_PASSWORD": `x"\`}, `servers=map[a.b:x"\ c:y] own=a.b:x"\ <nil>`},
		"servers without a learner": {environment{"ZOO_QUORUM_SERVER_USERS": "a", "ZOO_QUORUM_SERVER_PASSWORDS": "x"}, "needs all of"},
		"the operator":              {environment{"ZOO_OPERATOR_PASSWORD": "secret\n"}, "operators=[" + operator + "]"},
		"and nobody":                {environment{"ZOO_OPERATOR_PASSWORD": "secret", "ZOO_CFG_EXTRA": "admin.operators="}, "operators=[" + operator + "]"},
		"and another": {environment{"ZOO_OPERATOR_PASSWORD": "secret", "ZOO_CFG_EXTRA": "admin.operators=ip:192.0.2.1"},
			operator + " {ip 192.0.2.1}]"},
		"another hash": {environment{"ZOO_OPERATOR_PASSWORD": "secret", "JVMFLAGS": "-Dzookeeper.DigestAuthenticationProvider.digestAlg=SHA-256"},
			"operator:hE52TKGf/55poauLeXjVgkFegvf40/f49aInTb5bEeA="},
		"a blank in its password": {environment{"ZOO_OPERATOR_PASSWORD": "a b"}, "contains a blank"},
	} {
		if got := summary(t, tc.env); !strings.Contains(got, tc.want) {
			t.Errorf("%s: got %s, want %s", name, got, tc.want)
		}
	}
}

func TestClientLogin(t *testing.T) {
	// With these, the JAAS file exists even without a client login.
	quorum := strings.Fields(`ZOO_QUORUM_SERVER_USERS=peer ZOO_QUORUM_SERVER_PASSWORDS=x
		ZOO_QUORUM_LEARNER_USER=peer ZOO_QUORUM_LEARNER_PASSWORD=x`)
	file := put(t, filepath.Join(t.TempDir(), "password"), "secret\n")
	for name, tc := range map[string]struct {
		environ []string
		want    string
	}{
		"password":                      {[]string{"ZOO_CLIENT_PASSWORD=secret"}, "app:secret"},
		"trailing newline":              {[]string{"ZOO_CLIENT_PASSWORD=secret\n"}, "app:secret"},
		"password file":                 {[]string{"ZOO_CLIENT_PASSWORD_FILE=" + file}, "app:secret"},
		"password that JAAS expands":    {append(quorum, "ZOO_CLIENT_PASSWORD=a${b}"), "anonymous"},
		"no password":                   {nil, "anonymous"},
		"no password, with quorum SASL": {quorum, "anonymous"},
	} {
		t.Run(name, func(t *testing.T) {
			s, _, err := load(t, append(tc.environ, "ZOO_CLIENT_USER=app"))
			if err != nil {
				t.Fatal(err)
			}
			got := "anonymous"
			if file := s.ClientJAASFile(); file != "" {
				logins, err := jaas.LoadWith(file, nil)
				if err != nil {
					t.Fatal(err)
				}
				user, password, _ := logins.Credentials("Client")
				got = user + ":" + password
			}
			if got != tc.want {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}
