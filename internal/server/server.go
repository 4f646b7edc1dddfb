// SPDX-License-Identifier: Apache-2.0

// Package server builds a running paddock server from a Config. New starts the parts, and
// Shutdown stops them in reverse order.
package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"paddock/internal/config"
	"paddock/internal/config/credentials"
	"paddock/internal/data/datadir"
	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/observe/audit"
	"paddock/internal/observe/meter"
	"paddock/internal/request/pipeline"
	"paddock/internal/server/admin"
	"paddock/internal/server/ensemble"
	"paddock/internal/server/replica"
	"paddock/internal/sys/buildinfo"
	"paddock/internal/sys/duration"
	"paddock/internal/sys/hostnames"
	"paddock/internal/sys/memlimit"
	"paddock/internal/sys/vfs"
)

// Options holds the settings that are not part of a Config.
type Options struct {
	Logger *slog.Logger // nil: silent
	Audit  *audit.Log   // nil: none; the caller records the start and the stop
	FS     vfs.FS       // nil: the operating system's

	ClientLog *audit.ClientLog // nil: none

	// DirGuard is shared with a caller that also writes to the data directory. The server pins and closes it. It may be nil.
	DirGuard *vfs.DirGuard

	// Security is security.Libraries. If it is nil, New refuses the settings that need it.
	Security credentials.Security

	// Memory returns the bytes that the process may use, or 0 if they are unknown. nil: the machine's memory.
	Memory func() int64

	// MemoryHigh returns the bytes above which the kernel slows the process, or 0. nil is 0.
	MemoryHigh func() int64

	// ContainerConfig is the path of a container's zoo.cfg, quoted for a shell, or "" outside a container.
	// If it is set, remedies name "paddock container recover".
	ContainerConfig string

	// ForceNewEnsemble lets the managed members that have lost their data vote for those that have some.
	ForceNewEnsemble bool

	// DataIsTemporary says that the data ends with the container. It acts as a lasting ForceNewEnsemble.
	DataIsTemporary bool

	// BeginsWithBackup keeps managed members from beginning with an empty tree. Health tells when to restore the backup.
	BeginsWithBackup bool

	// BesideFiles is the reason and the remedy of a member that waits in the case datadir.AwaitsBesideFiles.
	BesideFiles string

	// CounterMax is the largest zxid counter in an epoch. Tests lower it; 0 means the protocol's
	// limit.
	CounterMax uint32

	// These are for a server inside a test.
	Net          Network              // nil: the operating system's
	Resolver     hostnames.Resolver   // of the members' names; nil: the system's, or Net gets the names
	ConfigFS     vfs.FS               // where a reconfig rewrites zoo.cfg; nil: FS
	ClockOffset  func() time.Duration // added to the time of transactions; may be nil
	TreeOnHeap   bool                 // see tree.NewOnHeap
	OutLimit     int                  // bytes that may wait for one client; 0: see outLimit
	CloseTimeout time.Duration        // see conn.Options
	FileCheck    time.Duration        // see replica.SnapshotterOptions.CheckInterval
}

// Network replaces the sockets of a server. Listen and Dial connect the members of an ensemble.
type Network interface {
	ListenForClients(addr string) (net.Listener, error)
	Listen(addr string) (net.Listener, error)
	Dial(ctx context.Context, addr string) (net.Conn, error)
}

// Server is a running server. Use New.
type Server struct {
	Recovered storage.Recovered // what was found in the data directory

	credentials *credentials.Set

	cfg         *config.Config
	log         *slog.Logger
	net         Network // may be nil
	store       *storage.Store
	tree        *tree.Tree
	pipe        *pipeline.Pipeline
	snapshotter *replica.Snapshotter
	single      *replica.Single     // nil in an ensemble
	driver      *ensemble.Driver    // nil on a single server
	members     *config.MembersFile // nil without members.managed
	ports       clientPorts
	wired       chan struct{} // closed when all of the above are set
	fatal       chan error
	failed      atomic.Pointer[error] // the first error sent to fatal
	admin       *admin.Admin
	memory      *memoryMonitor
	meters      meter.Set
	dirGuard    *vfs.DirGuard
	onRealDisk  bool // a test's file system needs no lock
	unlock      func()
	closed      sync.Once
	err         error

	inForce  inForce
	stopping atomic.Bool // Shutdown has begun

	noteMu       sync.Mutex // a repair and a reconfig both call postNote
	withdrawNote func()
}

