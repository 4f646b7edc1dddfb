// SPDX-License-Identifier: Apache-2.0

package console_test

import (
	"encoding/base64"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paddock/internal/request/pipeline"
	"paddock/internal/test/consoletest"
	"paddock/internal/test/kdctest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testutil"
	"paddock/internal/web/console"
	"paddock/internal/web/console/api"
	"paddock/zk"
	"paddock/zktest"
	"paddock/zktest/secure"
)

const token = "0123456789abcdef"

type object = map[string]any

// protected starts a server on which only ann may use /ann, and only bob /bob.
func protected(t *testing.T, opts ...zktest.Option) *zktest.Server {
	s := zktest.Start(t, opts...)
	for _, user := range []string{"ann", "bob"} {
		c := s.Connect()
		err := c.AddAuth(t.Context(), "digest", []byte(user+":secret"))
		if err == nil {
			_, err = c.Create(t.Context(), "/"+user, []byte("hidden by "+user), zk.CreatorAllACL, 0)
		}
		if err != nil {
			t.Fatal(err)
		}
		c.Close()
	}
	return s
}

// start starts a console for one server.
func start(t *testing.T, s *zktest.Server, opt console.Options) *consoletest.Client {
	opt.Ensembles = append([]*api.Ensemble{consoletest.Ensemble(t, "default", s.Addr())}, opt.Ensembles...)
	return consoletest.Start(t, opt)
}

func basic(c *consoletest.Client, login string) *consoletest.Client {
	return c.With("Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(login)))
}

func keep(c *consoletest.Client, scheme, data string) consoletest.Answer {
	return c.Do("POST", "/api/v1/credentials", object{"scheme": scheme, "data": data})
}

func TestTokenTakesAName(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := zktest.Start(t, zktest.WithTempDir())
		e := consoletest.Ensemble(t, "default", s.Addr())
		e.From = s.DataDir()
		c := consoletest.Start(t, console.Options{Ensembles: []*api.Ensemble{e}, Token: token})
		name := func(name string) consoletest.Answer { return c.Do("PUT", "/api/v1/name", object{"name": name}) }
		name("夜班").Want(401)
		c.Do("POST", "/api/v1/login", object{"token": token}).Want(204)
		c.Get("/api/v1/console").Want(200, `"name":""`)
		name("a\nb").Want(400)
		name(" 夜班,digest:ann ").Want(204)
		keep(c, "digest", "bob:b").Want(204)
		c.Do("POST", "/api/v1/znode", object{"path": "/a"}).Want(201)
		c.Get("/api/v1/history?path=/a&author=token:").Want(200, `"login":"token:夜班%2Cdigest:ann,digest:bob"`)
	})
}

func TestTokenOnlyForFiles(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := zktest.Start(t, zktest.WithTempDir())
		e := consoletest.Ensemble(t, "default", s.Addr())
		e.From = s.DataDir()
		stranger := consoletest.Start(t, console.Options{Ensembles: []*api.Ensemble{e}, Token: token, TokenOnlyForFiles: true})
		owner := stranger.With("Authorization", "Bearer "+token)
		stranger.Do("POST", "/api/v1/znode", object{"path": "/a"}).Want(201)
		stranger.Do("PUT", "/api/v1/name", object{"name": "ann"}).Want(400)
		stranger.Get("/api/v1/console").Want(200, `"history":false`)
		owner.Get("/api/v1/console").Want(200, `"history":true`)
		for _, target := range []string{"/api/v1/history?path=/", "/api/v1/znode?path=/a&at=now"} {
			stranger.Get(target).Want(501, "requires the console")
			owner.Get(target).Want(200)
		}
		stranger.Get("/watch/v1/a?strict=true").Want(501)
	})
}

func TestPathOfTheConfigFileNeedsTheToken(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e := consoletest.Ensemble(t, "default", zktest.Start(t).Addr())
		e.From = filepath.Join(t.TempDir(), "private.cfg")
		opt := console.Options{Ensembles: []*api.Ensemble{e}, Token: token, TokenOnlyForFiles: true}
		stranger := consoletest.Start(t, opt)
		stranger.With("Authorization", "Bearer "+token).Get("/api/v1/doctor").Want(200, "private.cfg")
		body := stranger.Get("/api/v1/doctor").Want(200).Body
		if strings.Contains(body, "private.cfg") {
			t.Errorf("a caller without the token gets %s", body)
		}
	})
}

