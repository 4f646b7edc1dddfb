// SPDX-License-Identifier: Apache-2.0

package server

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math/rand"
	"path/filepath"
	"strings"
	"time"

	"paddock/internal/config"
	"paddock/internal/config/credentials"
	"paddock/internal/consensus/peernet"
	"paddock/internal/consensus/quorum"
	"paddock/internal/consensus/zab"
	"paddock/internal/data/datadir"
	"paddock/internal/data/lineage"
	"paddock/internal/data/treefile"
	"paddock/internal/server/ensemble"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// The timing of docs/internals/consensus.md#failure-detection. It does not grow with tickTime, which people
// raise for the sake of long sessions.
const (
	heartbeat    = 100 * time.Millisecond
	suspectAfter = 700 * time.Millisecond // longer than two retransmissions of TCP
	stallAfter   = 3 * time.Second        // a flush of 2 s is slow, but it ends
)

// startEnsemble joins the ensemble. The server serves clients once there is a leader.
func (s *Server) startEnsemble(log *slog.Logger, opts Options, start datadir.Decision) error {
	cfg := s.cfg
	if err := s.undoVisit(); err != nil {
		return err
	}
	st, err := s.peerState()
	if err != nil {
		return err
	}
	e := &cfg.Ensemble
	opt := ensemble.Options{
		Logger: log, Sid: e.ServerID, State: st,
		Store: s.store, Tree: s.tree, Pipeline: s.pipe, Snapshotter: s.snapshotter, Flush: flushOptions(cfg),
		Zab: zab.Options{
			Tick: cfg.TickTime, InitLimit: e.InitLimit, SyncLimit: e.SyncLimit, ConnectLimit: e.ConnectToLearnerMasterLimit,
			MinNotify: e.MinNotify, MaxNotify: e.MaxNotify,
			Heartbeat: min(heartbeat, cfg.TickTime/4), Suspect: suspectAfter,
			Quick: e.QuickFailover && e.OraclePath == "", HasOracle: e.OraclePath != "", Keeper: cfg.KeeperFeatures,
			Window: cfg.CommitLogCount, ForceSnap: e.ForceSnapshotSync, DiskSync: sizeFactor(cfg) >= 0,
			WindowBytes: s.memory.buffer(),
			Reconfig:    e.ReconfigEnabled, Rand: rand.New(rand.NewSource(rand.Int63())),
			MasterPort: e.ObserverMasterPort, NoLog: !e.SyncEnabled, CounterMax: opts.CounterMax,
			SnapSyncs: e.MaxSnapSyncs, DiffSyncs: e.MaxDiffSyncs,
			EpochWait: epochWait(cfg), Guard: cfg.DigestEnabled && cfg.DigestEnforced,
			LookDelay: e.ObserverElectionDelay, DialDelay: e.ObserverReconnectDelay,
			ContainerConfig: opts.ContainerConfig,
			MeantToObserve:  e.MeantToObserve,
		},
		Ballots: peernet.BallotOptions{
			BindRetry:      e.BindRetry,
			ConnectTimeout: e.ConnectTimeout, HandshakeTimeout: handshakeTimeout(cfg),
			MultiAddress: e.MultiAddress,
		},
		Links: peernet.LinkOptions{
			MaxBuffer:   int(cfg.JuteMaxBuffer + cfg.JuteMaxBufferExtra),
			FirstPacket: cfg.InitLimit(), ReadTimeout: cfg.InitLimit(),
			RetryDelay:       max(time.Nanosecond, e.LeaderRetryDelay),
			QueueBytes:       queueBytes(cfg, s.memory.buffer()),
			MasterQueueBytes: max(64<<10, e.ObserverQueueBytes),
		},
		BacklogBytes: int(s.memory.buffer()),
		SizeFactor:   sizeFactor(cfg),
		MinLogBytes:  minLogBytes(cfg, s.memory.buffer()),
		StallAfter:   min(stallAfter, cfg.SyncLimit()*3/4),
		OnFatal:      s.fail,
	}
	if err := s.keepMembers(&opt, opts, start); err != nil {
		return err
	}
	s.ports.line, _ = e.Members.Member(e.ServerID)
	opt.ClientPort, opt.Oracle = s.moveClientPorts, e.OraclePath
	opt.MinVoters = 2
	if !e.StandaloneEnabled || e.DesiredMembers != nil {
		opt.MinVoters = 1
	}
	if cfg.ReadOnlyMode {
		opt.ReadOnlyAfter = max(2*time.Second, cfg.TickTime)
	}
	members := &s.credentials.Members
	ports := s.peerPorts(members)
	if s.net == nil || opts.Resolver != nil {
		members.Names.SetSource(opts.Resolver)
		ports.Names = &members.Names
	}
	opt.Links.Options, opt.Ballots.Options = ports, ports
	s.driver, err = ensemble.Start(context.Background(), opt)
	return err
}