// New starts a server. A single server is serving clients when New returns. A member of an
// ensemble serves them once there is a leader.
func New(cfg *config.Config, opt Options) (*Server, error) {
	log := cmp.Or(opt.Logger, slog.New(slog.DiscardHandler))
	if opt.Security == nil {
		opt.Security = credentials.NoSecurity{}
	}
	if opt.Memory == nil {
		opt.Memory = memlimit.Machine
	}
	if opt.MemoryHigh == nil {
		opt.MemoryHigh = func() int64 { return 0 }
	}
	loaded, refusals := credentials.Load(cfg, opt.Security, log)
	if len(refusals) > 0 {
		loaded.Close()
		return nil, refusals[0]
	}
	s := &Server{credentials: loaded, cfg: cfg, log: log, net: opt.Net, fatal: make(chan error, 1), wired: make(chan struct{})}
	s.inForce.current.Store(cfg)
	s.memory = newMemoryMonitor(opt.Memory, opt.MemoryHigh)
	err := s.listen()
	if err == nil {
		err = s.start(opt)
	}
	if err != nil {
		s.ports.release()
		loaded.Close()
		return nil, err
	}
	return s, nil
}

func (s *Server) start(opt Options) (err error) {
	cfg, log := s.cfg, s.log
	defer close(s.wired)
	if login := s.credentials.Members.Login; login != nil {
		login.Start()
	}
	pipeOptions := pipelineOptions(cfg, log, s.Authority())
	pipeOptions.Audit, pipeOptions.ClockOffset = opt.Audit, opt.ClockOffset
	pipeOptions.ClientLog = opt.ClientLog
	if opt.OutLimit > 0 {
		pipeOptions.OutLimit, pipeOptions.OutSum = opt.OutLimit, outShares*opt.OutLimit
	}
	pipeOptions.MemoryShort = s.memory.alarm
	pipeOptions.SASL = s.credentials.SASL
	s.dirGuard = cmp.Or(opt.DirGuard, new(vfs.DirGuard))
	s.onRealDisk = opt.FS == nil
	if s.onRealDisk {
		opt.FS = s.dirGuard.FS()
	}
	opt.FS = vfs.WithoutDirSync(opt.FS, func(dir string, err error) {
		log.Warn("the file system cannot sync a directory: if the power fails, a file that was created just before may be missing, with the writes in it", "dir", dir, "err", err)
	})
	storeOptions := storageOptions(cfg, log, opt.FS)
	storeOptions.KeepTailBytes = s.memory.buffer()
	storeOptions.Meters, pipeOptions.Meters = &s.meters, &s.meters
	if s.store, err = storage.Open(storeOptions); err != nil {
		return err
	}
	s.unlock, s.withdrawNote = func() {}, func() {}
	defer func() {
		if err != nil {
			s.unlock()
			s.dirGuard.Close()
		}
	}()
	if s.onRealDisk {
		if err := s.claimDirs(); err != nil {
			return err
		}
	}
	if err := s.store.CacheMarkers(); err != nil {
		return err
	}
	if opt.TreeOnHeap {
		s.tree = tree.NewOnHeap()
	} else {
		s.tree = tree.New()
	}
	s.tree.OnQuota(quotaLog(log))
	start, err := s.load(opt.FS)
	if err != nil {
		s.tree.Close()
		return err
	}
	s.recordSubtrees(nil)
	s.pipe = pipeline.New(s.tree, pipeOptions)
	s.memory.start(s)
	s.snapshotter = replica.NewSnapshotter(s.store, s.tree, snapshotterOptions(cfg, log, opt.FileCheck))
	if cfg.Distributed() {
		err = s.startEnsemble(log, opt, start)
	} else {
		err = s.startSingle(opt)
	}
	if err != nil {
		s.memory.close()
		s.snapshotter.Close()
		s.tree.Close()
		return err
	}
	s.serveClients(opt.CloseTimeout)
	s.postNote()
	s.snapshotter.EnableRepair(replica.RepairOptions{
		Guard: s.dirGuard, WarnOnly: !cfg.RepairEnabled, InDoubt: s.treeInDoubt, Reclaim: s.reclaimDirs,
	})
	return nil
}

