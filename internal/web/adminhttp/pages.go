// SPDX-License-Identifier: Apache-2.0

package adminhttp

import (
	"fmt"
	"io"
	"net/http"
	"net/http/pprof"
	"strings"

	"paddock/internal/observe/logging"
)

func (s *Server) live(x exchange) error  { return health(x, s.zk.Admin().Live()) }
func (s *Server) ready(x exchange) error { return health(x, s.zk.Admin().Ready()) }

func health(x exchange, problem error) error {
	x.Header().Set("Cache-Control", "no-store")
	if problem != nil {
		return refusal{http.StatusServiceUnavailable, problem.Error()}
	}
	fmt.Fprintln(x, "ok")
	return nil
}

func (s *Server) logLevel(x exchange) error {
	fmt.Fprintln(x, s.level.Level())
	return nil
}

func (s *Server) setLogLevel(x exchange) error {
	body, err := io.ReadAll(io.LimitReader(x, maxSmallBody))
	level, invalid := logging.ParseLevel(strings.TrimSpace(string(body)))
	if err != nil || invalid != nil {
		return refusal{http.StatusBadRequest, "the body must be debug, info, warn or error"}
	}
	s.log.Warn("log level changed", "to", level, "peer", x.req.RemoteAddr)
	s.level.Set(level)
	return s.logLevel(x)
}

const pprofPath = "/debug/pprof"

// profile serves all of net/http/pprof but the command line, which may contain passwords.
func (*Server) profile(x exchange) error {
	w, r := x.ResponseWriter, x.req
	switch r.URL.Path[len(pprofPath):] {
	case "":
		http.Redirect(w, r, pprofPath+"/", http.StatusMovedPermanently)
	case "/profile":
		pprof.Profile(w, r)
	case "/symbol":
		pprof.Symbol(w, r)
	case "/trace":
		pprof.Trace(w, r)
	default:
		pprof.Index(w, r)
	}
	return nil
}
