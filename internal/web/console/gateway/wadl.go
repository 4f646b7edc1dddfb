// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"fmt"
	"html"
	"net/http"
	"strings"

	"paddock/internal/web/console/api"
)

// resources are Apache's routes: a path, and each method with its parameters.
var resources = [][]string{
	{"znodes/v1{path: /.*}", "GET session view dataformat callback", "HEAD session", "PUT session version null callback",
		"POST session op name sequence ephemeral null callback", "DELETE session version recursive"},
	{"sessions/v1/", "POST op expire"},
	{"sessions/v1/{session}", "PUT", "DELETE"},
}

// describe answers in WADL, as Apache's gateway does. The whole description is openapi.yaml.
func describe(c *api.Call) error {
	b := fmt.Appendf(nil, `<?xml version="1.0" encoding="UTF-8" standalone="yes"?>`+
		`<application xmlns="http://research.sun.com/wadl/2006/10"><resources base="%s/">`, html.EscapeString(root(c)))
	for _, resource := range resources {
		b = fmt.Appendf(b, `<resource path="%s">`, resource[0])
		for _, method := range resource[1:] {
			words := strings.Fields(method)
			b = fmt.Appendf(b, `<method name="%s"><request>`, words[0])
			for _, name := range words[1:] {
				b = fmt.Appendf(b, `<param name="%s" style="query"/>`, name)
			}
			b = append(b, `</request></method>`...)
		}
		b = append(b, `</resource>`...)
	}
	c.Send(http.StatusOK, "application/vnd.sun.wadl+xml", append(b, `</resources></application>`...))
	return nil
}

func options(methods string) func(*api.Call) error {
	return func(c *api.Call) error {
		c.W.Header().Set("Allow", methods)
		return describe(c)
	}
}