func TestEachPersonHasASession(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := protected(t)
		nobody := start(t, s, console.Options{Ensembles: []*api.Ensemble{consoletest.Ensemble(t, "other", s.Addr())}})
		ann, bob := nobody.With(), nobody.As("digest:bob:secret")
		keep(ann, "digest", "ann:wrong").Want(204)
		ann.Get("/znodes/v1/ann").Want(403)
		keep(ann, "digest", "ann:secret").Want(204)
		keep(ann, "odd", "x").Want(401, "AuthFailed")
		keep(ann, "digest", "ann").Want(400)
		for _, row := range []struct {
			who      *consoletest.Client
			ann, bob int
		}{{ann, 200, 403}, {bob, 403, 200}, {nobody, 403, 403}, {bob.As("digest:ann:secret"), 200, 200}, {bob, 403, 200}} {
			row.who.Get("/znodes/v1/ann").Want(row.ann)
			row.who.Get("/znodes/v1/bob").Want(row.bob)
		}
		ann.Get("/znodes/v1/ann?ensemble=other").Want(403) // that ensemble never sees her password
		ann.Get("/znodes/v1/ann?ensemble=none").Want(404)
		ann.Get("/znodes/v1/ann?ensemble=").Want(404)
		if a := ann.Get("/api/v1/console").Want(200, `"credentials":[{"scheme":"digest","user":"ann"}]`); strings.Contains(a.Body, "secret") {
			t.Error(a.Body)
		}
		ann.Do("DELETE", "/api/v1/credentials", nil).Want(204)
		ann.Get("/znodes/v1/ann").Want(403)
		nobody.As("ann").Get("/znodes/v1/").Want(400, "SCHEME:DATA")
	})
}

func TestASessionEndsWithItsLogin(t *testing.T) {
	for _, route := range []string{"/api/v1/login", "/api/v1/credentials"} {
		testnet.Bubble(t, func(t *testing.T) {
			s := servertest.Start(t, servertest.Options{})
			ann := consoletest.For(t, s.Addr(), "").With()
			sessions := func() (n int) {
				time.Sleep(time.Second)
				s.Local().EachClient(func(c *pipeline.Client) { n++ })
				return n
			}
			ann.Get("/znodes/v1/").Want(200)
			before := sessions()
			keep(ann, "digest", "ann:secret").Want(204)
			during := sessions()
			ann.Do("DELETE", route, nil).Want(204)
			if after := sessions(); during != before+1 || after != before {
				t.Errorf("%s: %d, %d and %d sessions", route, before, during, after)
			}
		})
	}
}

func TestOwnLoginBySASL(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := protected(t, secure.Enable(), zktest.WithSetting("saslUser.eve", "apple"))
		c := start(t, s, console.Options{})
		keep(c, "sasl", "eve:pear").Want(401, "AuthFailed")
		keep(c, "sasl", "eve:apple").Want(204)
		c.Do("POST", "/multi/v1", object{"ops": []object{{"op": "create", "path": "/eve", "acl": []object{{"scheme": "auth", "perms": "ra"}}}}}).Want(200)
		c.Get("/acls/v1/eve").Want(200, `{"id":"eve","perms":"ra","scheme":"sasl"}`)
		c.With().Get("/znodes/v1/eve").Want(403)
	})
}

func TestKerberosConsole(t *testing.T) {
	k := kdctest.Start(t)
	jaas := filepath.Join(t.TempDir(), "jaas.conf")
	if err := os.WriteFile(jaas, []byte(k.Section("Server", "zookeeper/localhost")), 0o600); err != nil {
		t.Fatal(err)
	}
	s := zktest.Start(t, secure.Enable(), zktest.WithSettings(map[string]string{
		"authProvider.sasl":               "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
		"java.security.auth.login.config": jaas,
		"java.security.krb5.conf":         k.Conf,
	}))
	t.Setenv("CLIENT_JVMFLAGS", "-Djava.security.krb5.conf="+k.Conf)
	as := func(name, user, server string) *api.Ensemble {
		return consoletest.Ensemble(t, name, s.Addr(), "-principal", user, "-keytab", k.Keytab(user), "-server-principal", server)
	}
	ensembles := []*api.Ensemble{as("bob", "bob", "zookeeper/localhost"), as("eve", "eve", "zookeeper/localhost"),
		as("lost", "ann", "zookeeper/elsewhere"), consoletest.Ensemble(t, "plain", s.Addr())}
	if !ensembles[0].Login.Privileged() {
		t.Error("a console with a keytab must demand a login")
	}
	c := consoletest.Start(t, console.Options{Ensembles: ensembles})
	c.Do("POST", "/multi/v1", object{"ops": []object{{"op": "create", "path": "/bob", "acl": []object{{"scheme": "auth", "perms": "ra"}}}}}).Want(200)
	c.Get("/acls/v1/bob").Want(200, `{"id":"bob@`+k.Realm+`","perms":"ra","scheme":"sasl"}`)
	c.As("digest:ann:secret").Get("/znodes/v1/bob").Want(200) // a second session logs in too
	c.Get("/znodes/v1/bob?ensemble=eve").Want(403)
	c.Get("/znodes/v1/bob?ensemble=plain").Want(403)
	c.Get("/api/v1/znode?path=/&ensemble=lost").Want(503, "ticket of ann@", "zookeeper/elsewhere")
}

