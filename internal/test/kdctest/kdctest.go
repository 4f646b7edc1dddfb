// SPDX-License-Identifier: Apache-2.0

// Package kdctest runs MIT's KDC on loopback for a test. Such a test has Kerberos as the first word
// of its name, and runs only with PADDOCK_TEST_KDC=1, as in the stage kerberos of .ci/run.
package kdctest

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/servertest/process"
	"paddock/internal/test/testport"
)

// A KDC serves one realm until its test ends. Only the test's goroutine may use it.
type KDC struct {
	Realm string
	Addr  string
	Conf  string // the path of a krb5.conf for its clients

	t       testing.TB
	dir     string
	process *process.Process
	known   map[string]bool // principals
}

// The arguments are the realm, the address, the directory, the types of keys and more lines of [libdefaults].
const (
	clientConf = `[libdefaults]
default_realm = %[1]s
dns_lookup_kdc = false
dns_lookup_realm = false
dns_canonicalize_hostname = false
qualify_shortname = ""
rdns = false
udp_preference_limit = 1
%[5]s
[realms]
%[1]s = {
  kdc = %[2]s
}
`
	serverConf = `[kdcdefaults]
kdc_listen = %[2]s
kdc_tcp_listen = %[2]s
[realms]
%[1]s = {
  database_name = %[3]s/principals
  key_stash_file = %[3]s/stash
  max_renewable_life = 1d
  supported_enctypes = %[4]s
}
[logging]
default = FILE:%[3]s/kdc.log
`
)

// Require skips the test unless it may start a KDC.
func Require(t testing.TB) {
	t.Helper()
	if os.Getenv("PADDOCK_TEST_KDC") == "" {
		t.Skip("needs a KDC: set PADDOCK_TEST_KDC=1, or run .ci/run kerberos")
	}
}

// Start starts a KDC for the realm PADDOCK.TEST, or skips the test.
func Start(t testing.TB) *KDC {
	t.Helper()
	return StartRealm(t, "PADDOCK.TEST")
}

// StartRealm is Start for another realm.
func StartRealm(t testing.TB, realm string) *KDC {
	t.Helper()
	return start(t, realm, "aes256-cts:normal aes128-cts:normal aes256-sha2:normal aes128-sha2:normal", "")
}

// StartWeak is Start for a realm whose keys all have one weak type, such as "rc4-hmac".
func StartWeak(t testing.TB, kind string) *KDC {
	t.Helper()
	return start(t, "PADDOCK.TEST", kind+":normal", "allow_weak_crypto = true\nallow_rc4 = true\nallow_des3 = true")
}

func start(t testing.TB, realm, kinds, defaults string) *KDC {
	t.Helper()
	Require(t)
	k := &KDC{Realm: realm, Addr: fmt.Sprintf("127.0.0.1:%d", testport.Free(t)), t: t, dir: t.TempDir(), known: map[string]bool{}}
	k.Conf = filepath.Join(k.dir, "krb5.conf")
	for name, format := range map[string]string{"krb5.conf": clientConf, "kdc.conf": serverConf} {
		text := fmt.Appendf(nil, format, realm, k.Addr, k.dir, kinds, defaults)
		if err := os.WriteFile(filepath.Join(k.dir, name), text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	k.run("kdb5_util", "create", "-s", "-P", "password of the test")
	k.Resume()
	return k
}

// Stop ends the KDC's process. Its database stays.
func (k *KDC) Stop() { k.process.Kill() }

// Resume starts the KDC's process and waits until it listens.
func (k *KDC) Resume() {
	k.t.Helper()
	log := filepath.Join(k.dir, "kdc.log")
	p, err := process.StartLogged(k.command("krb5kdc", "-n"), log)
	if err != nil {
		k.t.Fatal(err)
	}
	k.process = p
	k.t.Cleanup(p.Kill)
	for deadline := time.Now().Add(30 * time.Second); !p.Exited() && time.Now().Before(deadline); time.Sleep(5 * time.Millisecond) {
		if c, err := net.Dial("tcp", k.Addr); err == nil {
			c.Close()
			return
		}
	}
	text, _ := os.ReadFile(log)
	k.t.Fatalf("the KDC does not listen:\n%s", text)
}

// Admin runs a command of kadmin, such as "modprinc", "-maxlife", "5s", "alice".
func (k *KDC) Admin(args ...string) {
	k.t.Helper()
	k.run("kadmin.local", append([]string{"-p", "admin"}, args...)...)
}

// Keytab returns the path of a new keytab for the principals. It creates those that are new.
func (k *KDC) Keytab(principals ...string) string {
	k.t.Helper()
	for _, p := range principals {
		if p = k.full(p); !k.known[p] {
			k.Admin("addprinc", "-randkey", "+requires_preauth", p)
			k.known[p] = true
		}
	}
	path := filepath.Join(k.t.TempDir(), "keytab")
	k.Admin(append([]string{"ktadd", "-k", path, "-norandkey"}, principals...)...)
	return path
}

// Cache returns the path of a new ticket cache for principal. The flags are kinit's.
func (k *KDC) Cache(principal string, flags ...string) string {
	k.t.Helper()
	path := filepath.Join(k.t.TempDir(), "cache")
	k.run("kinit", append(flags, "-k", "-t", k.Keytab(principal), "-c", "FILE:"+path, principal)...)
	return path
}

// Section returns a section of a JAAS file that logs in as principal with a keytab.
func (k *KDC) Section(name, principal string) string {
	k.t.Helper()
	return fmt.Sprintf(`%s {
  com.sun.security.auth.module.Krb5LoginModule required
  useKeyTab=true keyTab=%q storeKey=true useTicketCache=false principal=%q;
};
`, name, k.Keytab(principal), k.full(principal))
}

func (k *KDC) full(principal string) string {
	return strings.TrimSuffix(principal, "@"+k.Realm) + "@" + k.Realm
}

func (k *KDC) command(program string, args ...string) *exec.Cmd {
	if _, err := exec.LookPath(program); err != nil {
		program = "/usr/sbin/" + program // on Debian, only in root's PATH
	}
	cmd := exec.Command(program, args...)
	cmd.Env = append(os.Environ(), "KRB5_CONFIG="+k.Conf, "KRB5_KDC_PROFILE="+filepath.Join(k.dir, "kdc.conf"),
		"KRB5CCNAME=MEMORY:")
	return cmd
}

func (k *KDC) run(program string, args ...string) {
	k.t.Helper()
	if out, err := k.command(program, args...).CombinedOutput(); err != nil {
		k.t.Fatalf("%s %q: %v\n%s", program, args, err, out)
	}
}
