// SPDX-License-Identifier: Apache-2.0

package server

import (
	"paddock/internal/request/conn"
	"paddock/internal/server/admin"
	"paddock/internal/server/ensemble"
)

// The tests that start servers are in package server_test, because servertest imports
// this package. They reach a server's parts through these names.

var StorageOptions = storageOptions

func (s *Server) Driver() *ensemble.Driver { return s.driver }
func (s *Server) Port() *conn.Server       { return s.ports.plain.Server }
func (s *Server) Words() *admin.Admin      { return s.admin }
func (s *Server) Snapshot() error          { return s.snapshotter.Snapshot() }
