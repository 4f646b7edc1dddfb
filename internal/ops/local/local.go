// SPDX-License-Identifier: Apache-2.0

// Package local finds the server that runs on this machine, for commands that were given no target
// (docs/reference/conventions.md#the-local-server).
//
// It reads only the places that the installation or the caller's environment names. It ignores the process list
// and the working directory, through which any user could point root's commands at a server of their own.
package local

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"paddock/internal/config"
	"paddock/internal/container/image"
	"paddock/internal/data/datadir"
	"paddock/internal/ops/history/past"
)

// ErrSeveral means that more than one server may be running.
var ErrSeveral = errors.New("found several local servers")

// A NotFoundError means that no running server was found.
type NotFoundError struct {
	Details []string // one line for each installation that is unreadable or stopped
	Denied  bool     // the caller lacks the permission to read one of them
}

func (e *NotFoundError) Error() string {
	lines := append([]string{"found no running local server"}, e.Details...)
	return strings.Join(lines, "\n  ")
}

// A Server is a running server.
type Server struct {
	Source   string         // its zoo.cfg, or its directories if Config is nil; in the syntax of --from
	Config   *config.Config // nil if it has no zoo.cfg, or one that depends on the server's own flags or environment
	JAASFile string         // holds the login of a container's ZOO_CLIENT_USER; or ""
	datadir.ServerNote

	optionFiles []string // from which the package's unit takes Java options
}

// ClientAddr returns the address to dial, or "" if the server has only a TLS port and the caller does not use TLS.
func (s *Server) ClientAddr(useTLS bool) string {
	addr := s.Addr
	if useTLS {
		addr = cmp.Or(s.SecureAddr, s.Addr)
	}
	if strings.HasPrefix(addr, ":") {
		return "localhost" + addr
	}
	return addr
}

// ListensOn reports whether addr, an IP:PORT on this host, leads to s.
func (s *Server) ListensOn(addr string) bool {
	_, port, _ := net.SplitHostPort(addr)
	matches := []string{addr, ":" + port}
	return slices.Contains(matches, s.Addr) || slices.Contains(matches, s.SecureAddr)
}

// ListensOnDefaultAddr reports whether localhost:2181 leads to s.
func (s *Server) ListensOnDefaultAddr() bool {
	return s.ListensOn("127.0.0.1:2181") || s.ListensOn("[::1]:2181")
}

// Getenv is os.Getenv, plus the option files of the package's unit.
func (s *Server) Getenv(name string) string {
	if name == "PADDOCK_OPTION_FILES" {
		return cmp.Or(os.Getenv(name), strings.Join(s.optionFiles, string(filepath.ListSeparator)))
	}
	return os.Getenv(name)
}

func (s *Server) String() string {
	return fmt.Sprintf("%s at %s", s.Source, s.ClientAddr(s.Addr == ""))
}

// Find returns the only running server. Otherwise its error lists what it has found.
// Outside tests, etc is /etc and program is the path of the executable.
// It ignores the running servers for which wanted returns false.
func Find(etc, program string, wanted func(*Server) bool) (*Server, error) {
	var running []*Server
	var candidates, stopped []string
	for _, s := range installations(etc, program) {
		err := s.load()
		sameData := func(other *Server) bool { return config.SameFile(s.DataDir, other.DataDir) }
		switch {
		case errors.Is(err, fs.ErrPermission): // it may be running
			candidates = append(candidates,
				fmt.Sprintf("%s: %v; run the command as root or the server's user", s.Source, err))
		case err != nil:
			stopped = append(stopped, fmt.Sprintf("%s: %v", s.Source, err))
		case wanted(s) && !slices.ContainsFunc(running, sameData):
			running = append(running, s)
			candidates = append(candidates, s.String())
		}
	}
	switch {
	case len(candidates) > 1 && len(running) > 0:
		return nil, fmt.Errorf("%w:\n  %s", ErrSeveral, strings.Join(candidates, "\n  "))
	case len(running) == 1:
		return running[0], nil
	}
	return nil, &NotFoundError{Details: slices.Concat(candidates, stopped), Denied: len(candidates) > 0}
}

