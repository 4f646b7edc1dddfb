// SPDX-License-Identifier: Apache-2.0

package adminhttp

import (
	"cmp"
	"crypto/tls"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"strings"
	"testing"

	"paddock/internal/config"
	"paddock/internal/config/seclibs"
	"paddock/internal/server"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/proto"
	"paddock/zk"
)

type keys = map[string]string

const root = "digest root:secret"

var open = []zk.ACL{{Perms: proto.PermAll, Scheme: "world", ID: "anyone"}}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func options(more keys) servertest.Options {
	all := keys{"admin.enableServer": "true", "admin.serverPort": "0", "admin.rateLimiterIntervalInMS": "0"}
	maps.Copy(all, more)
	return servertest.Options{Settings: all, Hooks: server.Options{Security: seclibs.Libraries{}}}
}

// optionsOn is like options, for a test that has its own disk in memory.
func optionsOn(disk vfs.FS, more keys) servertest.Options {
	opt := options(more)
	opt.Hooks.FS, opt.Hooks.ConfigFS = disk, vfs.OS
	return opt
}

// site is a server with its admin server, and a client of that.
type site struct {
	*Server
	t      *testing.T
	host   *servertest.Server
	base   string
	client *http.Client
}

func start(t *testing.T, more keys) *site { return attach(t, servertest.Start(t, options(more))) }

func attach(t *testing.T, host *servertest.Server) *site {
	t.Helper()
	cfg, err := config.Load(config.Source{File: host.ConfigFile()})
	must(t, err)
	level := new(slog.LevelVar)
	s, err := StartOn(testnet.ListenFunc(t), host.Local(), cfg, slog.New(slog.NewTextHandler(&host.Log, &slog.HandlerOptions{Level: level})), level)
	must(t, err)
	t.Cleanup(s.Close)
	return &site{s, t, host, "http://" + s.port.Addr().String(), httpClient(t, nil)}
}

func httpClient(t *testing.T, secure *tls.Config) *http.Client {
	return &http.Client{Transport: &http.Transport{DialContext: testnet.NetDial(t), TLSClientConfig: secure}}
}

func (s site) withTLS(client *tls.Config) *site {
	s.base = strings.Replace(s.base, "http:", "https:", 1)
	s.client = httpClient(s.t, client)
	return &s
}

// request is a GET, or a POST if it has a body.
type request struct{ method, path, auth, body, forwarded, host, origin string }

func (s *site) try(q request) (*http.Response, string, error) {
	if q.body != "" {
		q.method = cmp.Or(q.method, "POST")
	}
	r, err := http.NewRequest(q.method, s.base+q.path, strings.NewReader(q.body))
	must(s.t, err)
	r.Header = http.Header{"Authorization": {q.auth}, "X-Forwarded-For": strings.Split(q.forwarded, "\n")}
	if r.Host = q.host; q.origin != "" {
		r.Header.Set("Origin", q.origin)
	}
	res, err := s.client.Do(r)
	if err != nil {
		return nil, "", err
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	if reason := res.Header.Get("X-Error"); reason != "" && len(body) == 0 && err == io.ErrUnexpectedEOF {
		return res, reason, nil // a failed download
	}
	return res, string(body), err
}

// want checks the status of the response and that its body, or the reason for a failed download, contains text. It returns the body.
func (s *site) want(q request, status int, text string) string {
	s.t.Helper()
	res, body, err := s.try(q)
	must(s.t, err)
	if res.StatusCode != status || !strings.Contains(body, text) {
		s.t.Fatalf("%s as %q: %d %.300q, want %d with %q", q.path, q.auth, res.StatusCode, body, status, text)
	}
	return body
}

var snapshot = request{path: "/commands/snapshot", auth: root}

func restore(file string) request { return request{path: "/commands/restore", auth: root, body: file} }

func connect(t *testing.T, host *servertest.Server) *zk.Client {
	t.Helper()
	return servertest.Connect(t, host.Addr())
}

// protect sets the ACL of the root. The scheme auth stands for the constant root.
func (s *site) protect(perms int32, scheme, id string) {
	s.t.Helper()
	c := connect(s.t, s.host)
	must(s.t, c.AddAuth(s.t.Context(), "digest", []byte("root:secret")))
	_, err := c.SetACL(s.t.Context(), "/", []zk.ACL{{Perms: perms, Scheme: scheme, ID: id}}, -1)
	must(s.t, err)
}

func create(t *testing.T, host *servertest.Server, path string) zk.Stat {
	t.Helper()
	_, stat, err := connect(t, host).CreateWithStat(t.Context(), path, []byte(path), open, 0)
	must(t, err)
	return stat
}
