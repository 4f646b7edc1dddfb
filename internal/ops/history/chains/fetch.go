// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"archive/tar"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"

	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/store"
	"paddock/internal/ops/progress"
)

// fetch downloads c into a temporary file.
func (s *Source) fetch(ctx context.Context, c *chain) (*past.Files, error) {
	return s.receive(ctx, c, func(w io.Writer) error {
		archive, text := tar.NewWriter(w), c.Encode()
		if err := archive.WriteHeader(&tar.Header{Name: manifest.Name, Size: int64(len(text))}); err != nil {
			return err
		}
		if _, err := archive.Write(text); err != nil {
			return err
		}
		for _, f := range c.Files {
			if err := s.addFile(ctx, c, f, archive); err != nil {
				return err
			}
		}
		return archive.Close()
	})
}

// addFile cuts f short at a missing piece. The manifest then shows the loss, and the rest may still have the moment that is wanted.
func (s *Source) addFile(ctx context.Context, c *chain, f manifest.File, archive *tar.Writer) error {
	head, names := &tar.Header{Name: f.Name}, objectsOf(f)
	if i := slices.IndexFunc(names, func(name string) bool { return !c.has(name) }); i >= 0 {
		if names = names[:i]; i == 0 {
			return nil
		}
	}
	for _, name := range names {
		head.Size += c.objects[name].Size
	}
	if err := archive.WriteHeader(head); err != nil {
		return err
	}
	for _, name := range names {
		if err := c.read(ctx, name, archive); err != nil {
			return err
		}
	}
	return nil
}

// openArchive downloads the object that has the name of the store.
func (s *Source) openArchive(ctx context.Context, top *chain) (*past.Files, error) {
	if _, local := top.store.(store.Dir); !local && len(top.objects)+len(top.folders) == 0 { // some stores serve a folder as an empty object
		files, err := s.receive(ctx, top, func(w io.Writer) error { return top.read(ctx, "", w) })
		if !isDamage(err) {
			return files, err
		}
	}
	return nil, fmt.Errorf("%s has no finished backup: it has neither a chain nor %s", top, manifest.Name)
}

func (s *Source) receive(ctx context.Context, c *chain, write func(io.Writer) error) (*past.Files, error) {
	in, out := io.Pipe()
	written := make(chan error, 1)
	go func() {
		written <- write(out)
		out.Close()
	}()
	base := path.Base(s.Name)
	files, err := past.Receive(ctx, cmp.Or(c.folder(), base), in, progress.Or(s.Progress))
	in.CloseWithError(fs.ErrClosed)
	if cause := <-written; cause != nil && !errors.Is(cause, fs.ErrClosed) {
		return nil, cause
	}
	return files, err
}
