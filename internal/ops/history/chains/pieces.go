// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"regexp"

	"paddock/internal/ops/history/backup"
	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/store"
)

// In S3 a file is stored in pieces. That bounds the memory of a run and the cost of a repeated request,
// and a run that is killed leaves no multipart upload, which would be invisible and still be billed.
var pieceSize int64 = 8 << 20

// firstPiece matches a name that every chain with pieces has. An uploaded directory may have only logs in pieces.
var firstPiece = regexp.MustCompile(`^(log|snapshot)\..*-[0-9a-f]{16}-00000$`)

// pieceName has the file's checksum, so that no run overwrites the data of another, even in a store without conditions.
func pieceName(f manifest.File, i int) string {
	return fmt.Sprintf("%s-%.16s-%05d", f.Name, f.SHA256, i)
}

// objectsOf returns the names of the objects that make up f.
func objectsOf(f manifest.File) []string {
	if len(f.Pieces) == 0 {
		return []string{f.Name}
	}
	names := make([]string, len(f.Pieces))
	for i := range names {
		names[i] = pieceName(f, i)
	}
	return names
}

var errVanished = errors.New("has vanished during the backup")

// upload adds to c what it lacks.
func (c *chain) upload(ctx context.Context, opt backup.Options) (backup.Result, error) {
	var buf []byte
	tags := map[string][]string{}
	r, m, err := backup.ToStore(ctx, opt, c.Manifest, func(f manifest.File, content io.Reader) error {
		if c.Manifest == nil && len(tags) == 0 {
			if err := c.begin(ctx); err != nil {
				return err
			}
		}
		for i, left := 0, f.Size; left > 0; i, left = i+1, left-pieceSize {
			n := min(left, pieceSize)
			if int64(len(buf)) < n {
				buf = make([]byte, n)
			}
			if _, err := io.ReadFull(content, buf[:n]); err != nil {
				return err
			}
			tag, err := c.store.Put(ctx, c.key(pieceName(f, i)), buf[:n], store.Any)
			if err != nil {
				return err
			}
			tags[f.Name] = append(tags[f.Name], tag)
		}
		return nil
	})
	if err != nil {
		return r, err
	}
	for i, f := range m.Files {
		if t := tags[f.Name]; t != nil {
			m.Files[i].Pieces = t
		}
	}
	err = c.commit(ctx, m)
	if (errors.Is(err, errVanished) || errors.Is(err, store.ErrChanged)) && c.list(ctx) == nil && !c.hasManifest() {
		// Left in a removed chain, the new objects would look like a chain that has lost its manifest.
		for _, note := range c.planned {
			c.store.Delete(ctx, c.key(note))
		}
		for _, f := range m.Files {
			for i := range tags[f.Name] {
				c.store.Delete(ctx, c.key(pieceName(f, i)))
			}
		}
	}
	return r, err
}

// commit stores the manifest, unless another run has changed or removed the chain while this one was paused.
func (c *chain) commit(ctx context.Context, m *manifest.Manifest) error {
	needs := cmp.Or(c.lastManifest, marker)
	var pieces []string
	for _, f := range m.Files {
		pieces = append(pieces, objectsOf(f)...)
	}
	if err := c.stillHas(ctx, append(pieces, needs)); err != nil {
		return err
	}
	if err := c.putManifest(ctx, m); err != nil || c.Manifest != nil {
		return err
	}
	// No condition shows that a new chain was removed just before. Its manifest alone would pass for another history.
	err := c.stillHas(ctx, pieces)
	if errors.Is(err, errVanished) {
		c.store.Delete(ctx, c.key(manifest.Name))
	}
	return err
}

// stillHas lists c again, and returns errVanished if it lacks one of the objects.
func (c *chain) stillHas(ctx context.Context, names []string) error {
	if err := c.list(ctx); err != nil {
		return err
	}
	for _, name := range names {
		if !c.has(name) {
			return fmt.Errorf("%s %w", c.store.Path(c.key(name)), errVanished)
		}
	}
	return nil
}

// check returns a damage unless c has all of its files. It reads a file only if the store's tags
// do not show that it is still what was written.
func (c *chain) check(ctx context.Context) error {
	if err := c.load(ctx); err != nil {
		return err
	}
	for _, f := range c.Files {
		same := len(f.Pieces) > 0
		for i, tag := range f.Pieces {
			same = same && tag != "" && c.objects[pieceName(f, i)].Tag == tag
		}
		if same {
			continue
		}
		sum := sha256.New()
		for _, name := range objectsOf(f) {
			if err := c.read(ctx, name, sum); err != nil {
				return err
			}
		}
		if hex.EncodeToString(sum.Sum(nil)) != f.SHA256 {
			return damage{fmt.Errorf("%s is corrupt: its checksum differs from the manifest's", c.store.Path(c.key(f.Name)))}
		}
	}
	return nil
}

// read copies an object to w.
func (c *chain) read(ctx context.Context, object string, w io.Writer) error {
	r, _, err := c.store.Get(ctx, c.key(object))
	// Amazon's store refuses a missing object to a key that may list only a prefix.
	isHidden := errors.Is(err, store.ErrRefused) && object != "" && !c.has(object)
	if errors.Is(err, fs.ErrNotExist) || isHidden {
		return c.missing(object)
	} else if err != nil {
		return err
	}
	defer r.Close()
	_, err = io.Copy(w, r)
	return cmp.Or(ctx.Err(), err)
}

func (c *chain) missing(object string) error {
	return damage{fmt.Errorf("%s is missing", c.store.Path(c.key(object)))}
}
