// SPDX-License-Identifier: Apache-2.0

package token

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/zk"
)

func options(t *testing.T, tokens string) servertest.Options {
	file := filepath.Join(t.TempDir(), "tokens")
	want(t, os.WriteFile(file, []byte(tokens), 0o600), nil)
	return servertest.Options{Settings: map[string]string{"authProvider.1": "token", fileKey: file}}
}

func line(token, name string) string {
	return fmt.Sprintf("%x %s\n", sha256.Sum256([]byte(token)), name)
}

func want(t *testing.T, got, err error) {
	t.Helper()
	if !errors.Is(got, err) {
		t.Fatalf("got %v, want %v", got, err)
	}
}

// The clients use a follower, so the leader checks ids that it has not authenticated.
func TestInAnEnsemble(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "pp", options(t, line("one", "billing/ü")+line("odd", "😀")+line("two", "shop/web")))
		e.Start()
		ctx, follower := t.Context(), e.Server(3-e.Leader())
		login := func(token string, outcome error) *zk.Client {
			c := servertest.Connect(t, follower.Addr())
			want(t, c.AddAuth(ctx, "token", []byte(token)), outcome)
			return c
		}
		billing, shop := login("one", nil), login("two", nil)
		login("odd", zk.ErrAuthFailed)
		login("three", zk.ErrAuthFailed)

		for path, entry := range map[string]zk.ACL{
			"/pattern": {Perms: zk.PermAll, Scheme: "token", ID: "billing/?"},
			"/own":     {Perms: zk.PermAll, Scheme: "auth"},
		} {
			_, err := billing.Create(ctx, path, nil, []zk.ACL{entry}, 0)
			want(t, err, nil)
			for c, outcome := range map[*zk.Client]error{billing: nil, shop: zk.ErrNoAuth} {
				_, err = c.Set(ctx, path, nil, -1)
				want(t, err, outcome)
				_, _, err = c.Get(ctx, path)
				want(t, err, outcome)
			}
		}
		_, err := shop.Create(ctx, "/bad", nil, []zk.ACL{{Perms: zk.PermAll, Scheme: "token", ID: "["}}, 0)
		want(t, err, zk.ErrInvalidACL)
		if ids, err := shop.WhoAmI(ctx); !slices.Contains(ids, zk.ClientInfo{Scheme: "token", User: "shop/web"}) {
			t.Errorf("WhoAmI: %v, %v", ids, err)
		}
	})
}

func TestBadFileEndsTheStart(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		for _, bad := range []string{"hunter2 bob", "abcd bob", line("a", ""), line("a", "*")} {
			err := servertest.New(t, options(t, "\n"+bad)).Start()
			if err == nil || !strings.Contains(err.Error(), "tokens:2: expected") ||
				strings.Contains(err.Error(), "hunter2") {
				t.Errorf("%q: %v", bad, err)
			}
		}
	})
}
