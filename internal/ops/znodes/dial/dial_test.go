// SPDX-License-Identifier: Apache-2.0

package dial

import (
	"flag"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/certtest"
)

func login(t *testing.T, args ...string) (*Login, error) {
	var l Login
	fs := flag.NewFlagSet("", flag.ContinueOnError)
	fs.SetOutput(io.Discard)
	l.Define(fs)
	t.Cleanup(l.Close)
	if err := fs.Parse(args); err != nil {
		return nil, err
	}
	return &l, l.Load(io.Discard)
}

func TestTimeout(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"3000": 3 * time.Second, "3s": 3 * time.Second, "+5": 5 * time.Millisecond, "1m30s": 90 * time.Second,
		"0": 0, "-1": 0, "-1s": 0, "1.5": 0, "": 0, "never": 0, "99999999999": 0, "500us": 0,
	} {
		if l, err := login(t, "-timeout", text); (err != nil) != (want == 0) || err == nil && l.Timeout != want {
			t.Errorf("%q: %+v, %v", text, l, err)
		}
	}
}

func TestMaxReply(t *testing.T) {
	for _, tc := range []struct {
		client, both string
		want         int
	}{
		{"", "", 256 << 20},
		{"-Xmx1g -Djute.maxbuffer=285212672", "", 272 << 20},
		{"-Djute.maxbuffer=285212672", "-Djute.maxbuffer=0x12000000", 288 << 20}, // zkCli.sh puts JVMFLAGS last
		{"-Djute.maxbuffer=4194304", "", 256 << 20},                              // larger than zkCli's own, smaller than ours
		{"-Djute.maxbuffer=much", "", 256 << 20},
	} {
		t.Setenv("CLIENT_JVMFLAGS", tc.client)
		t.Setenv("JVMFLAGS", tc.both)
		l, err := login(t)
		if err != nil {
			t.Fatal(err)
		}
		if got := l.maxReply(); got != tc.want {
			t.Errorf("CLIENT_JVMFLAGS=%q JVMFLAGS=%q: %d, want %d", tc.client, tc.both, got, tc.want)
		}
	}
}

func TestConnectionsUseTCPByDefault(t *testing.T) {
	l, err := login(t)
	if err != nil || l.NetDial() != nil {
		t.Errorf("a login without a Dialer has a dial function, or fails: %v", err)
	}
}

func TestKeyStorePrecedence(t *testing.T) {
	t.Setenv("JVMFLAGS", "-Dzookeeper.ssl.keyStore.location=common.pem -Dzookeeper.ssl.client.keyStore.location=client.pem")
	for arg, want := range map[string]string{
		"-tls": "client.pem", "-tls-keystore=flag.pem": "flag.pem", "-tls-keystore-password-file=flag.txt": "flag.txt",
	} {
		if _, err := login(t, arg); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want a failure to open %s", arg, err, want)
		}
	}
}

// The console requires a login only if its own sessions are privileged.
func TestClientCertificateIsPrivileged(t *testing.T) {
	file := filepath.ToSlash(certtest.NewCA(t).Issue("console").KeyStore(certtest.PEM))
	for store, want := range map[string]bool{"keyStore": true, "client.keyStore": true, "trustStore": false} {
		t.Setenv("JVMFLAGS", "-Dzookeeper.ssl."+store+".location="+file)
		l, err := login(t, "-tls")
		if err != nil {
			t.Fatal(err)
		}
		if got := l.Privileged(); got != want {
			t.Errorf("%s: Privileged() = %t, want %t", store, got, want)
		}
	}
}

func TestUnsupportedPropertyIsNamed(t *testing.T) {
	t.Setenv("JVMFLAGS", "-Dzookeeper.shuffleDnsResponse=true")
	var warnings strings.Builder
	err := new(Settings).Load(&warnings)
	if err != nil || !strings.Contains(warnings.String(), "zookeeper.shuffleDnsResponse") {
		t.Errorf("got %v and the warnings %q", err, &warnings)
	}
}
