// SPDX-License-Identifier: Apache-2.0

package console

import (
	_ "embed"
	"net/http"
	"slices"

	"paddock/internal/web/console/api"
	"paddock/internal/web/console/browse"
	"paddock/internal/web/console/gateway"
	"paddock/internal/web/console/stream"
)

// OpenAPI describes every route.
//
//go:embed openapi.yaml
var OpenAPI []byte

func (c *Console) allRoutes() []api.Route {
	return slices.Concat(
		[]api.Route{{Pattern: "GET /api/v1/openapi.yaml", Public: true, Serve: describe}},
		c.loginRoutes(),

		// Apache's gateway
		new(gateway.Gateway).Routes(),

		// Tree, History and /watch/v1
		browse.Routes(),
		stream.Routes(),

		// Locks, Ensemble, and Load and space
		c.operator.Routes(),
	)
}

func describe(call *api.Call) error {
	call.Send(http.StatusOK, "application/yaml", OpenAPI)
	return nil
}
