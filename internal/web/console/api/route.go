// SPDX-License-Identifier: Apache-2.0

// Package api is what the console's handlers are made of: routes, calls, errors, and the sessions
// that calls use.
//
// A handler runs only after the console has checked Host, Origin, the login, --read-only and the
// limits. It reaches znodes only through Call.Session, so the server decides what the caller may do.
package api

import "time"

// A Route is one operation of openapi.yaml.
type Route struct {
	// Pattern is that of http.ServeMux, with a method: "GET /api/v1/znode", "GET /watch/v1/{path...}".
	Pattern string
	// Serve answers, or returns an error before it has written anything. See ErrorOf.
	Serve func(*Call) error

	Writes  bool  // it changes znodes or servers, so --read-only refuses it
	Public  bool  // it needs no login, and has no Call.Ensemble
	Kind    Kind  // how long it may take, and how many may run
	MaxBody int64 // in bytes; 0 is the constant

	// A route that writes refuses all parameters but "ensemble" and Params, unless it is Lenient.
	Params  []string
	Lenient bool

	// KindOf, if not nil, replaces Kind for a route whose work depends on a parameter.
	KindOf func(*Call) Kind
	// Fail, if not nil, writes the route's errors in another form than JSON.
	Fail func(*Call, *Error)
}

// A Kind is a class of calls that share limits.
type Kind int

// The kinds.
const (
	Quick  Kind = iota // a few requests to a server
	Long               // it walks a subtree or reads files
	Stream             // it lasts until the caller leaves
)

// Limits of each kind: how many calls may run at once, and when their context ends.
var Limits = [...]struct {
	Name  string
	Calls int
	Time  time.Duration // 0 is none
}{
	Quick:  {"requests", 256, 30 * time.Second},
	Long:   {"searches and other long requests", 8, 10 * time.Minute},
	Stream: {"streams", 2000, 0},
}

// MaxBody holds the largest usual value, even in hexadecimal.
const MaxBody = 4 << 20
