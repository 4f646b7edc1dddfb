// SPDX-License-Identifier: Apache-2.0

package browse_test

import (
	"net/http"
	"testing"

	"paddock/internal/ops/znode"
	"paddock/internal/test/consoletest"
	"paddock/zk"
	"paddock/zktest"
)

type object = map[string]any

// A site is a server, a console with its files, and a session of ann.
type site struct {
	*consoletest.Client // without credentials
	t                   *testing.T
	server              *zktest.Server
	zk                  *zk.Client
	ann                 *consoletest.Client
}

func newSite(t *testing.T, opts ...zktest.Option) *site {
	t.Parallel()
	server := zktest.Start(t, append(opts, zktest.WithTempDir())...)
	s := &site{Client: consoletest.For(t, server.Addr(), server.DataDir()), t: t, server: server, zk: server.Connect()}
	s.ann = s.As("digest:ann:secret")
	s.must(nil, s.zk.AddAuth(t.Context(), "digest", []byte("ann:secret")))
	return s
}

func (s *site) must(_ any, err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// create makes open znodes: path, value, path, value. It returns the last zxid, as the methods below do.
func (s *site) create(pairs ...string) string {
	s.t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		s.must(s.zk.Create(s.t.Context(), pairs[i], []byte(pairs[i+1]), zk.OpenACL, 0))
	}
	return s.zk.LastZxid().String()
}

func (s *site) set(path, value string) string {
	s.t.Helper()
	s.must(s.zk.Set(s.t.Context(), path, []byte(value), zk.AnyVersion))
	return s.zk.LastZxid().String()
}

func (s *site) setACL(path string, list []zk.ACL) string {
	s.t.Helper()
	s.must(s.zk.SetACL(s.t.Context(), path, list, zk.AnyVersion))
	return s.zk.LastZxid().String()
}

// lock leaves a znode to ann.
func (s *site) lock(path string) string { return s.setACL(path, zk.CreatorAllACL) }

func (s *site) remove(paths ...string) string {
	s.t.Helper()
	for _, path := range paths {
		s.must(nil, s.zk.Delete(s.t.Context(), path, zk.AnyVersion))
	}
	return s.zk.LastZxid().String()
}

const missing, null = "(missing)", "(null)"

func (s *site) want(path, value string) {
	s.t.Helper()
	data, _, err := s.zk.Get(s.t.Context(), path)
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

func (s *site) stat(path string) znode.Stat {
	var z struct{ Stat znode.Stat }
	s.ann.Get("/api/v1/znode?path=" + path).Into(&z)
	return z.Stat
}

// preview makes a dry run, and returns the request that carries it out.
func preview(c *consoletest.Client, route string, body object, texts ...string) object {
	var plan struct{ Fingerprint string }
	body["dryRun"] = true
	c.Do("POST", route, body).Want(http.StatusOK, texts...).Into(&plan)
	body["dryRun"], body["fingerprint"] = false, plan.Fingerprint
	return body
}
