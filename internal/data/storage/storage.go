// SPDX-License-Identifier: Apache-2.0

// Package storage keeps transactions and snapshots in Apache ZooKeeper's own
// files, so that a data directory can be handed from one server to the other
// and back (docs/protocol/storage-format.md has every byte).
//
//	<DataDir>/version-2/snapshot.<hex zxid>[.gz|.snappy]   Store.CreateSnapshot
//	<LogDir>/version-2/log.<hex zxid of its first entry>   Store.Log
//
// A server calls Open, then Recover, which loads the newest readable snapshot and replays
// the log after it into a Sink. From then on one goroutine owns the Log, and another may
// own a SnapshotWriter. A member of an ensemble may have to truncate its log
// (Store.Truncate) or receive a leader's snapshot (ReadStream), and may then call Recover
// again.
//
// Entries survive a crash once Log.Sync has returned. A torn tail of the last log is
// truncated and reported. Any other damage is refused with file and offset, and nothing on
// disk changes. A snapshot gets its name only when it is complete.
//
// The package does not decide what a transaction does; that is the Sink.
package storage

import (
	"fmt"
	"log/slog"
	"time"

	"paddock/internal/observe/meter"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// Options are the settings of one Store.
type Options struct {
	Meters *meter.Set // may be nil

	DataDir, LogDir string // without version-2; LogDir "" = DataDir
	FS              vfs.FS // nil = the operating system's
	Logger          *slog.Logger

	PreAlloc        int64 // bytes of zeros written ahead in a log at most; 0 = none
	SnapCount       int   // txns between snapshots; <= 0 = off, 1 = 2
	SnapSizeLimit   int64 // log bytes between snapshots; <= 0 = off
	TxnLogSizeLimit int64 // bytes of one log file; <= 0 = off
	SnapRetain      int   // snapshots that Purge keeps; at least MinRetain

	History time.Duration // how far back Trim keeps the files

	ForceSync    bool          // false: nothing is ever synced
	FsyncWarning time.Duration // a longer sync is logged; 0 = never

	Compression string // of new snapshots: "", "gz" or "snappy"
	MaxBuffer   int    // longest log entry, path or data accepted when reading; 0 = 2097150 (jute.maxbuffer twice)

	KeepTail      int   // maximum transactions in Store.Tail; 0 = none
	KeepTailBytes int64 // maximum bytes in Store.Tail; 0 = 64 MiB

	TrustEmpty    bool // logs without a snapshot are replayed from nothing
	AutocreateDir bool // version-2 is created where missing
	NoRepair      bool // a failed write does not recreate a version-2 that was deleted after Open
	AutocreateDB  bool // a directory without snapshot and log is an empty database
	WriteDigest   bool // snapshots end with the tree's digest
	WriteLastZxid bool // and with the last zxid (3.9), if they have a digest
}

// Sink receives a recovery: sessions, ACLs and znodes of a snapshot in this
// order, LoadDone, then every transaction after it. Paths, data and bodies are
// valid only during the call. An error ends the recovery.
type Sink interface {
	// Reset discards everything loaded. It is called when a snapshot proves unreadable.
	Reset()
	TreeSink
	// LoadDone ends the snapshot. zxid is that of the file's name; digest is nil
	// if none is stored. It is not called for an empty database.
	LoadDone(zxid proto.Zxid, digest *SnapDigest) error
	// Replay applies a logged transaction. The snapshot may contain its effect.
	Replay(t *proto.Txn) error
}

// TreeSink receives a tree: sessions, ACLs and znodes in this order. Paths and
// data are valid only during the call.
type TreeSink interface {
	LoadSession(id int64, timeoutMs int32)
	LoadACL(key int64, acl []proto.ACL)
	// LoadNode receives a znode, parents first. The root's path is "". Nil data is null.
	// LoadNode must return an error if the parent is missing.
	LoadNode(path, data []byte, aclKey int64, st *proto.StatPersisted) error
}

// Expecter is an optional interface of a Sink. Before a snapshot is loaded, Expect
// receives an estimate of the bytes of znodes in it and in the later logs.
type Expecter interface{ Expect(bytes int64) }

// Retainer is an optional interface of a Sink that goes on using a transaction after Replay has
// returned. Retain receives its payload first, and returns the bytes that the transaction will point into.
// Its strings do so too.
type Retainer interface{ Retain(payload []byte) []byte }

// SnapDigest is the digest section of a snapshot: the tree's digest after Zxid.
type SnapDigest struct {
	Zxid    proto.Zxid
	Version int32
	Tree    uint64
}

// SkippedSnapshot is a snapshot that recovery could not use.
type SkippedSnapshot struct {
	Path string
	Zxid proto.Zxid
	Err  error
}

// Recovered describes what a recovery found and did.
type Recovered struct {
	// Empty: there was neither snapshot nor log. The owner must write its initial
	// tree with CreateSnapshot(0) before the first Append: Apache refuses logs
	// without any snapshot.
	Empty bool
	// Untrusted: as Empty, but AutocreateDB is off and there was no file
	// `initialize`. LastZxid is -1: such a server must not vote.
	Untrusted bool
	// NeedsSnapshot: no snapshot was loaded, so one must be written before the
	// first Append (Empty, or logs replayed from nothing with TrustEmpty).
	NeedsSnapshot bool

	Snapshot     string     // path of the snapshot loaded; "" = none
	SnapshotZxid proto.Zxid // from its name
	// ContentZxid is the last txn whose effects the snapshot may contain. If LastZxid is less,
	// the log has lost acknowledged txns (unsynced logs, or a snapshot restored without its
	// log). A standalone server should then write a snapshot at ContentZxid and continue from
	// there, so that no zxid is used twice.
	ContentZxid proto.Zxid
	LastZxid    proto.Zxid // of the last txn replayed, or the snapshot's
	Txns        int        // replayed

	Logs []File // all that were found, ascending
	// FirstMismatch is the zxid from which the tree has not matched its digests, or 0. BeforeMismatch is the
	// transaction before it, skipping failed requests, which carry no digest. The Sink's owner sets both.
	FirstMismatch, BeforeMismatch proto.Zxid

	TornFile   string // log whose torn tail was removed; "" = none
	TornOffset int64  // its size now
	TornBytes  int64  // removed, up to the last byte that was not zero

	Skipped []SkippedSnapshot
	Ignored []string // paths of files with foreign names
	Removed []string // empty newest log

	Took time.Duration
}

// LogAfterGap returns the log before which the digests suggest that transactions are missing. Zxids cannot show
// a gap before a new epoch, because an epoch may end anywhere. But the next log then begins with a wrong digest.
func (r Recovered) LogAfterGap() (File, bool) {
	for _, f := range r.Logs {
		beginsWithMismatch := r.BeforeMismatch < f.Zxid && f.Zxid <= r.FirstMismatch
		if beginsWithMismatch && f.Zxid.Epoch() > r.ContentZxid.Epoch() {
			return f, true
		}
	}
	return File{}, false
}

// CheckMissingLog returns a GapError if the very first logged transaction shows a gap, as after a cleanup job.
// It accepts later gaps, because a leader that computes other digests can leave the same signs in intact logs.
func (r Recovered) CheckMissingLog() error {
	next, ok := r.LogAfterGap()
	if !ok || r.FirstMismatch != r.Logs[0].Zxid {
		return nil
	}
	return &GapError{
		What: fmt.Sprintf("the digests show that transactions are missing between %s and %s", r.Snapshot, next.Path),
		Hint: "put the missing log back, or wipe this server if other members have the data; " +
			"to start without those transactions, set digest.enforce=false",
	}
}
