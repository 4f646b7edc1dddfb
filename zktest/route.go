// SPDX-License-Identifier: Apache-2.0

package zktest

import (
	"context"
	"net"

	"paddock/internal/test/testnet"
)

// A Route is one client's network path to all servers. Cut it to isolate that client.
// Unlike Freeze, which stalls only an existing connection, a cut also prevents the client
// from reconnecting or opening a new session.
type Route struct{ host *testnet.Host }

// Route returns a new [Route]. Pass its Dial method to [paddock/zk.WithDialer].
func (g *group) Route() *Route { return &Route{g.net.Client()} }

// Dial connects to the server at addr, in memory. It waits while the route is cut.
func (r *Route) Dial(ctx context.Context, addr string) (net.Conn, error) {
	return r.host.Dial(ctx, addr)
}

// Cut stalls all traffic and new connections on the route until [Route.Heal] is called.
// Neither end sees a connection error.
func (r *Route) Cut() { r.host.SetCut(true) }

// Heal undoes [Route.Cut], so that stalled traffic and connection attempts proceed.
func (r *Route) Heal() { r.host.SetCut(false) }