// peerPorts returns the settings of the election and quorum ports.
func (s *Server) peerPorts(security *credentials.Members) peernet.Options {
	ports := peernet.Options{
		ListenOnAllIPs: s.cfg.Ensemble.ListenOnAllIPs,
		IPv4Only:       s.cfg.IPv4Only,
		KeepAlive:      s.cfg.Ensemble.TCPKeepAlive,
	}
	if s.net != nil {
		ports.Listen, ports.Dial = s.net.Listen, s.net.Dial
	}
	ports.TLS, ports.SASL = security.TLS, security.SASL
	ports.AuthFailed = func() { s.pipe.Counts().AuthFailed.Add(1) }
	return ports
}

// keepMembers says where the driver saves the membership: with the data, or beside zoo.cfg.
func (s *Server) keepMembers(opt *ensemble.Options, opts Options, start datadir.Decision) error {
	cfg, e := s.cfg, &s.cfg.Ensemble
	opt.CheckMembers = cfg.CheckMembers
	opt.TLSPort = cfg.Secure.Port
	if e.DesiredMembers != nil {
		file, err := config.NewMembersFile(cfg, s.store.Watcher().Wrap(cmp.Or(opts.FS, vfs.OS)))
		s.members = file
		opt.Membership, opt.Seen = file.Committed, file.Seen
		opt.DesiredMembers = file.SetDesired
		opt.State.Managed = &zab.Managed{
			DesiredMembers: *e.DesiredMembers, MayBootstrap: start.MayBootstrap(), BeginsWithBackup: opts.BeginsWithBackup,
			ForceNewEnsemble: opts.ForceNewEnsemble || opt.State.Lineage.Recovering(), NoDowngradeGuard: e.NoDowngradeGuard,
			DataIsTemporary: opts.DataIsTemporary, BesideFiles: opts.BesideFiles,
		}
		return err
	}
	if start.Action == datadir.Wait && opts.BesideFiles != "" {
		opt.EmptyWait = opts.BesideFiles
	} else if start.Action == datadir.Wait {
		opt.Logger.Warn(start.Problem+". "+start.Remedy, "file", start.File)
		opt.EmptyWait = fmt.Sprintf("%s. %s. The file %s belongs in dataLogDir, or in dataDir if dataLogDir is not set",
			start.Problem, start.Remedy, filepath.Base(start.File))
	}
	dynamic := config.NewDynamic(cfg, s.store.Watcher().Wrap(cmp.Or(opts.ConfigFS, opts.FS, vfs.OS)))
	if err := dynamic.Begin(); err != nil {
		opt.Logger.Warn("the members of the ensemble cannot change while nothing can be written beside the configuration file", "file", cfg.ConfigFile, "err", err)
		opt.Fixed = true
	}
	opt.Membership, opt.Seen = dynamic.Committed, dynamic.Seen
	return datadir.ForgetMembers(cmp.Or(opts.FS, vfs.OS), cfg.DataDir)
}

