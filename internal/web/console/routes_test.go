// SPDX-License-Identifier: Apache-2.0

package console_test

import (
	"net/http"
	"strings"
	"testing"

	"paddock/internal/test/consoletest"
	"paddock/internal/web/console"
	"paddock/zktest"
)

func TestRoutesAreThoseDescribed(t *testing.T) {
	described, err := consoletest.Described()
	if err != nil {
		t.Fatal(err)
	}
	c := console.New(console.Options{})
	defer c.Close()
	served := map[string]bool{}
	for _, route := range c.Routes() {
		if served[route.Pattern] = true; described[route.Pattern] == nil {
			t.Errorf("openapi.yaml lacks %s", route.Pattern)
		}
	}
	for pattern := range described {
		if !served[pattern] && !served[strings.Replace(pattern, "HEAD ", "GET ", 1)] {
			t.Errorf("the console does not serve %s", pattern)
		}
	}
}

func TestCredentialsAreKept(t *testing.T) {
	t.Parallel()
	c := consoletest.For(t, zktest.Start(t).Addr(), "")
	c.Get("/api/v1/openapi.yaml").Want(http.StatusOK, "openapi: 3")
	c.Get("/tree/a").Want(http.StatusOK, `<base href="/"`)
	c.Do("POST", "/api/v1/credentials", map[string]string{"scheme": "digest", "data": "ann:secret"}).Want(http.StatusNoContent)
	c.Do("POST", "/api/v1/credentials", map[string]string{"scheme": "odd", "data": "x"}).Want(http.StatusUnauthorized, "AuthFailed")
	c.Get("/api/v1/console").Want(http.StatusOK, `"credentials":[{"scheme":"digest","user":"ann"}]`)
	c.With().Get("/api/v1/console").Want(http.StatusOK, `"credentials":[]`)
}
