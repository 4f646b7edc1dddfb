// SPDX-License-Identifier: Apache-2.0

package console_test

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/consoletest"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testutil"
	"paddock/internal/web/console"
	"paddock/internal/web/console/api"
)

// eachRoute calls f with a request for every route.
func eachRoute(f func(route api.Route, method, target string)) {
	c := console.New(console.Options{})
	defer c.Close()
	for _, route := range c.Routes() {
		method, target, _ := strings.Cut(strings.NewReplacer("{path...}", "a", "{id}", "a", "{$}", "").Replace(route.Pattern), " ")
		f(route, method, target)
	}
}

func TestEveryRouteDemandsTheLogin(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c := start(t, protected(t), console.Options{Token: token})
		public := map[string]bool{"/api/v1/openapi.yaml": true, "/api/v1/console": true, "/api/v1/login": true}
		eachRoute(func(_ api.Route, method, target string) {
			if !public[target] {
				c.Do(method, target, nil).Want(401)
			}
		})
	})
}

// A new route that is not a GET must be refused, or be named here.
func TestReadOnly(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c := start(t, protected(t), console.Options{ReadOnly: true})
		harmless := map[string]bool{
			"/api/v1/login": true, "/api/v1/credentials": true, "/sessions/v1": true, "/sessions/v1/": true, "/sessions/v1/a": true, "/watch/v1": true,
			"/api/v1/locks/read": true,
		}
		eachRoute(func(_ api.Route, method, target string) {
			if method != "GET" && method != "OPTIONS" && !harmless[target] {
				c.As("digest:ann:secret").Do(method, target, nil).Want(403, "--read-only")
			}
		})
		c.Get("/znodes/v1/").Want(200)
		c.Get("/api/v1/console").Want(200, `"readOnly":true`)
	})
}

func TestForeignSites(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c := start(t, protected(t), console.Options{AllowedHosts: []string{"zk.example"}})
		for _, row := range []struct {
			header      []string
			route, page int
		}{
			{[]string{"Host", "localhost:1"}, 200, 200},
			{[]string{"Host", "zk.example", "Origin", "https://zk.example", "Sec-Fetch-Site", "same-origin"}, 200, 200},
			{[]string{"Origin", c.URL}, 200, 200},
			{[]string{"Host", "pages.example"}, 403, 403},
			{[]string{"Host", "pages.example", "Origin", "http://pages.example"}, 403, 403},
			{[]string{"Origin", "http://127.0.0.1:1"}, 403, 403},
			{[]string{"Origin", "null"}, 403, 403},
			{[]string{"Sec-Fetch-Site", "same-site"}, 403, 200},
			{[]string{"Sec-Fetch-Site", "cross-site"}, 403, 200}, // a link in a chat
		} {
			from := c.With(row.header...)
			from.Get("/znodes/v1/").Want(row.route)
			from.Get("/tree/a").Want(row.page)
			if row.route == 403 {
				eachRoute(func(_ api.Route, method, target string) { from.Do(method, target, nil).Want(403) })
			}
		}
		for _, target := range []string{"/", "/znodes/v1/none", "/api/v1/console", "/api/none"} {
			h := c.Get(target).Header
			policy := h.Get("Content-Security-Policy")
			if !strings.HasPrefix(policy, "default-src 'none'") || strings.Contains(policy, "unsafe") || h.Get("X-Content-Type-Options") != "nosniff" {
				t.Errorf("%s: %v", target, h)
			}
		}
	})
}

func TestPathPrefix(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c := start(t, protected(t), console.Options{Prefix: "/ops/zk", Token: token})
		login := c.Get("?token="+token).Want(200, `<base href="/ops/zk/"`)
		c.Get("/znodes/v1/?view=children").Want(200, `"child_uri_template":"`+c.URL+`/znodes/v1/{child}"`)
		c.With("Authorization", "Bearer "+token, "X-Forwarded-Proto", "https").Get("/znodes/v1/").Want(200, `"uri":"https://`)
		if login.Header.Get("Cache-Control") == "" {
			t.Error("the page may be cached")
		}
		c.URL = strings.TrimSuffix(c.URL, "/ops/zk")
		for _, target := range []string{"/", "/znodes/v1/", "/ops/zkx/", "/ops/zk/znodes/v1", "/ops/zk/api/v2/console", "/ops/zk/typo/znodes/v1/a"} {
			c.Get(target).Want(404)
		}
		c.With("Accept", "text/html,application/xhtml+xml").Get("/ops/zk/tree/sessions/v1").Want(200)
	})
}