// peerState returns the peer's initial state.
func (s *Server) peerState() (zab.State, error) {
	e := &s.cfg.Ensemble
	st := zab.State{Sid: e.ServerID, LastZxid: s.Recovered.LastZxid, Shows: s.tree.Shows(), Committed: e.Members, Seen: e.Seen}
	dir, err := s.readLineage()
	if err != nil {
		return st, err
	}
	if err := s.checkSupersededList(dir); err != nil {
		return st, err
	}
	dir.Server = &e.ServerID
	st.Eldest = dir.Eldest
	st.Doubted = dir.Doubted()
	note, err := s.store.StartMember(dir)
	if err != nil {
		return st, err
	}
	st.Lineage = &note
	if st.AcceptedEpoch, st.CurrentEpoch, err = s.store.LoadEpochs(max(st.LastZxid, 0)); err != nil {
		return st, err
	}
	if err := s.store.DropStaleDigestNote(st.LastZxid, st.CurrentEpoch); err != nil {
		return st, err
	}
	if st.DigestStatus, err = zab.ParseDigestStatus(s.store.ReadDigestNote()); err != nil {
		return st, err
	}
	// An unsettled lineage means that Apache ZooKeeper, whose digests can be wrong, may have written the logs.
	trustsDigests := s.cfg.DigestEnabled && s.cfg.DigestEnforced && note.Settled
	if next, ok := s.Recovered.LogAfterGap(); ok && trustsDigests {
		st.DigestStatus = st.DigestStatus.WithGapBefore(next.Zxid)
	}
	v := s.tree.View(0)
	defer v.Close()
	if c, err := quorum.Parse(string(v.Data(v.Find(proto.ConfigPath)))); err == nil && e.ReconfigEnabled && c.Version > e.Members.Version {
		s.log.Warn("the configuration file names earlier members than the data: "+
			"servers that start with this outdated server list may form a separate ensemble",
			"file", s.cfg.ConfigFile, "members", strings.Join(c.Lines(), " "), "version", fmt.Sprintf("%x", c.Version))
	}
	st.Tail = ensemble.Tail(s.store)
	return st, nil
}

// checkSupersededList refuses a zoo.cfg from before a reconfig. The lineage file has the last members only if
// paddock was the last to serve the data.
func (s *Server) checkSupersededList(dir lineage.Dir) error {
	note := dir.Lineage()
	served, err := quorum.Parse(strings.Join(note.Members, "\n"))
	if err != nil || !dir.Marked || !note.Served {
		return nil
	}
	return s.cfg.CheckSuperseded(served)
}

// readLineage returns what the markers and the loaded tree say about the history of the data.
func (s *Server) readLineage() (lineage.Dir, error) {
	dir, err := s.store.ReadLineage()
	if err != nil {
		return dir, err
	}
	return treefile.WithTree(dir, s.tree, s.Recovered.LastZxid), nil
}

// sizeFactor returns snapshotSizeFactor. Above 1, Apache's server uses its default.
func sizeFactor(cfg *config.Config) float64 {
	const usual = 0.33
	if cfg.Ensemble.SnapshotSizeFactor > 1 {
		return usual
	}
	return cfg.Ensemble.SnapshotSizeFactor
}

// minLogBytes returns how much log a learner gets even if the tree is smaller. A learner that gets the tree
// never logs the transactions that it missed, so a mere restart would leave a gap in the history, streams
// and backups that are read from its files. A snapshotSizeFactor that is set keeps Apache's meaning.
func minLogBytes(cfg *config.Config, buffer int64) int64 {
	if _, given := cfg.Given["snapshotSizeFactor"]; given {
		return 0
	}
	return buffer
}

// handshakeTimeout returns the time limit for the handshake of an election connection.
func handshakeTimeout(cfg *config.Config) time.Duration {
	if cfg.Ensemble.HandshakeTimeout > 0 {
		return cfg.Ensemble.HandshakeTimeout
	}
	return cfg.SyncLimit()
}

// epochWait returns leader.maxTimeToWaitForEpoch, or 0 (off) if that is negative.
func epochWait(cfg *config.Config) time.Duration {
	if cfg.Ensemble.EpochWait < 0 {
		return 0
	}
	return max(time.Nanosecond, cfg.Ensemble.EpochWait)
}
