// SPDX-License-Identifier: Apache-2.0

package server

import (
	"log/slog"
	"math"
	"sync"
	"time"

	"paddock/internal/config"
	"paddock/internal/data/storage"
	"paddock/internal/request/pipeline"
	"paddock/internal/request/query"
	"paddock/internal/security/acl"
	"paddock/internal/server/replica"
	"paddock/internal/sys/memlimit"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// This file derives each part's options from the configuration.

func storageOptions(cfg *config.Config, log *slog.Logger, fs vfs.FS) storage.Options {
	tail := 0
	if cfg.Distributed() {
		tail = cfg.CommitLogCount + 1
	}
	return storage.Options{
		KeepTail: tail,
		DataDir:  cfg.DataDir, LogDir: cfg.DataLogDir, FS: fs, Logger: log,
		PreAlloc: cfg.PreAllocSize, SnapCount: cfg.SnapCount, SnapSizeLimit: cfg.SnapSizeLimit, TxnLogSizeLimit: cfg.TxnLogSizeLimit, SnapRetain: cfg.SnapRetainCount, History: cfg.History,
		ForceSync: cfg.ForceSync, FsyncWarning: cfg.FsyncWarning, Compression: cfg.SnapshotCompression,
		MaxBuffer: int(cfg.JuteMaxBuffer + cfg.JuteMaxBufferExtra), TrustEmpty: cfg.SnapshotTrustEmpty,
		AutocreateDir: cfg.DatadirAutocreate, AutocreateDB: cfg.DBAutocreate, NoRepair: !cfg.RepairEnabled,
		WriteDigest: cfg.DigestEnabled, WriteLastZxid: cfg.SerializeLastZxid,
	}
}

func flushOptions(cfg *config.Config) replica.Flush {
	return replica.Flush{Delay: cfg.FlushDelay, Poll: cfg.MaxWriteQueuePollTime, MaxBatch: cfg.MaxBatchSize}
}

func snapshotterOptions(cfg *config.Config, log *slog.Logger, check time.Duration) replica.SnapshotterOptions {
	return replica.SnapshotterOptions{Logger: log, SnapExact: exactSnapshots(cfg), QuickReplay: quickReplay(cfg), CheckInterval: check,
		PurgeInterval: cfg.PurgeInterval, PurgeAtSnapshots: cfg.History > 0, Proof: storage.Proof{Within: 2*cfg.SyncLimit() + cfg.TickTime, Sessions: !cfg.LocalSessions},
		// A write may wait behind two delays. That is still far below syncLimit and the shortest session timeout.
		MaxLogDelay: cfg.TickTime / 4}
}

// exactSnapshots reports whether the operator has set the distance between snapshots.
func exactSnapshots(cfg *config.Config) bool {
	return cfg.Given["snapCount"].Value != "" || cfg.Given["snapSizeLimitInKb"].Value != ""
}

// quickReplay returns what a start replays in about a third of a second. Keys that are set decide alone.
func quickReplay(cfg *config.Config) storage.Backlog {
	if exactSnapshots(cfg) {
		return storage.Backlog{}
	}
	return storage.Backlog{Steps: 400_000, Bytes: 96 << 20}
}

// outLimit bounds the bytes queued for a client that does not read. It leaves room for the
// replies to one burst of the largest reads.
func outLimit(cfg *config.Config) int {
	multiRead := min(cfg.MultiReadMaxBytes, 1<<30, math.MaxInt/outShares)
	return max(64<<20, 8*int(cfg.JuteMaxBuffer), int(multiRead))
}

// maxBatch bounds the bytes of a multiRead in Keeper's form, in a process that may use so much memory.
// The server holds two such requests at most, each with a table that may be as large.
func maxBatch(cfg *config.Config, memory int64) int {
	return int(min(int64(outLimit(cfg)), memory/16, math.MaxInt32/2))
}

// queueBytes bounds what waits for another member. A paused follower must not fill the leader's memory, and a
// burst of the largest writes must not disconnect a healthy one.
func queueBytes(cfg *config.Config, buffer int64) int {
	return int(min(max(2*buffer, 32*cfg.JuteMaxBuffer), 64<<20))
}

// writingMax bounds the bytes of one client's unanswered writes, because other clients'
// writes wait behind them in the log. A multi of this size may have thousands of operations.
const writingMax = 256 << 10

// outShares bounds the bytes queued for all clients, as a multiple of outLimit.
const outShares = 8

// sessionServer returns the server id to use in session ids. A single server uses 1.
func sessionServer(cfg *config.Config) int64 {
	if cfg.Distributed() {
		return cfg.Ensemble.ServerID
	}
	return 1
}

func pipelineOptions(cfg *config.Config, log *slog.Logger, authority *acl.Authority) pipeline.Options {
	opt := pipeline.Options{
		Logger: log, ACL: authority, Tick: cfg.TickTime, ServerID: sessionServer(cfg),
		MinSessionTimeout: cfg.MinSessionTimeout, MaxSessionTimeout: cfg.MaxSessionTimeout,
		ExtendedTypes: cfg.ExtendedTypes, EnforceQuota: cfg.EnforceQuota, MaxEphemerals: cfg.MaxEphemerals, Digest: cfg.DigestEnabled,
		Reconfig: cfg.Ensemble.ReconfigEnabled, LeaderAlone: cfg.Distributed() && !cfg.LeaderServes, MaxRecord: int(cfg.JuteMaxBuffer + cfg.JuteMaxBufferExtra),
		Keeper: cfg.KeeperFeatures, MaxRequest: int(cfg.JuteMaxBuffer), MaxBatch: maxBatch(cfg, memlimit.Bytes()),
		OutLimit: outLimit(cfg), OutSum: outShares * outLimit(cfg),
		Limits: pipeline.Limits{OutstandingMax: cfg.GlobalOutstandingLimit, WritingMax: writingMax, ThrottleMax: cfg.RequestThrottle.MaxRequests,
			ThrottleStale:   cfg.RequestThrottle.DropStale && cfg.RequestThrottle.StaleConnectionCheck,
			ThrottleLate:    cfg.RequestThrottle.DropStale && cfg.RequestThrottle.StaleLatencyCheck,
			ThrottledOpWait: cfg.ThrottledOpWaitTime, LargeThreshold: int(cfg.LargeRequestThreshold), LargeMax: cfg.LargeRequestMaxBytes},
		MultiRead:       query.MultiLimits{Ops: cfg.MultiReadMaxOps, PayloadBytes: cfg.MultiReadMaxBytes},
		SlowRequest:     cfg.SlowRequest,
		Rules:           cfg.Limits,
		AuthDelayMax:    cfg.AuthFailureMaxDelay,
		ContainerPeriod: cfg.Container.CheckInterval, ContainerMax: cfg.Container.MaxPerMinute, ContainerUnused: cfg.Container.MaxNeverUsed,
	}
	if cfg.Distributed() {
		opt.EagerACL = cfg.EagerACLCheck
		opt.LocalSessions, opt.LocalUpgrades = cfg.LocalSessions, cfg.LocalSessions && cfg.LocalSessionsUpgrading
	}
	if cfg.EnforceAuth.Enabled {
		opt.EnforceAuth = proto.ErrSessionClosedSASL
	}
	if t := cfg.ConnectionThrottle; t.Tokens > 0 {
		b := &pipeline.TokenBucket{Capacity: t.Tokens, FillCount: t.FillCount, FillTime: t.FillTime, NewCost: 1, RenewCost: 1,
			FreezeTime: t.FreezeTime, Increase: t.DropIncrease, Decrease: t.DropDecrease, Margin: t.DecreaseRatio}
		if t.WeightEnabled {
			b.Capacity, b.FillCount = t.Tokens*t.GlobalWeight, t.FillCount*t.GlobalWeight
			b.NewCost, b.RenewCost = t.GlobalWeight, t.RenewWeight
			if opt.LocalSessions {
				b.NewCost = t.LocalWeight
			}
		}
		opt.ConnectionBucket = b
	}
	return opt
}

// quotaLog returns a function that logs an exceeded or malformed quota, at most once a minute
// for each path. The function runs under the tree's lock, so it logs from a new goroutine.
func quotaLog(log *slog.Logger) func(path, problem string) {
	var (
		mu     sync.Mutex
		logged = map[string]time.Time{}
	)
	return func(path, problem string) {
		mu.Lock()
		defer mu.Unlock()
		if len(logged) > 10000 {
			clear(logged)
		}
		if time.Since(logged[path]) < time.Minute && !logged[path].IsZero() {
			return
		}
		logged[path] = time.Now()
		go log.Warn("quota", "path", path, "problem", problem)
	}
}
