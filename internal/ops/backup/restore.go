// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"paddock/internal/data/lineage"
	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/data/treefile"
	"paddock/internal/ops/past"
	"paddock/internal/ops/progress"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

const versionDir = "version-2"

// RestoreDir puts the tree at a moment into the directories of a stopped server, which must hold no data.
// logDir "" is dataDir. The tree appears by one rename, or not at all.
func RestoreDir(ctx context.Context, from *past.Files, at past.Moment, dataDir, logDir string) (past.Summary, error) {
	logDir = cmp.Or(logDir, dataDir)
	for _, dir := range slices.Compact([]string{filepath.Clean(dataDir), filepath.Clean(logDir)}) {
		unlock, err := claim(dir)
		if err != nil {
			return past.Summary{}, err
		}
		defer unlock()
	}
	snapDir, txnDir := filepath.Join(dataDir, versionDir), filepath.Join(logDir, versionDir)
	if err := cmp.Or(checkTarget(dataDir), checkTarget(logDir)); err != nil {
		return past.Summary{}, err
	}
	stage := filepath.Join(dataDir, "tmp-restore")
	defer os.RemoveAll(stage)
	path, r, err := snapshotAt(ctx, from, at, stage)
	if err != nil {
		return r, err
	}
	fsys := vfs.WithoutDirSync(vfs.OS, func(string, error) {})
	for _, dir := range []string{txnDir, snapDir} {
		if err := makeDir(dir); err != nil {
			return r, err
		}
	}
	origin := lineage.Exact(lineage.Restored, storage.SnapshotZxid(path), r.Digest)
	if origin.At = r.Zxid; !r.Time.IsZero() {
		origin.Time = r.Time.UTC().Format(time.RFC3339)
	}
	if err := os.Remove(filepath.Join(snapDir, storage.DigestNote)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return r, err
	}
	// The note comes first: without data it means nothing.
	if err := storage.WriteLineage(fsys, snapDir, lineage.Lineage{Origin: origin}); err != nil {
		return r, err
	}
	return r, cmp.Or(fsys.Rename(path, filepath.Join(snapDir, filepath.Base(path))), fsys.SyncDir(snapDir))
}

// snapshotAt writes the tree at a moment as a snapshot below dir, and returns its path.
func snapshotAt(ctx context.Context, from *past.Files, at past.Moment, dir string) (string, past.Summary, error) {
	state, err := from.Tree(ctx, at)
	if err != nil {
		return "", past.Summary{}, err
	}
	defer state.Close()
	last := state.Point
	if !at.IsLatest() {
		// Damage after the moment may be the reason for the restore. The result is then the last point before it.
		if last, err = from.Resolve(ctx, past.Moment{}); err != nil && !errors.As(err, new(*storage.CorruptError)) {
			return "", past.Summary{}, err
		}
	}
	path, err := WriteSnapshot(ctx, state.Tree, nextZxid(state.Zxid, max(state.Zxid, last.Zxid)), dir, progress.Or(from.Progress))
	return path, state.Summary(), err
}

// epochsSkipped is more elections than an ensemble is likely to have had since its backup. Zxids
// then keep rising for clients. And a member that knows no lineages and still has the old data is
// behind the restored one, and copies its tree.
const epochsSkipped = 0x100

// nextZxid returns the zxid of a tree that goes back from last to at. It is above all that the files
// know, since clients use zxids as fencing tokens. It depends on at, since members with equal zxids
// take their trees for equal. A single server's data stays in the epoch 0, by which a member knows it.
func nextZxid(at, last proto.Zxid) proto.Zxid {
	if last.Epoch() == 0 {
		return last + 1 + (last - at)
	}
	return (proto.Zxid(last.Epoch())+epochsSkipped)<<32 | proto.Zxid(at.Counter())
}

// WriteSnapshot writes t into the data directory dir as the snapshot z, and returns its path.
func WriteSnapshot(ctx context.Context, t *tree.Tree, z proto.Zxid, dir string, line progress.Reporter) (string, error) {
	if err := makeDir(dir); err != nil {
		return "", err
	}
	store, err := storage.Open(storage.Options{
		DataDir: dir, FS: vfs.WithoutDirSync(vfs.OS, func(string, error) {}),
		AutocreateDir: true, ForceSync: true, WriteDigest: true, WriteLastZxid: true,
	})
	if err != nil {
		return "", err
	}
	defer store.Close()
	w, err := store.CreateSnapshot(z)
	if err != nil {
		return "", err
	}
	defer w.Abort()
	snap := t.Snapshot()
	defer snap.Close()
	line.Start("writing", int64(snap.Znodes), "znodes")
	defer line.Clear()
	if err := treefile.WriteTree(watchedWriter{w, ctx, line}, snap); err != nil {
		return "", err
	}
	_, digest := snap.End()
	path, _, err := w.Finish(z, &storage.SnapDigest{Zxid: z, Version: proto.DigestVersion, Tree: digest})
	return path, err
}

// watchedWriter shows progress, and fails when ctx ends.
type watchedWriter struct {
	treefile.TreeWriter
	ctx  context.Context
	line progress.Reporter
}

func (w watchedWriter) Node(path, data []byte, aclKey int64, st *proto.StatPersisted) error {
	w.line.Add(1)
	return cmp.Or(w.ctx.Err(), w.TreeWriter.Node(path, data, aclKey, st))
}
