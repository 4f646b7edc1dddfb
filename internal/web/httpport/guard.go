// SPDX-License-Identifier: Apache-2.0

package httpport

import (
	"cmp"
	"errors"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"strings"
)

// A Guard refuses the requests that a foreign web page makes a browser send. Scripts send neither
// Origin nor Sec-Fetch-Site.
//
// A page whose own name has come to lead to loopback is not foreign to the browser. Only Host shows
// that. The server's other listeners take any Host, because it cannot know the names that lead to them.
type Guard struct {
	checkHost bool
	own       []string // names of this machine
	allowed   []string
}

// The refusals of a Guard.
var (
	ErrHost      = errors.New("the header Host does not name this machine: use localhost, or add the name to admin.allowedHosts")
	ErrOrigin    = errors.New("the header Origin names another site: if it is yours, add its host to admin.allowedHosts")
	ErrCrossSite = errors.New("cross-site request rejected")
)

// NewGuard returns the guard of a listener on addr, as the configuration spells it.
func NewGuard(addr string, checkHost bool, allowed []string) Guard {
	machine, _ := os.Hostname()
	short, _, _ := strings.Cut(machine, ".")
	configured, _ := splitHost(addr)
	g := Guard{checkHost: checkHost, own: []string{"localhost", configured, plainName(machine), plainName(short)}}
	for _, name := range allowed {
		g.allowed = append(g.allowed, plainName(name))
	}
	return g
}

// Check returns ErrHost, ErrCrossSite, ErrOrigin or nil, in that order.
func (g Guard) Check(host string, header http.Header) error {
	if g.checkHost && host != "" && !g.knows(host) {
		return ErrHost
	}
	if slices.Contains(header.Values("Sec-Fetch-Site"), "cross-site") {
		return ErrCrossSite
	}
	for _, origin := range header.Values("Origin") {
		if !g.trusts(origin, host) {
			return ErrOrigin
		}
	}
	return nil
}

func (g Guard) knows(host string) bool {
	name, _ := splitHost(host)
	_, err := netip.ParseAddr(name)
	return err == nil || name != "" && (slices.Contains(g.own, name) || slices.Contains(g.allowed, name))
}

var defaultPorts = map[string]string{"http": "80", "https": "443"}

// trusts reports whether origin is allowed, or has the request's own host and port. Its scheme may
// differ from the request's, because a proxy may have ended TLS.
func (g Guard) trusts(origin, host string) bool {
	u, err := url.Parse(origin)
	if err != nil || u.Hostname() == "" { // a sandbox or a file sends "null"
		return false
	}
	name, port := splitHost(u.Host)
	ownName, ownPort := splitHost(host)
	usual := defaultPorts[u.Scheme]
	return slices.Contains(g.allowed, name) || name == ownName && cmp.Or(port, usual) == cmp.Or(ownPort, usual)
}

// splitHost splits "name[:port]".
func splitHost(host string) (name, port string) {
	u := url.URL{Host: host}
	return plainName(u.Hostname()), u.Port()
}

// plainName returns one spelling for all that mean the same host.
func plainName(name string) string {
	return strings.ToLower(strings.TrimSuffix(strings.Trim(name, "[]"), "."))
}
