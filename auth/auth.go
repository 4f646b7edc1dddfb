// SPDX-License-Identifier: Apache-2.0

// Package auth adds authentication schemes to the server, as Java classes do in Apache's
// server. A package registers a Provider in its init function, a file in cmd/paddock imports
// that package, and a line authProvider.N in zoo.cfg switches it on. Package token is an
// example, and docs/security/schemes.md shows the steps.
package auth

import (
	"log/slog"
	"slices"
	"sync"
)

// A Scheme gives ids to clients and compares them with the entries of ACLs. The server calls
// its methods concurrently.
//
// Valid and Matches run under the server's locks, so they must not block. Their results must
// depend on their arguments alone: the server caches them, and in an ensemble the leader checks
// ids that another server has authenticated.
type Scheme interface {
	// Name returns the scheme as it appears in ACLs and in auth requests.
	Name() string

	// Authenticate returns the ids that the request proves. If it returns none, the server
	// replies AUTHFAILED and closes the connection. It may block; only that client waits.
	// An id must not hold a secret, because other clients see it in ACLs. It must be UTF-8
	// without characters above U+FFFF, which the protocol cannot carry; otherwise the request fails.
	Authenticate(Request) []string

	// Valid reports whether a new ACL may have an entry with this id.
	Valid(entry string) bool

	// Matches reports whether an entry of an ACL applies to a client with the id.
	Matches(id, entry string) bool
}

// A Request is a client's attempt to authenticate.
type Request struct {
	Credentials []byte // as the client sent them; valid only during the call
	IP          string // the client's id in the scheme ip
}

// A Provider makes a Scheme when a server starts.
type Provider struct {
	// Name is the value of authProvider.N that selects the provider. With the name of a Java
	// class, one zoo.cfg serves both kinds of server.
	Name string

	// Keys are the provider's own keys of zoo.cfg. The server never logs their values.
	Keys []string

	// New gets those of Keys that are set. An error ends the start.
	New func(settings map[string]string, log *slog.Logger) (Scheme, error)
}

var registry struct {
	sync.Mutex
	providers []Provider
}

// Register makes a provider available. It panics if Name or New is missing, or the name is taken.
func Register(p Provider) {
	registry.Lock()
	defer registry.Unlock()
	if p.Name == "" || p.New == nil {
		panic("auth: a provider needs Name and New")
	}
	if slices.ContainsFunc(registry.providers, func(q Provider) bool { return q.Name == p.Name }) {
		panic("auth: provider " + p.Name + " is registered twice")
	}
	registry.providers = append(registry.providers, p)
}

// Providers returns the registered providers.
func Providers() []Provider {
	registry.Lock()
	defer registry.Unlock()
	return slices.Clone(registry.providers)
}
