// SPDX-License-Identifier: Apache-2.0

package console_test

import (
	"regexp"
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

// A generator names a function after operationId and its module after the tag. It leaves out a request whose
// body has no schema. Described has refused an operationId that repeats.
func TestDescriptionSuitsGenerators(t *testing.T) {
	described, err := consoletest.Described()
	if err != nil {
		t.Fatal(err)
	}
	readable := regexp.MustCompile(`^[a-z]+([A-Z][a-z]+)*$`)
	for pattern, route := range described {
		op := route.Operation
		if !readable.MatchString(op.OperationID) || len(op.Tags) != 1 {
			t.Errorf("%s needs an operationId such as listChanges, and one tag such as history", pattern)
		}
		if op.RequestBody == nil {
			continue
		}
		for kind, media := range op.RequestBody.Value.Content {
			if media.Schema == nil {
				t.Errorf("%s needs a schema for its body of the type %s", pattern, kind)
			}
		}
	}
}
