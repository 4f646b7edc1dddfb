// SPDX-License-Identifier: Apache-2.0

package zktest

import (
	"context"
	"net"

	"paddock/internal/test/testnet"
)

// A Route is the way of one client to all servers. A test can cut it. Unlike with Freeze,
// the client then cannot escape to a new connection or a new session.
type Route struct{ host *testnet.Host }

// Route returns a new Route. Pass its method Dial to [paddock/zk.WithDialer].
func (g *group) Route() *Route { return &Route{g.net.Client()} }

// Dial connects to the server at addr, in memory. It waits while the route is cut.
func (r *Route) Dial(ctx context.Context, addr string) (net.Conn, error) {
	return r.host.Dial(ctx, addr)
}

// Cut holds back all bytes and all new connections until [Route.Heal]. Neither end gets an error.
func (r *Route) Cut() { r.host.SetCut(true) }

// Heal ends the cut.
func (r *Route) Heal() { r.host.SetCut(false) }
