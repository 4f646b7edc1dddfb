// SPDX-License-Identifier: Apache-2.0

package adminhttp

import (
	"fmt"
	"io"
	"net/http"
	"net/http/pprof"
	"runtime/debug"
	"strings"

	"paddock/internal/logs"
)

// route serves every request. http.ServeMux would redirect paths that Apache's server answers.
func (s *Server) route(w http.ResponseWriter, r *http.Request) {
	defer s.logPanic()
	x, path := exchange{w, r, s.cfg.Admin.IdleTimeout}, r.URL.Path
	if tlsOf(r) != nil {
		w.Header().Set("Strict-Transport-Security", "max-age=86400; includeSubDomains")
	}
	switch {
	case r.Method == http.MethodTrace:
		w.WriteHeader(http.StatusForbidden)
	case path == "/livez":
		health(x, s.zk.Admin().Live())
	case path == "/readyz":
		health(x, s.zk.Admin().Ready())
	case path == "/loglevel":
		s.logLevel(x)
	case s.cfg.Admin.Pprof && below(path, pprofPath):
		profile(w, r)
	case below(path, s.prefix):
		s.serveCommand(x, strings.TrimPrefix(path[len(s.prefix):], "/"))
	default:
		http.NotFound(w, r)
	}
}

// logPanic reports a bug, which net/http would log only at the level of failed handshakes.
func (s *Server) logPanic() {
	if v := recover(); v != nil {
		s.log.Error("a request to the admin server has panicked", "panic", v, "stack", string(debug.Stack()))
		panic(http.ErrAbortHandler)
	}
}

func below(path, prefix string) bool { return strings.HasPrefix(path+"/", prefix+"/") }

func health(x exchange, problem error) {
	x.Header().Set("Cache-Control", "no-store")
	if problem != nil {
		http.Error(x, problem.Error(), http.StatusServiceUnavailable)
		return
	}
	fmt.Fprintln(x, "ok")
}

func (s *Server) logLevel(x exchange) {
	switch x.req.Method {
	case http.MethodGet, http.MethodHead:
	case http.MethodPut, http.MethodPost:
		if err := s.setLogLevel(x); err != nil {
			http.Error(x, err.Error(), statusOf(err))
			return
		}
	default:
		x.Header().Set("Allow", "GET, HEAD, POST, PUT")
		x.WriteHeader(http.StatusMethodNotAllowed)
		return
	}
	fmt.Fprintln(x, s.level.Level())
}

func (s *Server) setLogLevel(x exchange) error {
	if err := s.authorize(x.req); err != nil {
		return err
	}
	body, err := io.ReadAll(io.LimitReader(x, maxSmallBody))
	level, invalid := logs.ParseLevel(strings.TrimSpace(string(body)))
	if err != nil || invalid != nil {
		return refusal{http.StatusBadRequest, "the body must be debug, info, warn or error"}
	}
	s.log.Warn("the log's level is changed", "to", level, "peer", x.req.RemoteAddr)
	s.level.Set(level)
	return nil
}

const pprofPath = "/debug/pprof"

// profile serves all of net/http/pprof but the command line, which may contain passwords.
func profile(w http.ResponseWriter, r *http.Request) {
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
}
