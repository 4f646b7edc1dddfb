// SPDX-License-Identifier: Apache-2.0

package zktest

import (
	"context"
	"time"

	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/zk"
)

// A Server is a standalone server or a member of a [Cluster]. On a member, the methods
// Expire, Drop, Freeze and Advance apply to the whole ensemble.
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

// Connect returns a connected client that uses only this server. The client is stopped
// automatically when the test ends.
func (s *Server) Connect(opts ...zk.Option) *zk.Client {
	s.t.Helper()
	return s.connect(s.Addr(), opts)
}

// ID returns the server's id in its ensemble, or 0 for a standalone server.
func (s *Server) ID() int { return s.inner.ID }

// Mode returns "standalone", "leader", "follower" or "observer". It returns "" if the server
// is down or has no leader.
func (s *Server) Mode() string { return s.inner.Mode() }

// Log returns the server's log output so far, including output from before any restart.
func (s *Server) Log() string { return s.inner.Log.String() }

// DataDir returns the server's data directory if it was started with [WithTempDir], or ""
// if its data is in memory.
func (s *Server) DataDir() string {
	if !s.opt.TempDir {
		return ""
	}
	return s.inner.DataDir
}

// Kill stops the server abruptly, like kill -9: its connections close with nothing more
// sent. Its data is kept for [Server.Restart]. Its port refuses connections but stays
// reserved, so the system does not assign it to another program.
//
// Kill waits up to a second for clients to close their side, so that the test's next
// request is not sent on a dead connection.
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

// Stop shuts the server down gracefully, like SIGTERM, and blocks until it has stopped.
// The server responds to the requests in flight, and a leader first transfers leadership.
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

// Restart kills the server if it is running, and starts it again with its existing data.
// A standalone server is ready for clients when Restart returns. For an ensemble member,
// call [Cluster.Leader] to wait for it to rejoin.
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

// Wipe kills the server and deletes its data, simulating the loss of its disk. Call
// [Server.Restart] to start it again: a standalone server starts empty, and an ensemble
// member resyncs from the leader.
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

// FillDisk simulates a full disk until free is called. If the server cannot log a write,
// it stops without acknowledging it. To recover, call free and then [Server.Restart].
func (s *Server) FillDisk() (free func()) {
	s.disk.SetRoom(0)
	return func() { s.disk.SetRoom(-1) }
}

// SlowDisk makes each flush of the server's transaction log take d, including a flush
// already in progress. SlowDisk(0) removes the delay. Kill, Stop and Restart are not
// delayed.
func (s *Server) SlowDisk(d time.Duration) { s.disk.setDelay(d) }