func TestToken(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c := start(t, protected(t), console.Options{Token: token})
		c.Get("/api/v1/console").Want(200, `"logins":["token"],"loggedIn":false,"ensembles":[]`)
		for _, wrong := range []*consoletest.Client{c, c.With("Authorization", "Bearer x"+token), c.With("Authorization", "Bearer "), basic(c, ":")} {
			wrong.Get("/znodes/v1/").Want(401, "Bearer TOKEN")
		}
		c.Get("/znodes/v1/?ensemble=none").Want(401)
		c.Get("/znodes/v1/?token=" + token).Want(401)
		c.With("Authorization", "bearer "+token).Get("/znodes/v1/").Want(200)
		c.Do("POST", "/api/v1/login", object{}).Want(401, "LoginFailed")
		c.Get("/?token=wrong").Want(200)
		c.Get("/znodes/v1/").Want(401)

		c.HTTP.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
		wrongLink := c.Get("/?token=wrong").Want(303).Header
		if wrongLink.Get("Set-Cookie") != "" {
			t.Error("a link with a wrong token sets a cookie")
		}
		link := c.Get("/tree/a%3Fb?ensemble=default&token=" + token).Want(303).Header
		cookie := link.Get("Set-Cookie")
		if link.Get("Location") != "/tree/a%3Fb?ensemble=default" || !strings.Contains(cookie, "HttpOnly; SameSite=Strict") || strings.Contains(cookie, token) {
			t.Error(link)
		}
		if to := c.Get("//pages.example/?token=x").Header.Get("Location"); to != "/pages.example/" {
			t.Errorf("the link leads to %s", to)
		}
		c.Get("/znodes/v1/").Want(200)
		cookie, _, _ = strings.Cut(cookie, ";")
		keep(c, "digest", "ann:secret").Want(204)
		c.With("Cookie", cookie).Get("/znodes/v1/ann").Want(200) // another tab
		c.Do("DELETE", "/api/v1/login", nil).Want(204)
		c.With("Cookie", cookie).Get("/znodes/v1/").Want(401)
		c.Do("POST", "/api/v1/login", object{"token": token}).Want(204)
		c.Get("/api/v1/console").Want(200, `"loggedIn":true`, `"name":"default"`)
	})
}

func TestUsersOfEndpoints(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := protected(t)
		one, two := consoletest.Ensemble(t, "one", s.Addr(), "-auth", "digest:ann:secret"), consoletest.Ensemble(t, "two", s.Addr())
		one.Prefix, one.Users, two.Prefix, two.Users = "/one", []string{"u:1", "all:3"}, "/two", []string{"v:2", "all:3"}
		c := start(t, s, console.Options{Ensembles: []*api.Ensemble{one, two}, Token: token})
		for target, want := range map[string][3]int{ // for u, v and all
			"/one/znodes/v1/ann":              {200, 401, 200},
			"/znodes/v1/ann?ensemble=one":     {200, 401, 200},
			"/two/children/v1/ann":            {401, 403, 403},
			"/two/znodes/v1/ann?ensemble=one": {400, 400, 400},
			"/znodes/v1/":                     {401, 401, 401},
		} {
			for i, login := range []string{"u:1", "v:2", "all:3"} {
				basic(c, login).Get(target).Want(want[i])
			}
		}
		basic(c, "u:2").Get("/one/znodes/v1/").Want(401)
		if got := c.With("Sec-Fetch-Mode", "cors").Get("/one/znodes/v1/").Header.Get("WWW-Authenticate"); strings.Contains(got, "Basic") {
			t.Error("the browser would cover the page's form with its own")
		}
		c.Do("POST", "/api/v1/login", object{"user": "v", "password": "2"}).Want(204)
		if a := c.Get("/api/v1/console").Want(200, `"user":"v"`, `"name":"two"`); strings.Contains(a.Body, `"one"`) {
			t.Error(a.Body)
		}

		// The next person at this browser gets neither the credentials nor the ensemble.
		c.Do("POST", "/api/v1/credentials?ensemble=two", object{"scheme": "digest", "data": "bob:secret"}).Want(204)
		c.Get("/two/znodes/v1/bob").Want(200)
		c.Do("POST", "/api/v1/login", object{"user": "all", "password": "3"}).Want(204)
		c.Get("/two/znodes/v1/bob").Want(403)
	})
}

// This is the console's only test on real sockets in go test, for the wiring. A call waits only a few
// seconds for its session, so the test may have to repeat it.
func TestOnRealSockets(t *testing.T) {
	s := protected(t)
	ann := start(t, s, console.Options{}).As(consoletest.Ann)
	testutil.Await(t, "a znode", func() bool { return ann.Get("/znodes/v1/ann").Status == http.StatusOK })
}