// OtherSources returns the zoo.cfg of each installation, running or not, that has data in another directory than dir.
// A data directory that the caller may not read counts too. etc and program are as for Find.
func OtherSources(etc, program, dir string) (sources []string) {
	isSnapshot := func(f fs.DirEntry) bool { return strings.HasPrefix(f.Name(), datadir.SnapshotPrefix+".") }
	for _, s := range installations(etc, program) {
		other, err := s.dataDir()
		if err != nil || config.SameFile(other, dir) {
			continue
		}
		files, err := os.ReadDir(datadir.Files(other))
		if errors.Is(err, fs.ErrPermission) || slices.ContainsFunc(files, isSnapshot) {
			sources = append(sources, s.Source)
		}
	}
	return sources
}

// installations returns a Server with a Source for each configuration file that exists, and for the default data directory.
func installations(etc, program string) (all []*Server) {
	add := func(s Server) {
		if !filepath.IsAbs(s.Source) { // on Windows, that includes /etc and /conf, which any user may create
			return
		}
		_, err := os.Stat(s.Source)
		hidden := errors.Is(err, fs.ErrPermission) && s.DataDir == ""
		same := func(other *Server) bool { return s.Source == other.Source || config.SameFile(s.Source, other.Source) }
		if (err == nil || hidden) && !slices.ContainsFunc(all, same) {
			all = append(all, &s)
		}
	}
	if setup, err := image.Read(os.Environ()); err == nil { // otherwise the container has not started either
		add(Server{Source: image.ConfigFile(setup.Get), JAASFile: setup.ClientJAASFile()})
	}

	defaults, _ := config.ReadKeys(etc + "/default/paddock") // it is optional
	add(Server{
		Source:      cmp.Or(strings.Trim(defaults["PADDOCK_CONFIG"], `"' `), etc+"/zookeeper/zoo.cfg"),
		optionFiles: []string{etc + "/default/zookeeper", etc + "/sysconfig/zookeeper", etc + "/default/paddock"},
	})

	// These are the places of bin/zkEnv.sh.
	name := cmp.Or(os.Getenv("ZOOCFG"), "zoo.cfg")
	if filepath.IsAbs(name) {
		add(Server{Source: name})
	}
	dirs := []string{os.Getenv("ZOOCFGDIR"), etc + "/zookeeper", etc + "/zookeeper/conf"}
	if bin := filepath.Dir(program); filepath.Base(bin) == "bin" {
		dirs = append(dirs, bin+"/../conf", bin+"/../etc/zookeeper")
	}
	for _, dir := range dirs {
		if dir != "" && !filepath.IsAbs(name) {
			add(Server{Source: filepath.Join(dir, name)})
		}
	}

	dir := config.DefaultDataDir(os.Getenv)
	add(Server{Source: dir, ServerNote: datadir.ServerNote{DataDir: dir}})
	return all
}

// load completes s, and fails unless its server is running. A server locks the note in its data directory
// while it runs, so the note ties the addresses to the files.
func (s *Server) load() error {
	dir, err := s.dataDir()
	if err != nil {
		return err
	}
	if _, err := os.ReadFile(datadir.ServerNotePath(dir)); errors.Is(err, fs.ErrPermission) {
		return err
	}
	s.ServerNote, _ = datadir.ReadServerNote(dir)
	if s.Addr+s.SecureAddr == "" {
		return fmt.Errorf("no paddock server is running in %s", dir)
	}
	if files, err := past.Locate(s.Source); err == nil && s.hasPortOf(files.Config) {
		s.Config = files.Config
	} else {
		s.Source = s.DataDir + "," + s.LogDir
	}
	return nil
}

// dataDir returns the data directory of an installation, which need not be running.
func (s *Server) dataDir() (string, error) {
	dir := s.DataDir
	if dir == "" {
		text, err := os.ReadFile(s.Source)
		if err != nil {
			return "", err
		}
		dir = strings.TrimSpace(config.ParseKeys(string(text))["dataDir"])
	}
	if !filepath.IsAbs(dir) {
		return "", errors.New("it has no absolute dataDir")
	}
	return dir, nil
}

// hasPortOf reports whether s listens on the client port of cfg, which may be nil. A flag may have overridden it.
func (s *Server) hasPortOf(cfg *config.Config) bool {
	if cfg == nil {
		return true
	}
	_, configured, _ := net.SplitHostPort(cfg.ClientAddr)
	_, actual, _ := net.SplitHostPort(s.Addr)
	return configured == actual
}
