// SPDX-License-Identifier: Apache-2.0

package secrets

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/http"
	"regexp"
	"testing"

	"paddock/internal/container/kube"
)

// store is an API server with at most one Secret.
type store struct {
	data map[string][]byte
	err  error
}

func (s *store) Do(_ context.Context, method string, _ kube.Resource, _ string, body, answer any) error {
	switch {
	case method == http.MethodGet && s.err != nil:
		return s.err
	case (method == http.MethodPost) != (s.data == nil):
		return kube.ErrNotFound
	case method == http.MethodGet:
		answer.(*secret).Data = s.data
	default:
		s.data = body.(secret).Data
	}
	return nil
}

func TestPasswords(t *testing.T) {
	const random = `[A-Z2-7]{26}`
	users := func(own, password string, names ...string) Wanted {
		return Wanted{Key: "all", Users: names, OwnKey: "own", OwnUser: own, OwnPassword: password}
	}
	two := map[string][]byte{"users": []byte("a,b"), "all": []byte("p,q")}
	for name, c := range map[string]struct {
		stored   map[string][]byte
		wanted   Wanted
		all, own string // patterns; none for a refusal
	}{
		"a new password":      {nil, Wanted{Key: "all"}, random, ""},
		"an existing one":     {two, Wanted{Key: "all"}, "p,q", ""},
		"an empty Secret":     {map[string][]byte{}, Wanted{Key: "all"}, random, ""},
		"a given password":    {nil, users("b", "mine", "a", "b"), random + ",mine", "mine"},
		"a user at the end":   {two, users("b", "", "a", "b", "c"), "p,q," + random, "q"},
		"bitnami's Secret":    {map[string][]byte{"all": []byte("p, q")}, users("a", "", "a", "b"), "p,q", "p"},
		"a user at the front": {two, users("", "", "c", "a", "b"), "", ""},
		"a user fewer":        {two, users("", "", "a"), "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			api := &store{data: c.stored}
			wrote, err := Ensure(t.Context(), api, c.wanted)
			if c.all == "" {
				if err == nil || wrote {
					t.Errorf("wrote: %t, %v", wrote, err)
				}
				return
			}
			got := string(api.data["all"]) + " " + string(api.data["own"])
			if err != nil || !regexp.MustCompile("^"+c.all+" "+c.own+"$").MatchString(got) {
				t.Errorf("got %q, %v", got, err)
			}
			if wrote, err := Ensure(t.Context(), api, c.wanted); wrote || err != nil {
				t.Errorf("the second run wrote: %t, %v", wrote, err)
			}
		})
	}
}

func TestCertificate(t *testing.T) {
	api, wanted := &store{}, Wanted{Name: "zk", Hosts: []string{"*.peers.shop"}}
	for _, first := range []bool{true, false} {
		if wrote, err := Ensure(t.Context(), api, wanted); wrote != first || err != nil {
			t.Fatalf("wrote: %t, %v", wrote, err)
		}
	}
	pair, err := tls.X509KeyPair(api.data["tls.crt"], api.data["tls.key"])
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(api.data["ca.crt"])
	for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
		if _, err := pair.Leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: "zk-0.peers.shop", KeyUsages: []x509.ExtKeyUsage{usage}}); err != nil {
			t.Error(err)
		}
	}
}

func TestUnreadableSecretIsLeftAlone(t *testing.T) {
	api := &store{err: errors.New("403 Forbidden")}
	if _, err := Ensure(t.Context(), api, Wanted{Key: "all"}); !errors.Is(err, api.err) || api.data != nil {
		t.Errorf("got %v and %q", err, api.data)
	}
}