// treeInDoubt reports whether a repair might save the wrong data. That includes a member that refuses to
// join, since the usual fix for that is to wipe it.
func (s *Server) treeInDoubt() bool {
	if s.failure() != nil {
		return true
	}
	return s.driver != nil && (s.driver.InDoubt() || s.driver.LineageStatus().Outside != "")
}

// startSingle begins to serve without an ensemble.
func (s *Server) startSingle(opt Options) error {
	if err := s.checkShrunkList(opt.Security); err != nil {
		return err
	}
	if err := s.noteFormerMember(); err != nil {
		return err
	}
	s.single = replica.NewSingle(s.store, s.pipe, replica.Options{Flush: flushOptions(s.cfg), Snapshotter: s.snapshotter, OnFatal: s.fail})
	s.snapshotter.Serving(func() bool { return s.Recovered.FirstMismatch != 0 })
	s.pipe.Start(s.single)
	return nil
}

// noteFormerMember warns if a single server runs on the directory of an ensemble's member. It
// will use zxids that the other members give to different transactions.
func (s *Server) noteFormerMember() error {
	if s.cfg.Ensemble.DesiredMembers != nil { // members that are still on the volume are stale
		if err := datadir.ForgetMembers(s.dirGuard.FS(), s.cfg.DataDir); err != nil {
			return err
		}
	}
	dir, err := s.readLineage()
	if err != nil {
		return err
	}
	was, err := s.store.StartAlone(dir)
	if was && err == nil {
		s.log.Warn("this server was a member of an ensemble and is now running standalone, "+
			"so it no longer receives the ensemble's writes. If it accepts writes while the ensemble continues, "+
			"it will refuse to rejoin until one side is wiped. To stay standalone, remove its epoch files",
			"dir", datadir.Files(s.cfg.DataDir), "files", storage.CurrentEpoch+" "+storage.AcceptedEpoch)
	}
	return err
}

func (s *Server) words() *admin.Admin {
	src := admin.Source{
		Pipeline: s.pipe, Config: s.cfg, InForce: s.InForce, Started: time.Now(), Version: buildinfo.Version,
		OpenConnections: s.ports.open, Rejected: s.ports.rejected, Connections: s.ports.each,
		ClientAddr: s.ClientAddr, SecureAddr: s.SecureClientAddr, TLS: s.tlsStatus, Failure: s.failure,
		Stopping: s.stopping.Load, LogBlocked: s.store.Log().Blocked, LastSnapshot: s.store.LastSnapshot,
		SecureConnections: s.ports.secure.each, SlowFsyncs: s.store.Log().Stats().Slow.Load,
		Replaced:  s.store.Kept,
		Repairs:   s.Repairs,
		Reach:     s.store.Reach,
		Memory:    s.memory.bytes.Load,
		FreeBytes: s.store.Free, AcceptedEpoch: func() (int64, error) { return s.store.ReadEpoch(storage.AcceptedEpoch) },
	}
	if s.driver != nil {
		src.Ensemble = s.driver.Health
		src.Peer = s.driver
	}
	return admin.New(src)
}

// fail stops serving at once: a write that cannot be logged must not be acknowledged.
func (s *Server) fail(err error) {
	s.log.Error("this server cannot go on: nothing more is acknowledged", "err", err)
	s.failed.CompareAndSwap(nil, &err)
	s.pipe.Abandon()
	select {
	case s.fatal <- err:
	default:
	}
}

func (s *Server) failure() error {
	if err := s.failed.Load(); err != nil {
		return *err
	}
	return nil
}

// Admin returns what answers the four-letter words and the admin server's commands.
func (s *Server) Admin() *admin.Admin { return s.admin }

// Fatal receives the error that has stopped the server. The owner must then call Close.
func (s *Server) Fatal() <-chan error { return s.fatal }

// Health returns the server's state in its ensemble. A single server has only a mode.
func (s *Server) Health() ensemble.Health {
	if s.driver == nil {
		return ensemble.Health{Serving: true, Mode: "standalone"}
	}
	return s.driver.Health()
}