func TestLimitOfBodies(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c := start(t, protected(t), console.Options{})
		large := make([]byte, 3*api.MaxBody)
		c.Do("PUT", "/znodes/v1/ann", large).Want(413, "more than 4194304 bytes")
		r, _ := http.NewRequest("PUT", c.URL+"/znodes/v1/ann", io.MultiReader(bytes.NewReader(large))) // of unknown length
		answer, err := c.HTTP.Do(r)
		if err != nil || answer.StatusCode != 413 {
			t.Fatal(answer, err)
		}
		answer.Body.Close()
		keep(c, "digest", "a:"+strings.Repeat("x", 20_000)).Want(413)
		asJSON := c.With("Content-Type", "application/json")
		for _, body := range []string{"", "{", `{"ops":[]} {}`, "{\"ops\":[{\"op\":\"create\",\"path\":\"/\xff\"}]}"} {
			asJSON.Do("POST", "/multi/v1", []byte(body)).Want(400)
		}
		c.Do("POST", "/multi/v1", []byte("{}")).Want(415)
	})
}

func TestLimitOfSessions(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := protected(t)
		c := start(t, s, console.Options{MaxSessions: 3, Ensembles: []*api.Ensemble{consoletest.Ensemble(t, "other", s.Addr())}})
		for i := range 5 { // an unused session makes room
			c.As(fmt.Sprint("digest:user:", i)).Get("/znodes/v1/").Want(200)
		}
		var first struct{ ID string }
		c.Do("POST", "/sessions/v1/?expire=600", nil).Into(&first)
		c.Do("POST", "/sessions/v1/?expire=600", nil).Want(201)
		if a := c.Do("POST", "/sessions/v1/", nil).Want(429, "limit of 3 sessions", "--max-sessions"); a.Header.Get("Retry-After") == "" {
			t.Error(a.Header)
		}
		c.As("digest:ann:secret").Get("/znodes/v1/ann").Want(429)
		c.Get("/znodes/v1/").Want(200)
		testutil.Await(t, "three sessions", func() bool { return strings.Count(word(t, s.Addr(), "cons"), "sid=") == 3 })
		c.As("digest:ann:secret").Get("/znodes/v1/ann?ensemble=other").Want(200)
		c.Do("DELETE", "/sessions/v1/"+first.ID, nil).Want(204)
		c.As("digest:ann:secret").Get("/znodes/v1/ann").Want(200)
	})
}

func TestLimitOfStreams(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c := start(t, protected(t), console.Options{Token: token})
		c.Get("/?token=" + token)
		program := c.With("Authorization", "Bearer "+token)
		own := c.Open("GET", "/watch/v1/", nil)
		for range api.Limits[api.Stream].Calls - 1 {
			if r := program.Open("GET", "/watch/v1/", nil); r.StatusCode != 200 {
				t.Fatal(r.Status)
			}
		}
		program.Get("/watch/v1/").Want(429, "limit of 2000 streams")
		program.Get("/znodes/v1/").Want(200)

		c.Do("DELETE", "/api/v1/login", nil).Want(204)
		io.Copy(io.Discard, own.Body) // it ends with its login
		testutil.Await(t, "room for a stream", func() bool { return program.Open("GET", "/watch/v1/", nil).StatusCode == 200 })
	})
}

// An import whose file does not arrive stands for long work.
func TestLimitOfLongRequests(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c := start(t, protected(t), console.Options{})
		for range api.Limits[api.Long].Calls {
			conn, err := testnet.Dialer(t)(t.Context(), strings.TrimPrefix(c.URL, "http://"))
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			fmt.Fprint(conn, "POST /api/v1/import HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\nExpect: 100-continue\r\n\r\n")
			if line, err := bufio.NewReader(conn).ReadString('\n'); !strings.Contains(line, "100 Continue") {
				t.Fatal(line, err)
			}
		}
		c.Get("/api/v1/search?path=/&q=a").Want(429)
		c.Do("DELETE", "/znodes/v1/a?recursive=true", nil).Want(429, "limit of 8 searches")
		c.Do("DELETE", "/znodes/v1/a", nil).Want(404)
	})
}

func TestCallWaitsOnlyAWhileForASilentServer(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		silent, err := testnet.Listen(t, "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer silent.Close()
		began := time.Now()
		consoletest.For(t, silent.Addr().String(), "").Get("/api/v1/znode?path=/").Want(503, "no server of the ensemble default accepts sessions")
		if waited := time.Since(began); waited != 5*time.Second {
			t.Errorf("the call has waited %v", waited)
		}
	})
}
