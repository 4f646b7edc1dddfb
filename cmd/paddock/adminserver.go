// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"log/slog"

	"paddock/internal/config"
	"paddock/internal/server"
	"paddock/internal/sys/sock"
	"paddock/internal/web/adminhttp"
)

// startAdminServer starts the HTTP admin server if it is enabled. A failure is only a warning:
// several servers on one host all want the default port.
func startAdminServer(s *server.Server, cfg *config.Config, log *slog.Logger, level *slog.LevelVar) (url string, stop func()) {
	if !cfg.Admin.Enabled {
		return "", func() {}
	}
	web, err := adminhttp.Start(s, cfg, log, level)
	if err == nil {
		log.Info("admin server started", "url", web.URL())
		return web.URL(), web.Close
	}
	web, second := adminhttp.StartForOwner(s, cfg, log, level)
	if second != nil {
		log.Warn("the admin server is not started", "err", errors.Join(err, second))
		return "", func() {}
	}
	if errors.Is(err, sock.ErrAddrInUse) {
		err = fmt.Errorf("%w; change admin.serverPort", err)
	}
	log.Warn("the admin server is not started on its configured port, but has a fallback for root and the server's user",
		"err", err, "url_for_root_and_the_servers_user", web.URL())
	return "", web.Close
}