// AwaitStartSnapshot waits until a standalone server has written the files of its start. A test that copies or lists
// its directories would otherwise race with that.
func (s *Server) AwaitStartSnapshot() { s.snapshotter.AwaitStart() }

// Repairs describes the server's repairs of its data files.
func (s *Server) Repairs() storage.RepairStatus { return s.snapshotter.RepairStatus() }

// Meters returns the server's instruments.
func (s *Server) Meters() *meter.Set { return &s.meters }

// Config returns the configuration that the server started with.
func (s *Server) Config() *config.Config { return s.cfg }

// Credentials returns what the server has loaded from its files of security. The server closes them.
func (s *Server) Credentials() *credentials.Set { return s.credentials }

// Pipe returns the server's pipeline.
func (s *Server) Pipe() *pipeline.Pipeline { return s.pipe }

// EachClient calls visit for the connections of all client ports.
func (s *Server) EachClient(visit func(*pipeline.Client)) { s.ports.each(visit) }

// Tree returns the server's tree.
func (s *Server) Tree() *tree.Tree { return s.tree }

// Shutdown stops accepting connections, answers the requests in flight and closes the log.
// Sessions survive in the data directory. If ctx ends first, Shutdown closes the
// connections at once.
func (s *Server) Shutdown(ctx context.Context) error {
	s.closed.Do(func() {
		s.stopping.Store(true)
		for _, p := range s.ports.all() {
			p.StopAccepting()
		}
		s.handOver(ctx)
		s.pipe.Stop()
		s.drain(ctx)
		s.err = s.endReplication()
		s.credentials.Close()
		s.snapshotter.Close()
		for _, p := range s.ports.all() {
			p.Close(ctx)
		}
		s.ports.release()
		s.memory.close()
		s.tree.Close()
		s.withdrawNote()
		s.unlock()
		s.dirGuard.Close()
	})
	return s.err
}

// drain waits for the requests in flight, unless there is no leader to answer them.
func (s *Server) drain(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if s.driver != nil && !s.driver.Health().Serving {
		cancel()
	} else if s.driver != nil {
		go s.cancelIfPartitioned(ctx, cancel)
	}
	s.pipe.Drain(ctx)
}

// cancelIfPartitioned cancels ctx once this server has lost contact with its ensemble. A partitioned server keeps
// its role for syncLimit, but cannot complete its clients' writes.
func (s *Server) cancelIfPartitioned(ctx context.Context, cancel context.CancelFunc) {
	const silence = time.Second
	for duration.Sleep(ctx, silence) {
		if s.driver.Behind(silence) != nil {
			cancel()
		}
	}
}

// handOver transfers leadership, if this server leads, while it can still answer its clients.
func (s *Server) handOver(ctx context.Context) {
	if s.driver == nil {
		return
	}
	const timeout = 3 * time.Second // an election takes a tenth of it
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	switch h, err := s.driver.Retire(ctx); {
	case err == nil:
		s.log.Info("transferred leadership", "leader", h.Leader, "epoch", h.Epoch,
			"took", h.Took.Round(100*time.Microsecond))
	case errors.Is(err, ensemble.ErrNotLeader) || errors.Is(err, ensemble.ErrNoLeader):
	case len(s.driver.Health().Membership.Voters()) == 1: // nobody could take it
	default:
		s.log.Warn("leadership transfer failed: the other servers must detect that the leader is gone", "err", err)
	}
}

// endReplication writes what was proposed and closes the log.
func (s *Server) endReplication() error {
	if s.driver == nil {
		return s.single.Close()
	}
	err := s.driver.Close()
	if e := s.store.Log().Close(); e != nil && err == nil {
		err = fmt.Errorf("closing the log: %w", e)
	}
	return err
}

// Close is Shutdown with a timeout of 100 ms.
func (s *Server) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
	defer cancel()
	return s.Shutdown(ctx)
}

// Abort is Close without a hand-over: the other servers see only that the connections
// end, as after a crash.
func (s *Server) Abort() error {
	if s.driver != nil {
		s.driver.Close()
	}
	return s.Close()
}
