// SPDX-License-Identifier: Apache-2.0

package server

import (
	"paddock/internal/admin"
	"paddock/internal/config"
	"paddock/internal/conn"
	"paddock/internal/ensemble"
	"paddock/internal/pipeline"
)

// The tests that start servers are in package server_test, because servertest imports
// this package. They reach a server's parts through these names.

var StorageOptions = storageOptions

func (s *Server) Config() *config.Config   { return s.cfg }
func (s *Server) Driver() *ensemble.Driver { return s.driver }
func (s *Server) Pipe() *pipeline.Pipeline { return s.pipe }
func (s *Server) Port() *conn.Server       { return s.ports.plain.Server }
func (s *Server) Words() *admin.Admin      { return s.admin }
