// SPDX-License-Identifier: Apache-2.0

package zktest

import (
	"context"
	"time"

	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/zk"
)

// Server is a single server, or a member of a [Cluster]. On a member, the methods Expire,
// Drop, Freeze and Advance apply to the whole ensemble.
type Server struct {
	*group
	inner *servertest.Server
	disk  *disk

	mu      servertest.Mutex // held while the server starts or stops
	unwatch func()           // ends the goroutine of watch
}

func newServer(g *group, inner *servertest.Server) *Server {
	s := &Server{group: g, inner: inner, disk: newDisk(g.opt.TempDir), mu: servertest.NewMutex(), unwatch: func() {}}
	inner.Hooks.FS = s.disk
	g.t.Cleanup(func() { // before inner shows its log and ends
		s.disk.setDelayed(false)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.unwatch()
	})
	return s
}

// Addr returns the address for clients, as "host:port". A restart does not change it.
func (s *Server) Addr() string { return s.inner.Addr() }

// Connect returns a client that uses only this server. It ends with the test.
func (s *Server) Connect(opts ...zk.Option) *zk.Client {
	s.t.Helper()
	return s.connect(s.Addr(), opts)
}

// ID returns the server's id in its ensemble, or 0 for a single server.
func (s *Server) ID() int { return s.inner.ID }

// Mode returns "standalone", "leader", "follower" or "observer". It returns "" if the server
// is down or has no leader.
func (s *Server) Mode() string { return s.inner.Mode() }

// Log returns the messages of all the server's runs.
func (s *Server) Log() string { return s.inner.Log.String() }

// DataDir returns the directory of [WithTempDir], or "" if the data is in memory.
func (s *Server) DataDir() string {
	if !s.opt.TempDir {
		return ""
	}
	return s.inner.DataDir
}

// Kill ends the server as kill -9 does: its connections end without another byte. The data
// stays. The port refuses connections, and the system does not assign it to another program.
//
// Kill gives the clients up to a second to close their ends, so that a test's next request
// does not go to the old connection.
func (s *Server) Kill() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unwatch()
	s.kill()
}

func (s *Server) kill() {
	clients := s.net.Clients(s.ID())
	s.inner.Unplug() // first, because a write that waits for a slow disk must stay unanswered
	s.disk.setDelayed(false)
	s.inner.Kill()
	deadline := time.Now().Add(time.Second)
	for _, c := range clients {
		c.AwaitPeer(deadline)
	}
}

// Stop ends the server as SIGTERM does: it answers the requests in flight, and a leader
// hands over first.
func (s *Server) Stop() {
	s.t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unwatch()
	s.disk.setDelayed(false)
	if err := s.inner.Stop(); !vfs.NoRoom(err) { // FillDisk is not a failure of the test
		s.must(err)
	}
}

// Restart kills the server if it runs, and starts it on its data. A single server serves
// when Restart returns. For a member, [Cluster.Leader] waits until it has joined.
func (s *Server) Restart() {
	s.t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unwatch()
	s.kill()
	s.must(s.inner.Start())
	s.disk.setDelayed(true)
	s.unwatch = s.watch()
}

// Wipe kills the server and deletes its data, as the loss of its disk does. [Server.Restart]
// starts it again. A single server is then empty, and a member copies the data of its leader.
func (s *Server) Wipe() {
	s.t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unwatch()
	s.kill()
	s.must(s.disk.wipe(s.inner.DataDir))
}

// watch kills the server after a fatal error, since its process would exit.
func (s *Server) watch() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	fatal, done := s.inner.Local().Fatal(), make(chan struct{})
	go func() {
		defer close(done)
		select {
		case <-fatal:
			s.kill()
		case <-ctx.Done():
		}
	}()
	return func() {
		cancel()
		<-done
	}
}

// FillDisk leaves no room on the server's disk until free is called. A server that cannot
// log a write does not acknowledge it and stops. It then needs [Server.Restart].
func (s *Server) FillDisk() (free func()) {
	s.disk.SetRoom(0)
	return func() { s.disk.SetRoom(-1) }
}

// SlowDisk makes each flush of the server's log take d, including one that has begun.
// SlowDisk(0) ends the delay. Kill, Stop and Restart do not wait for it.
func (s *Server) SlowDisk(d time.Duration) { s.disk.setDelay(d) }
