// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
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

// Restored describes the tree that a restore has put in place.
type Restored struct {
	past.Point
	Znodes, Sessions int
	Digest           uint64
}

const versionDir = "version-2"

// RestoreDir puts the tree at a moment into the directories of a stopped server, which must hold no data.
// The caller keeps servers off them. The tree appears by one rename, or not at all.
func RestoreDir(ctx context.Context, from *past.Files, at past.Moment, dataDir, logDir string) (Restored, error) {
	snapDir, txnDir := filepath.Join(dataDir, versionDir), filepath.Join(logDir, versionDir)
	if err := cmp.Or(checkTarget(dataDir), checkTarget(logDir)); err != nil {
		return Restored{}, err
	}
	stage := filepath.Join(dataDir, "tmp-restore")
	defer os.RemoveAll(stage)
	path, r, err := snapshotAt(ctx, from, at, stage)
	if err != nil {
		return r, err
	}
	fsys := vfs.WithoutDirSync(vfs.OS, func(string, error) {})
	for _, dir := range []string{txnDir, snapDir} {
		if err := MakeDir(dir); err != nil {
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

// MakeDir durably creates dir and its missing parents, for their owner alone.
func MakeDir(dir string) error {
	dir = filepath.Clean(dir)
	parent := filepath.Dir(dir)
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || parent == dir {
		return err
	}
	return cmp.Or(MakeDir(parent), os.Mkdir(dir, 0o700), vfs.WithoutDirSync(vfs.OS, func(string, error) {}).SyncDir(parent))
}

// checkTarget returns an error unless a server's directory holds no data.
func checkTarget(dir string) error {
	// A server would not find version-2/version-2, and a version-2 in a backup would hide its files.
	if loose, _ := fs.Glob(os.DirFS(dir), "snapshot.*"); len(loose) > 0 || filepath.Base(dir) == versionDir {
		return fmt.Errorf("%s is a backup or a version-2: name the server's dataDir", dir)
	}
	dir = filepath.Join(dir, versionDir)
	entries, err := os.ReadDir(dir)
	// The notes outlive a removal of version-2/*, and a restore that was interrupted.
	entries = slices.DeleteFunc(entries, func(e fs.DirEntry) bool {
		return strings.HasPrefix(e.Name(), storage.LineageFile) || e.Name() == storage.DigestNote
	})
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case len(entries) > 0:
		return fmt.Errorf("%s is not empty, and a restore deletes nothing: stop the server and move that directory away", dir)
	}
	return err
}

// snapshotAt writes the tree at a moment as a snapshot below dir, and returns its path.
func snapshotAt(ctx context.Context, from *past.Files, at past.Moment, dir string) (string, Restored, error) {
	state, err := from.Tree(ctx, at)
	if err != nil {
		return "", Restored{}, err
	}
	defer state.Close()
	last := state.Point
	if !at.IsLatest() {
		// Damage after the moment may be the reason for the restore. The result is then the last point before it.
		if last, err = from.Resolve(ctx, past.Moment{}); err != nil && !errors.As(err, new(*storage.CorruptError)) {
			return "", Restored{}, err
		}
	}
	v := state.Tree.View(0)
	r := Restored{state.Point, v.Nodes(), len(v.Sessions()), v.Digest()}
	v.Close()
	path, err := writeSnapshot(ctx, state.Tree, nextZxid(state.Zxid, max(state.Zxid, last.Zxid)), dir, progress.Or(from.Progress))
	return path, r, err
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

func writeSnapshot(ctx context.Context, t *tree.Tree, z proto.Zxid, dir string, line progress.Reporter) (string, error) {
	if err := MakeDir(dir); err != nil {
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
