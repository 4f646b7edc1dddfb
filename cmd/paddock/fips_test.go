// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/internal/test/storetest"
	"paddock/internal/test/testport"
	"paddock/zk"
)

func inFIPSMode(mode string, args ...string) *exec.Cmd {
	return afterShell("export GODEBUG=fips140="+mode, paddock(args...))
}

func TestDigestLoginInFIPSMode(t *testing.T) {
	for name, c := range map[string]struct {
		mode, alg, says string
		want            error
	}{
		"on":              {"on", "SHA1", "strict=false", nil},
		"strict":          {"only", "SHA1", "logins of the scheme digest are refused", zk.ErrAuthFailed},
		"strict, MD5":     {"only", "MD5", "logins of the scheme digest are refused", zk.ErrAuthFailed},
		"strict, SHA-256": {"only", "SHA-256", "strict=true", nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := startServer(t, inFIPSMode(c.mode, "server", "--set", "DigestAuthenticationProvider.digestAlg="+c.alg))
			s.Log.Await(t, c.says)
			err := servertest.Connect(t, s.Addr()).AddAuth(t.Context(), "digest", []byte("bob:secret"))
			if !errors.Is(err, c.want) {
				t.Errorf("the login gives %v, want %v", err, c.want)
			}
			_, err = servertest.Connect(t, s.Addr()).Create(t.Context(), "/other", nil, zk.OpenACL, 0)
			must(t, err)
		})
	}
}

func TestOperatorWithSHA1InStrictFIPSMode(t *testing.T) {
	const operator = "admin.operators=digest:super:D/InIHSb7yEEbrWz8b9l71RjZJU="
	s := startServer(t, inFIPSMode("only", "server", "--set", operator))
	s.Log.Await(t, "logins of the scheme digest are refused")
}

func TestStrictFIPSModeRefusesAtTheStart(t *testing.T) {
	dir := t.TempDir()
	const jaas = `Server { com.sun.security.auth.module.Krb5LoginModule required principal="zk/a@B"; };`
	must(t, os.WriteFile(dir+"/jaas.conf", []byte(jaas), 0o600))
	must(t, os.WriteFile(dir+"/store.jks", []byte("\xfe\xed\xfe\xed"), 0o600))
	for refused, keys := range map[string]string{
		"DIGEST-MD5": "saslUser.bob=secret",
		"Kerberos":   "java.security.auth.login.config=" + dir + "/jaas.conf",
		"JKS": "secureClientPortAddress=127.0.0.1\nsecureClientPort=" + fmt.Sprint(testport.Free(t)) +
			"\nssl.keyStore.location=" + dir + "/store.jks\nssl.trustStore.location=" + dir + "/store.jks",
	} {
		file := filepath.Join(dir, "zoo.cfg")
		text := fmt.Sprintf("dataDir=%s/data\nclientPort=%d\nclientPortAddress=127.0.0.1\n%s\n",
			dir, testport.Free(t), keys)
		must(t, os.WriteFile(file, []byte(text), 0o600))
		p, _ := startLogged(t, inFIPSMode("only", "server", file), "FIPS 140-3 mode does not allow "+refused)
		if status := p.Wait(t); status == 0 {
			t.Errorf("%s: exit status %d", refused, status)
		}
	}
}

func TestBackupInStrictFIPSMode(t *testing.T) {
	storetest.Mock(t, new(storetest.Memory).ServeHTTP)
	for secret, want := range map[string]string{storetest.Secret: "backup=full", "short": "not allow a secret key"} {
		t.Setenv("AWS_SECRET_ACCESS_KEY", secret)
		out, _ := inFIPSMode("only", "backup", "--from", dataWithZnodes(t, 1), storetest.Bucket).CombinedOutput()
		if !strings.Contains(string(out), want) {
			t.Errorf("with the secret %q:\n%s", secret, out)
		}
	}
}
