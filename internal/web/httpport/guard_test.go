// SPDX-License-Identifier: Apache-2.0

package httpport

import (
	"net/http"
	"os"
	"strings"
	"testing"
)

func TestGuard(t *testing.T) {
	machine, _ := os.Hostname()
	for name, row := range map[string]struct {
		host, origin, site string
		loopback, other    error
	}{
		"no Host":                {},
		"localhost":              {host: "LocalHost.:8080"},
		"an address":             {host: "192.0.2.1"},
		"an address of IPv6":     {host: "[::1]:8080"},
		"the machine":            {host: machine + ":8080"},
		"the configured name":    {host: "own.example:8080"},
		"allowed":                {host: "zk.example:443"},
		"foreign":                {host: "pages.example:8080", loopback: ErrHost},
		"a name like localhost":  {host: "localhost.pages.example", loopback: ErrHost},
		"a name like an address": {host: "127.0.0.1.pages.example", loopback: ErrHost},
		"only a port":            {host: ":8080", loopback: ErrHost},
		"rebound":                {host: "pages.example", origin: "http://pages.example", site: "same-origin", loopback: ErrHost},
		"own page":               {host: "localhost:8080", origin: "http://localhost:8080", site: "same-origin"},
		"own page, usual port":   {host: "localhost:80", origin: "http://localhost"},
		"own page, by a proxy":   {host: "[::1]", origin: "https://[::1]"},
		"typed in":               {host: "localhost:8080", site: "none"},
		"allowed page":           {host: "localhost:8080", origin: "https://zk.example:8443"},
		"another port":           {"localhost:8080", "http://localhost:3000", "same-site", ErrOrigin, ErrOrigin},
		"another usual port":     {"localhost:8080", "http://localhost", "", ErrOrigin, ErrOrigin},
		"foreign page":           {"localhost:8080", "http://pages.example:8080", "", ErrOrigin, ErrOrigin},
		"sandbox":                {"", "null", "", ErrOrigin, ErrOrigin},
		"an image or a link":     {"localhost:8080", "", "cross-site", ErrCrossSite, ErrCrossSite},
		"allowed, cross-site":    {"localhost:8080", "https://zk.example", "cross-site", ErrCrossSite, ErrCrossSite},
	} {
		header := http.Header{"Origin": strings.Fields(row.origin), "Sec-Fetch-Site": strings.Fields(row.site)}
		for loopback, want := range map[bool]error{true: row.loopback, false: row.other} {
			if got := NewGuard("own.example:8080", loopback, []string{"ZK.example"}).Check(row.host, header); got != want {
				t.Errorf("%s, loopback=%t: %v, want %v", name, loopback, got, want)
			}
		}
	}
}

// Whatever a page puts before its own domain, it is foreign.
func FuzzGuard(f *testing.F) {
	f.Add("localhost", "http://localhost")
	f.Add("[::1]", "null")
	g := NewGuard("127.0.0.1:8080", true, []string{"zk.example"})
	const domain = ".pages.example"
	f.Fuzz(func(t *testing.T, host, origin string) {
		g.Check(host, http.Header{"Origin": {origin}})
		if strings.ContainsAny(host, "%/?#") { // no browser takes them for a part of a name
			return
		}
		if g.Check(host+domain+":8080", nil) == nil || g.Check("localhost", http.Header{"Origin": {"http://" + host + domain}}) == nil {
			t.Errorf("%q passes", host+domain)
		}
	})
}
