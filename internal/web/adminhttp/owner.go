// SPDX-License-Identifier: Apache-2.0

package adminhttp

import (
	"encoding/json"
	"log/slog"
	"net/http"

	"paddock/internal/config"
	"paddock/internal/observe/usage"
	"paddock/internal/server"
	"paddock/internal/server/admin"
	"paddock/internal/sys/sock"
	"paddock/internal/web/httpport"
)

// StartForOwner is for a server whose admin server has failed to start, often because another program has
// the port. It opens a free port on loopback that serves only the owner of the files, who would
// otherwise need a restart to change a limit.
func StartForOwner(zk *server.Server, cfg *config.Config, log *slog.Logger, level *slog.LevelVar) (*Server, error) {
	plain := *cfg
	plain.Admin.Host, plain.Admin.Port = "127.0.0.1", 0
	plain.Admin.ForceHTTPS, plain.Admin.PortUnification = false, false
	s := newServer(zk, &plain, log, level)
	s.ownerOnly = true
	return s.open(nil)
}

// proofPlace tells a program on this host where to prove that it is the owner, and which server this is.
func (s *Server) proofPlace(x exchange) error {
	var fields admin.Object
	if sock.IsLocal(httpport.Conn(x.req)) {
		// A proof on a disk that was just mounted would renew the time by which the server recognizes that disk.
		if err := s.zk.CheckDataDir(); err != nil {
			return refusal{http.StatusServiceUnavailable, err.Error()}
		}
		fields = admin.Object{{Key: "data_dir", Value: s.owners.DataDir}, {Key: "started", Value: s.zk.Admin().Started()}}
	}
	x.reply(http.StatusOK, admin.Result(x.command, fields, nil))
	return nil
}

// usage answers as the word tops does, whatever the whitelist says, and hides no name.
func (s *Server) usage(x exchange) error {
	body, err := json.Marshal(struct {
		usage.Report
		Command string  `json:"command"`
		Error   *string `json:"error"`
	}{Report: s.zk.Admin().Usage(), Command: x.command})
	if err != nil {
		return err
	}
	x.Header().Set("Content-Type", "application/json")
	x.Write(body) // an error means that the client has left
	return nil
}
