// SPDX-License-Identifier: Apache-2.0

package console_test

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/internal/web/console"
)

func TestRefusalsBehindAProxyAreShownAndLogged(t *testing.T) {
	const (
		browser = "text/html,application/xhtml+xml"
		site    = "https://zk.example.com:8443"
		advice  = "--allow-host zk.example.com."
	)
	testnet.Bubble(t, func(t *testing.T) {
		var log servertest.Log
		s := protected(t)
		c := start(t, s, console.Options{Prefix: "/zk", Log: slog.New(slog.NewTextHandler(&log, nil))})
		c.URL = strings.TrimSuffix(c.URL, "/zk")
		for _, row := range []struct {
			name, target string
			header       []string
			status       int
			kind, hint   string
		}{
			{"the proxy keeps Host", "/zk/", []string{"Host", "zk.example.com", "Accept", browser}, 403, "text/plain", advice},
			{"a program", "/zk/api/v1/console", []string{"Host", "zk.example.com"}, 403, "application/json", advice},
			{"the proxy replaces Host", "/zk/api/v1/console", []string{"Referer", site + "/zk/tree"}, 200, "application/json", advice},
			{"a call of that page", "/zk/api/v1/connection", []string{"Origin", site}, 403, "application/json", advice},
			{"no name", "/zk/api/v1/connection", []string{"Origin", "http://a;b"}, 403, "application/json", "--allow-host and that name"},
			{"the proxy cuts the prefix", "/tree", []string{"Accept", browser}, 404, "text/plain", "--path-prefix"},
		} {
			time.Sleep(2 * time.Second)
			before := len(log.String())
			from := c.With(row.header...)
			from.Get(row.target)
			answer := from.Get(row.target).Want(row.status, row.hint)
			logged := log.String()[before:]
			if strings.Count(logged, row.hint) != 1 || !strings.HasPrefix(answer.Header.Get("Content-Type"), row.kind) {
				t.Errorf("%s: the headers are %v, and the log has %q", row.name, answer.Header, logged)
			}
		}
		c.With("Origin", site).Get("/zk/static/main.js").Want(200)
		c.With("Host", "zk.example.com").Get("/zk/static/main.js").Want(403)

		allowing := start(t, s, console.Options{AllowedHosts: []string{"zk.example.com"}})
		for _, page := range []string{site + "/tree", allowing.URL + "/tree"} {
			if body := allowing.With("Referer", page).Get("/api/v1/console").Want(200).Body; strings.Contains(body, "refusal") {
				t.Errorf("the page at %s is refused: %s", page, body)
			}
		}
	})
}
