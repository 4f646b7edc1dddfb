// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"strings"
	"testing"

	"paddock/internal/jaas"
	"paddock/internal/kerberos/kdctest"
	"paddock/internal/sasl"
)

const service = "zookeeper/localhost"

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func entry(options ...string) jaas.Entry {
	e := jaas.Entry{Module: Module, Options: map[string]string{}}
	for _, o := range options {
		key, value, _ := strings.Cut(o, "=")
		e.Options[key] = value
	}
	return e
}

func TestKerberosLogin(t *testing.T) {
	k := kdctest.Start(t)
	a := must(NewAcceptor(entry("useKeyTab=true", "keyTab="+k.Keytab(service), "principal="+service), Config{File: k.Conf}, nil))
	l := must(NewLogin(entry("useKeyTab=true", "keyTab="+k.Keytab("alice"), "principal=alice"), Config{File: k.Conf}, nil))
	defer l.Close()
	var c sasl.Client = l.Client(t.Context(), service)
	var s sasl.Server = a.Server()
	must(s.Next(must(c.Next(must(s.Next(must(c.Start())))))))
	if s.Identity() != "alice@PADDOCK.TEST" {
		t.Errorf("identity %q", s.Identity())
	}
}
