// SPDX-License-Identifier: Apache-2.0

package target

import (
	"errors"
	"flag"
	"regexp"
	"strings"
	"testing"

	"paddock/internal/test/testutil"
)

func TestVariablesInUse(t *testing.T) {
	const (
		trust = "TLS_TRUSTSTORE TLS_TRUSTSTORE_PASSWORD_FILE "
		key   = "TLS_KEYSTORE TLS_CERT "
		login = "AUTH_FILE SASL_USER "
	)
	testutil.UnsetConnectionVariables()
	for name := range strings.FieldsSeq(trust + key + login + "TLS AUTH TIMEOUT UNKNOWN") {
		t.Setenv("PADDOCK_"+name, "true")
	}
	t.Setenv("PADDOCK_JAAS", "")
	for _, tt := range []struct {
		kind       Kind
		flag, want string
	}{
		{Session, "server=zk1", "TLS " + trust + key + login},
		{Session, "tls=true", trust + key + login},
		{Session, "tls-truststore=ca", key + login},
		{Session, "tls-keystore=key", trust + login},
		{Session, "auth=digest:a:b", "TLS " + trust + key},
		{Session, "kerberos=true", "TLS " + trust + key},
		{Session, "tls=false", ""},
		{Session, "client-configuration=file", ""},
		{Operator, "tls=true", trust + key + "AUTH_FILE"},
		{Operator, "auth=ip", "TLS " + trust + key},
		{Anonymous, "tls=true", trust + key},
		{Script, "tls=true", ""},
	} {
		r := Resolver{Given: func(name string) bool { return strings.HasPrefix(tt.flag, name+"=") }}
		var fs flag.FlagSet
		r.Define(&fs, tt.kind)
		if err := errors.Join(fs.Parse([]string{"--" + tt.flag}), r.ReadVariables()); err != nil {
			t.Fatal(err)
		}
		got := strings.ReplaceAll(strings.Join(r.variables, " "), "PADDOCK_", "")
		if got != strings.TrimSpace(tt.want) {
			t.Errorf("kind %d with --%s uses %q, want %q", tt.kind, tt.flag, got, tt.want)
		}
	}
}

func TestVariableNames(t *testing.T) {
	injected := regexp.MustCompile(`_(PORT|HOST|NAME)$`) // by Kubernetes and Docker
	var fs flag.FlagSet
	new(Resolver).Define(&fs, Session)
	fs.VisitAll(func(f *flag.Flag) {
		name, wanted := Variable(f.Name), f.Name != "auth" && f.Name != "timeout" && f.Name != "acl-subtrees"
		if (name != "") != wanted || testutil.ConnectionVariable.MatchString(name) != wanted ||
			injected.MatchString(name) {
			t.Errorf("--%s has the variable %q", f.Name, name)
		}
	})
}
