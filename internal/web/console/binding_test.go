// SPDX-License-Identifier: Apache-2.0

package console_test

import (
	"net/http"
	"strings"
	"testing"

	"paddock/internal/test/testnet"
	"paddock/internal/web/console"
	"paddock/zktest"
)

func TestAPageIsBoundToItsServersAndLogin(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		const target = "/api/v1/znode?path=/&ensemble=default"
		server := zktest.Start(t)
		var about struct{ Ensembles []struct{ Binding string } }
		start(t, server, console.Options{}).Get("/api/v1/console").Into(&about)
		header := []string{"X-Console-Binding", about.Ensembles[0].Binding}

		start(t, zktest.Start(t), console.Options{}).With(header...).Get(target).Want(http.StatusGone, "Rebound")
		start(t, server, console.Options{ReadOnly: true}).With(header...).Get(target).Want(http.StatusGone)
		page := start(t, server, console.Options{}).With(header...)
		page.Get(target).Want(http.StatusOK)
		page.Get("/api/v1/znode?path=/&ensemble=renamed").Want(http.StatusGone)
		page.Do("POST", "/api/v1/credentials", object{"scheme": "digest", "data": "bob:b"}).Want(http.StatusNoContent)
		page.Get(target).Want(http.StatusGone)
	})
}

func TestTheCookieIsSecureBehindAnHTTPSProxy(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c := start(t, zktest.Start(t), console.Options{Token: token}).With("X-Forwarded-Proto", "https")
		got := c.Do("POST", "/api/v1/login", object{"token": token}).Header.Get("Set-Cookie")
		if !strings.Contains(got, "Secure") {
			t.Errorf("the cookie is %s", got)
		}
	})
}
