// SPDX-License-Identifier: Apache-2.0

// Package gateway serves the routes of Apache's REST gateway, and adds ACLs, multi, recursive
// delete and children in pages.
//
// Apache's routes answer as its program does, which differs from its SPEC.txt. The added routes
// take and give JSON, in the forms of the shell.
package gateway

import (
	"sync"

	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/web/console/api"
)

// A Gateway holds the sessions of /sessions/v1. The zero value is ready.
type Gateway struct {
	pager subtree.Pager

	mu       sync.Mutex
	sessions map[string]*session // by id
}

// Routes returns the gateway's routes.
func (g *Gateway) Routes() []api.Route {
	const znodes = " /znodes/v1/{path...}"
	apache := []api.Route{
		{Pattern: "GET" + znodes, Serve: g.onZnode(get)},
		{Pattern: "PUT" + znodes, Serve: g.onZnode(set), Writes: true},
		{Pattern: "POST" + znodes, Serve: g.onZnode(create), Writes: true},
		{Pattern: "DELETE" + znodes, Serve: g.onZnode(remove), Writes: true, KindOf: kindOfDelete},
		{Pattern: "POST /sessions/v1", Serve: g.openSession},
		{Pattern: "POST /sessions/v1/{$}", Serve: g.openSession},
		{Pattern: "PUT /sessions/v1/{id}", Serve: g.prolongSession},
		{Pattern: "DELETE /sessions/v1/{id}", Serve: g.closeSession},
		{Pattern: "GET /application.wadl", Serve: describe},
		{Pattern: "OPTIONS" + znodes, Serve: options("DELETE, GET, HEAD, OPTIONS, POST, PUT")},
		{Pattern: "OPTIONS /sessions/v1/{$}", Serve: options("OPTIONS, POST")},
		{Pattern: "OPTIONS /sessions/v1/{id}", Serve: options("DELETE, OPTIONS, PUT")},
	}
	for i := range apache {
		apache[i].Fail, apache[i].Lenient = Fail, true
	}
	return append(apache,
		api.Route{Pattern: "GET /children/v1/{path...}", Serve: g.listChildren},
		api.Route{Pattern: "GET /acls/v1/{path...}", Serve: g.getACL},
		api.Route{Pattern: "PUT /acls/v1/{path...}", Serve: g.setACL, Writes: true, Params: []string{"session", "version"}},
		api.Route{Pattern: "POST /multi/v1", Serve: g.multi, Writes: true, Params: []string{"session"}},
	)
}
