// SPDX-License-Identifier: Apache-2.0

package adminhttp

import (
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"io"
	"net/http"
	"slices"
	"strconv"

	"paddock/internal/admin"
	"paddock/internal/ensemble"
)

// A privileged command needs every permission on the root.
type privileged struct {
	name, alias string
	post        bool
	run         func(*Server, exchange) error // writes the response unless it fails
}

var privilegedCommands = []privileged{
	{"restore", "rest", true, (*Server).restore},
	{"shed_connections", "shed", true, (*Server).shed},
	{"snapshot", "snap", false, (*Server).snapshot},
}

// A refusal is a mistake of the client. Without a text the field error is null, as Apache's is.
type refusal struct {
	status int
	text   string
}

func (r refusal) Error() string { return r.text }

// errMethod has the status of Apache's server.
var errMethod = refusal{http.StatusInternalServerError, "Wrong method: restore and shed_connections take POST, the others GET"}

func statusOf(err error) int {
	if r, ok := errors.AsType[refusal](err); ok {
		return r.status
	}
	if errors.Is(err, ensemble.ErrNotLeader) {
		return http.StatusConflict
	}
	return http.StatusInternalServerError
}

func (s *Server) serveCommand(x exchange, name string) {
	method := x.req.Method
	primary, known := admin.Primary(name)
	i := slices.IndexFunc(privilegedCommands, func(c privileged) bool { return c.name == name || c.alias == name })
	switch {
	case method == http.MethodOptions:
		x.Header().Set("Allow", "GET, HEAD, POST, TRACE, OPTIONS")
	case method != http.MethodGet && method != http.MethodHead && method != http.MethodPost:
		x.WriteHeader(http.StatusMethodNotAllowed)
	case name == "":
		s.listCommands(x)
	case i >= 0:
		if err := s.runPrivileged(x, privilegedCommands[i]); err != nil {
			s.fail(x, privilegedCommands[i].name, err)
		}
	case known && method == http.MethodPost:
		s.fail(x, primary, errMethod)
	default:
		x.reply(http.StatusOK, s.zk.Admin().Command(name, x.req.URL.Query()))
	}
}

func (s *Server) listCommands(x exchange) {
	names := admin.Commands()
	for _, c := range privilegedCommands {
		names = append(names, c.name)
	}
	slices.Sort(names)
	for _, name := range names {
		fmt.Fprintf(x, "<a href=\"%s/%s\">%[2]s</a>\n<br/>\n", html.EscapeString(s.prefix), name)
	}
}

func (s *Server) runPrivileged(x exchange, c privileged) error {
	if !s.zk.Admin().Serving() {
		return refusal{http.StatusOK, admin.ErrNotServing.Error()}
	}
	if err := s.authorize(x.req); err != nil {
		return err
	}
	if c.post != (x.req.Method == http.MethodPost) {
		return errMethod
	}
	return c.run(s, x)
}

func (s *Server) fail(x exchange, command string, err error) {
	status := statusOf(err)
	if r, ok := errors.AsType[refusal](err); !ok {
		s.log.Warn("a command of the admin server has failed", "command", command, "peer", x.req.RemoteAddr, "err", err)
	} else if r.text == "" {
		err = nil
	}
	x.reply(status, admin.Result(command, nil, err))
}

func (x exchange) reply(status int, answer admin.Object) {
	body := answer.JSON()
	x.Header().Set("Content-Type", "application/json")
	x.Header().Set("Content-Length", strconv.Itoa(len(body)))
	x.WriteHeader(status)
	x.Write(body) // an error means that the client has left
}

// maxSmallBody bounds every body but a snapshot.
const maxSmallBody = 4 << 10

func (s *Server) shed(x exchange) error {
	var body struct{ Percentage json.Number } // Apache's server also takes a number in quotes
	if err := json.NewDecoder(io.LimitReader(x, maxSmallBody)).Decode(&body); err != nil && err != io.EOF {
		return refusal{http.StatusBadRequest, "Invalid JSON or failed to read request body: " + err.Error()}
	}
	if body.Percentage == "" {
		return refusal{http.StatusBadRequest, "Missing required field: percentage"}
	}
	percent, err := body.Percentage.Float64()
	if err != nil || percent < 0 || percent > 100 {
		return refusal{http.StatusBadRequest, "Percentage must be between 0 and 100"}
	}
	n := s.zk.Shed(int(percent))
	s.log.Info("connections shed", "connections", n, "peer", x.req.RemoteAddr)
	fields := admin.Object{{Key: "connections_shed", Value: n}, {Key: "percentage_requested", Value: int(percent)}}
	x.reply(http.StatusOK, admin.Result("shed_connections", fields, nil))
	return nil
}
