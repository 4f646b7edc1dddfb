// SPDX-License-Identifier: Apache-2.0

package auth_test

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"paddock/auth"
	"paddock/internal/test/servertest"
	"paddock/zk"
)

// byAddress gives each client its address as id. The credentials "wait" stop twice at gate.
type byAddress string

// gate is made by its test, since a bubble cannot wait for a channel from outside.
var gate chan struct{}

func (s byAddress) Name() string                { return string(s) }
func (byAddress) Valid(string) bool             { return true }
func (byAddress) Matches(id, entry string) bool { return id == entry }

func (byAddress) Authenticate(r auth.Request) []string {
	if string(r.Credentials) == "wait" {
		<-gate
		<-gate
	}
	return []string{r.IP}
}

var provider = auth.Provider{Name: "com.example.Provider", Keys: []string{"example.name"},
	New: func(settings map[string]string, _ *slog.Logger) (auth.Scheme, error) {
		return byAddress(settings["example.name"]), nil
	}}

func init() { auth.Register(provider) }

func options(name, enforced string) servertest.Options {
	return servertest.Options{JVMFlags: "-Dzookeeper.example.name=" + name, Settings: map[string]string{
		"authProvider.1": provider.Name, "authProvider.again": provider.Name,
		"enforce.auth.enabled": "true", "enforce.auth.schemes": enforced,
	}}
}

func TestSchemeIsEnforcedAndMayBlock(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		gate = make(chan struct{})
		s, ctx := servertest.Start(t, options("mine", "mine")), t.Context()
		slow, done := servertest.Connect(t, s.Addr()), make(chan error)
		go func() { done <- slow.AddAuth(ctx, "mine", []byte("wait")) }()
		gate <- struct{}{}

		if _, _, err := servertest.Connect(t, s.Addr()).Get(ctx, "/"); err == nil {
			t.Error("a client without an id is served")
		}
		c := servertest.Connect(t, s.Addr())
		errAuth := c.AddAuth(ctx, "mine", nil)
		_, errCreate := c.Create(ctx, "/a", nil, []zk.ACL{{Perms: zk.PermRead, Scheme: "mine", ID: "127.0.0.1"}}, 0)
		_, _, errGet := c.Get(ctx, "/a")
		gate <- struct{}{}
		if err := errors.Join(errAuth, errCreate, errGet, <-done); err != nil {
			t.Error(err)
		}
	})
}

func TestSchemeIsOffUnlessNamed(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, servertest.Options{JVMFlags: "-Dzookeeper.example.name=mine"})
		if err := servertest.Connect(t, s.Addr()).AddAuth(t.Context(), "mine", nil); !errors.Is(err, zk.ErrAuthFailed) {
			t.Errorf("AddAuth: %v", err)
		}
	})
}

func TestWrongNamesEndTheStart(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		for _, tt := range []struct{ name, enforced, want string }{
			{"super", "ip", "is reserved"},
			{"sasl", "ip", "is reserved"},
			{"mine", "other", `"other" is enforced`},
		} {
			if err := servertest.New(t, options(tt.name, tt.enforced)).Start(); err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("%+v: %v", tt, err)
			}
		}
	})
}

func TestRegisterPanics(t *testing.T) {
	for name, p := range map[string]auth.Provider{"twice": provider, "no name": {New: provider.New}, "no New": {Name: "x"}} {
		t.Run(name, func(t *testing.T) {
			defer func() {
				if recover() == nil {
					t.Error("no panic")
				}
			}()
			auth.Register(p)
		})
	}
}
