// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"bufio"
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"paddock/internal/test/kdctest"
	"paddock/internal/test/servertest/process"
)

// javaPeer starts testdata/Peer.java.
func javaPeer(t *testing.T, k *kdctest.KDC) (send func([]byte), receive func() []byte) {
	sections := file(t, k.Section("Client", alice)+k.Section("Server", service))
	// Java 25 uses a weak type only if a list also names it.
	const allowWeak = "allow_weak_crypto = true\n"
	conf := strings.Replace(string(must(os.ReadFile(k.Conf))), allowWeak,
		allowWeak+"permitted_enctypes = rc4-hmac des3-cbc-sha1\n", 1)
	cmd := exec.Command("java", "-XX:TieredStopAtLevel=1", "-Djava.security.krb5.conf="+file(t, conf),
		"-Djava.security.auth.login.config="+sections, "testdata/Peer.java")
	r, w, err := os.Pipe() // StdoutPipe would drop the last line when Java exits
	wantError(t, err, "")
	defer w.Close()
	t.Cleanup(func() { r.Close() })
	cmd.Stdout, cmd.Stderr = w, os.Stderr
	in, out := must(cmd.StdinPipe()), bufio.NewReader(r)
	t.Cleanup(must(process.Start(cmd)).Kill)
	return func(token []byte) { fmt.Fprintln(in, base64.StdEncoding.EncodeToString(token)) }, func() []byte {
		line, err := out.ReadString('\n')
		wantError(t, err, "")
		return must(base64.StdEncoding.DecodeString(line))
	}
}

func TestKerberosWithTheJDK(t *testing.T) {
	for kind, id := range map[string]int32{"aes256-cts": 18, "aes256-sha2": 20, "rc4-hmac": rc4, "des3-cbc-sha1": des3} {
		t.Run(kind, func(t *testing.T) {
			var k *kdctest.KDC
			if isWeak(id) {
				k = kdctest.StartWeak(t, kind)
			} else {
				k = kdctest.Start(t)
			}
			a := acceptorOf(k)
			k.Admin("setstr", service, "session_enctypes", kind)
			send, receive := javaPeer(t, k)
			for _, challenges := range []int{1, 2} {
				s := a.Server()
				for range challenges {
					send(must(s.Next(receive())))
				}
				if last, err := s.Next(receive()); last != nil || s.Identity() != alice || s.AuthorizationID() != "bob" {
					t.Fatalf("got %q as %q, token %x, %v", s.Identity(), s.AuthorizationID(), last, err)
				}
				if s.key.KeyType != id {
					t.Errorf("the exchange used type %d", s.key.KeyType)
				}
			}
			l, _ := startLogin(t, withCache(k.Cache(alice)), k.Conf)
			c := l.Client(t.Context(), service)
			send(must(c.Start()))
			send(must(c.Next(receive())))
			if got := string(receive()); got != alice || !c.Done() {
				t.Errorf("Java's server saw %q; done: %v", got, c.Done())
			}
		})
	}
}
