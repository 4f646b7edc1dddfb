// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

func TestFilesThatEndAStart(t *testing.T) {
	const (
		digest   = "Server {\n DigestLoginModule required\n user_bob=\"hush\";\n};\n"
		kerberos = `Server { a.Krb5LoginModule required useKeyTab=true keyTab="DIR/zk.keytab" principal="zk@R"; };`
		member   = " server.1=zk1:2888:3888 server.2=zk2:2888:3888 server.3=zk3:2888:3888 quorum.auth.enableSasl=true"
	)
	for name, row := range map[string]struct {
		jaas, krb5, keys string
		want             []string
	}{
		"right":             {jaas: digest},
		"no last semicolon": {jaas: strings.Replace(digest, "};", "}", 1), want: []string{`error config .*jaas.conf: line 5: expected ";"`}},
		"a comment with #":  {jaas: "# users\n" + digest, want: []string{"error config .*jaas.conf: line 1: .*a comment begins with //"}},
		"no flag":           {jaas: strings.Replace(digest, " required", "", 1), want: []string{"error config .*jaas.conf: line 3"}},
		"no keytab":         {jaas: kerberos, want: []string{"error config .*section Server .*zk.keytab"}},
		"krb5.conf":         {jaas: kerberos, krb5: "include DIR/gone", want: []string{"error config .*Kerberos configuration.*gone"}},
		"no section":        {jaas: "Client { a required; };", want: []string{"note config .*no client can authenticate.*section=Server"}},
		"between servers":   {jaas: digest, keys: member, want: []string{"error config .*jaas.conf has no section QuorumServer"}},
		"admin server":      {jaas: digest, keys: " admin.enableServer=true admin.forceHttps=true", want: []string{"error certificates .*ssl.quorum.keyStore"}},
		"each fault once": {jaas: kerberos, keys: member + " sslQuorum=true ssl.quorum.keyStore.location=DIR/own.pem ssl.quorum.trustStore.location=DIR/ca.pem",
			want: []string{"error config .*QuorumServer", "error config .*zk.keytab", "error certificates .*pem"}},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			here := strings.NewReplacer("DIR", filepath.ToSlash(dir)).Replace
			for file, text := range map[string]string{"jaas.conf": row.jaas, "krb5.conf": row.krb5, "myid": "1"} {
				must(t, os.WriteFile(filepath.Join(dir, file), []byte(here(text)), 0o600))
			}
			report := offline(t).finds(writeConfig(t, dir, here(withJAAS+row.keys)), row.want...)
			if strings.Contains(report, "hush") {
				t.Errorf("the report shows a password:\n%s", report)
			}
		})
	}
}

const withJAAS = "java.security.auth.login.config=DIR/jaas.conf java.security.krb5.conf=DIR/krb5.conf " +
	"authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider"

func TestOpenJAASFileIsANote(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("files have no modes")
	}
	dir := t.TempDir()
	file := filepath.Join(dir, "jaas.conf")
	write(t, file, `Server { a required user_bob="hush"; };`)
	write(t, filepath.Join(dir, "krb5.conf"), "")
	must(t, os.Chmod(file, 0o644))
	offline(t).finds(writeConfig(t, dir, strings.ReplaceAll(withJAAS, "DIR", dir)), fmt.Sprintf("note config .*open to other users.*; file=%s", file))
}
