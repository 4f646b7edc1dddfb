// SPDX-License-Identifier: Apache-2.0

package servertest

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// Ensemble is a set of servers with the ids 1, 2, and so on. Its methods end the test
// on an error, so only the test's goroutine may call them.
type Ensemble struct {
	Dir     string    // holds zoo1.cfg, zoo2.cfg, and the data directories 1, 2
	Servers []*Server // by id - 1

	// These lines go into a server's zoo.cfg at its first start.
	Members []string // server.N=...
	Extra   string   // further lines, which override Settings

	t   testing.TB
	opt Options
}

// NewEnsemble returns an ensemble that is not running yet. roles has a letter for each
// server: p for a participant, o for an observer. opt.DataDir must be empty.
func NewEnsemble(t testing.TB, roles string, opt Options) *Ensemble {
	t.Helper()
	if opt.DataDir != "" {
		t.Fatal("servertest: the members of an ensemble cannot share a DataDir")
	}
	e := &Ensemble{Dir: t.TempDir(), t: t, opt: opt.forTest(t)}
	for _, role := range roles {
		e.Members = append(e.Members, e.Add(role))
	}
	t.Cleanup(func() {
		var wg sync.WaitGroup
		for _, s := range e.Servers {
			wg.Go(s.cleanUp)
		}
		wg.Wait()
	})
	return e
}

// Add appends a server to Servers and returns its line, for Members or a reconfig.
func (e *Ensemble) Add(role rune) string {
	e.t.Helper()
	suffix, ok := map[rune]string{'p': "", 'o': ":observer"}[role]
	if !ok {
		e.t.Fatalf("servertest: unknown role %q", role)
	}
	id := len(e.Servers) + 1
	s := newServer(e.t, e.opt, filepath.Join(e.Dir, fmt.Sprintf("zoo%d.cfg", id)))
	s.ID, s.ensemble = id, e
	s.DataDir = filepath.Join(e.Dir, fmt.Sprint(id))
	s.Settings = map[string]string{"initLimit": "10", "syncLimit": "5"}
	maps.Copy(s.Settings, e.opt.Settings)
	must(e.t, os.Mkdir(s.DataDir, 0o755))
	must(e.t, os.WriteFile(filepath.Join(s.DataDir, "myid"), fmt.Append(nil, id), 0o644))
	e.Servers = append(e.Servers, s)
	return fmt.Sprintf("server.%d=127.0.0.1:%d:%d%s", id, e.opt.peerPort(e.t), e.opt.peerPort(e.t), suffix)
}

// Server returns the server with the given id.
func (e *Ensemble) Server(id int) *Server { return e.Servers[id-1] }

func (e *Ensemble) pick(ids []int) (servers []*Server) {
	if len(ids) == 0 {
		return e.Servers
	}
	for _, id := range ids {
		servers = append(servers, e.Server(id))
	}
	return servers
}

// Start starts the given servers, or all if none is given.
func (e *Ensemble) Start(ids ...int) {
	e.t.Helper()
	for _, s := range e.pick(ids) {
		must(e.t, s.Start())
	}
}

// Stop shuts a server down.
func (e *Ensemble) Stop(id int) {
	e.t.Helper()
	must(e.t, e.Server(id).Stop())
}

// Kill ends a server abruptly.
func (e *Ensemble) Kill(id int) { e.Server(id).Kill() }

// Addr returns the connect string of the given servers, or of all if none is given.
func (e *Ensemble) Addr(ids ...int) string {
	var addrs []string
	for _, s := range e.pick(ids) {
		addrs = append(addrs, s.Addr())
	}
	return strings.Join(addrs, ",")
}

// Leader waits until all running servers serve and one of them leads, and returns its id.
func (e *Ensemble) Leader() (id int) {
	e.t.Helper()
	Await(e.t, "a leader, and every running server serving", func() bool {
		id = 0
		for _, s := range e.Servers {
			if !s.Running() {
				continue
			}
			switch s.Mode() {
			case "", "read-only":
				return false
			case "leader":
				id = s.ID
			}
		}
		return id != 0
	})
	return id
}
