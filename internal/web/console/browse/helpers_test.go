// SPDX-License-Identifier: Apache-2.0

package browse_test

import (
	"net/http"
	"testing"

	"paddock/internal/test/consoletest"
)

type object = map[string]any

type site struct {
	*consoletest.Site
	t   *testing.T
	ann *consoletest.Client
}

func newSite(t *testing.T) *site {
	s := consoletest.AnySite(t, true)
	return &site{s, t, s.As(consoletest.Ann)}
}

// ownSite never uses the server of ZK_TEST_SERVER, so its test may skip time.
func ownSite(t *testing.T) *site {
	s := consoletest.NewSite(t, true)
	return &site{s, t, s.As(consoletest.Ann)}
}

const missing, null = "(missing)", "(null)"

func (s *site) want(path, value string) {
	s.t.Helper()
	data, _, err := s.ZK.Get(s.t.Context(), path)
	got := string(data)
	if err != nil {
		got = missing
	} else if data == nil {
		got = null
	}
	if got != value {
		s.t.Errorf("%s is %q (%v), want %q", path, got, err, value)
	}
}

// preview makes a dry run, and returns the request that carries it out.
func preview(c *consoletest.Client, route string, body object, texts ...string) object {
	var plan struct{ Fingerprint string }
	body["dryRun"] = true
	c.Do("POST", route, body).Want(http.StatusOK, texts...).Into(&plan)
	body["dryRun"], body["fingerprint"] = false, plan.Fingerprint
	return body
}
