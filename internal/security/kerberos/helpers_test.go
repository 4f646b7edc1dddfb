// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/security/jaas"
	"paddock/internal/security/sasl"
)

const (
	realm   = "PADDOCK.TEST"
	service = "zookeeper/localhost"
	alice   = "alice@" + realm
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// wantError checks that err contains want, or is nil if want is empty.
func wantError(t testing.TB, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		t.Fatalf("got error %v, want %q", err, want)
	}
}

func file(t testing.TB, text string) string {
	path := filepath.Join(t.TempDir(), "file")
	wantError(t, os.WriteFile(path, []byte(text), 0o600), "")
	return path
}

// offline returns the configuration of a realm without a KDC.
func offline(t testing.TB) Config {
	return Config{File: file(t, "[libdefaults]\ndns_lookup_kdc = false\ndefault_realm = "+realm)}
}

func entry(options ...string) jaas.Entry {
	e := jaas.Entry{Module: Module, Options: map[string]string{}}
	for _, o := range options {
		key, value, _ := strings.Cut(o, "=")
		e.Options[key] = value
	}
	return e
}

func withKeytab(principal, path string, more ...string) jaas.Entry {
	return entry(append(more, "useKeyTab=true", "keyTab="+path, "principal="+principal)...)
}

func withCache(path string, more ...string) jaas.Entry {
	return entry(append(more, "useTicketCache=true", "ticketCache="+path)...)
}

// converse runs an exchange and returns its first error.
func converse(c sasl.Client, s sasl.Server) error {
	token, err := c.Start()
	for err == nil {
		if token, err = s.Next(token); err != nil || c.Done() {
			break
		}
		token, err = c.Next(token)
	}
	return err
}
