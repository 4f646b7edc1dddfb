// SPDX-License-Identifier: Apache-2.0

package console_test

import (
	"strings"
	"testing"

	"paddock/internal/test/consoletest"
	"paddock/internal/web/console"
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
