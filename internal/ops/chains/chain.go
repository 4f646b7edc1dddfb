// SPDX-License-Identifier: Apache-2.0

// Package chains keeps backups in a store, on a schedule (docs/data/schedule.md).
//
// A chain is a folder with a full backup and its increments. A run changes what a reader sees only
// by its last write, that of the manifest. So a run may end at any point, and two may overlap.
package chains

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strconv"
	"time"

	"paddock/internal/ops/manifest"
	"paddock/internal/ops/store"
)

// The name of a chain has a number, so that their order does not depend on clocks; the time at which
// it was begun; and a random part, since two runs may begin one at once.
var chainName = regexp.MustCompile(`^(\d{6})-(\d{8}T\d{6}Z)-[0-9a-f]{4}$`)

const timeLayout = "20060102T150405Z"

// marker is an object in a chain that is being begun or removed. Any other chain without a manifest has lost it.
const marker = "unfinished"

// follows and the name of a chain make the name of an object in the next one, if that has the same history.
const follows = "follows-"

// A chain is a folder as it was listed.
type chain struct {
	store   store.Store
	name    string // "" if the store is a single backup
	number  int
	begun   time.Time
	objects map[string]store.Object
	folders []string
	follows string // of a new chain: the name of the one whose history it has

	// load sets these.
	*manifest.Manifest
	tag string
}

// list returns the chains in s, oldest first, and the top of s as if it were one.
func list(ctx context.Context, s store.Store) (all []*chain, top *chain, err error) {
	top = &chain{store: s}
	if err := top.list(ctx); err != nil {
		return nil, nil, err
	}
	for _, name := range slices.Sorted(slices.Values(top.folders)) {
		m := chainName.FindStringSubmatch(name)
		if m == nil {
			continue
		}
		c := &chain{store: s, name: name}
		c.number, _ = strconv.Atoi(m[1])
		if c.begun, err = time.Parse(timeLayout, m[2]); err != nil {
			continue
		}
		if err := c.list(ctx); err != nil {
			return nil, nil, err
		}
		if len(c.objects) > 0 { // some stores show a folder after its last object is gone
			all = append(all, c)
		}
	}
	return all, top, nil
}

func (c *chain) list(ctx context.Context) error {
	objects, folders, err := c.store.List(ctx, c.name)
	c.objects, c.folders = map[string]store.Object{}, folders
	for _, o := range objects {
		c.objects[o.Name] = o
	}
	return err
}

func (c *chain) String() string { return c.store.Path(c.name) }

func (c *chain) key(object string) string { return path.Join(c.name, object) }

func (c *chain) has(object string) bool {
	_, ok := c.objects[object]
	return ok
}

func (c *chain) unfinished() bool { return c.has(marker) && !c.has(manifest.Name) }

// gone reports whether a run has removed c since it was listed, or is at it.
func (c *chain) gone(ctx context.Context) bool {
	now := &chain{store: c.store, name: c.name}
	return c.name != "" && now.list(ctx) == nil && (len(now.objects) == 0 || now.unfinished())
}

func finished(all []*chain) []*chain {
	return slices.DeleteFunc(slices.Clone(all), (*chain).unfinished)
}

// A damage is a fault of a chain, as opposed to one of the way to the store.
type damage struct{ error }

func isDamage(err error) bool { return errors.As(err, new(damage)) }

// load reads the manifest, once.
func (c *chain) load(ctx context.Context) error {
	name := c.key(manifest.Name)
	if c.Manifest != nil {
		return nil
	} else if !c.has(manifest.Name) {
		return c.missing(manifest.Name)
	}
	r, tag, err := c.store.Get(ctx, name)
	if errors.Is(err, fs.ErrNotExist) {
		return c.missing(manifest.Name)
	} else if err != nil {
		return err
	}
	defer r.Close()
	text, err := io.ReadAll(io.LimitReader(r, 64<<20))
	if err != nil {
		return err
	}
	m, err := manifest.Decode(text)
	if err == nil && len(m.Files) == 0 {
		err = errors.New("the manifest lists no file")
	}
	if err != nil {
		return damage{fmt.Errorf("%s: %w", c.store.Path(name), err)}
	}
	c.Manifest, c.tag = m, tag
	return nil
}

// mark makes a chain without a manifest unfinished.
func (c *chain) mark(ctx context.Context) error {
	_, err := c.store.Put(ctx, c.key(marker), []byte("paddock is beginning or removing this chain.\n"), store.Any)
	return err
}

// begin makes the folder of a new chain.
func (c *chain) begin(ctx context.Context) error {
	err := c.mark(ctx)
	if err == nil && c.follows != "" {
		_, err = c.store.Put(ctx, c.key(follows+c.follows), []byte("This chain has the same history as that one.\n"), store.Any)
	}
	return err
}

// remove deletes the manifest first and the marker last, so that no reader takes a half for a backup.
func (c *chain) remove(ctx context.Context) error {
	if !c.has(marker) {
		if err := c.mark(ctx); err != nil {
			return err
		}
	}
	if err := c.store.Delete(ctx, c.key(manifest.Name)); err != nil {
		return err
	}
	if err := c.list(ctx); err != nil { // a run may have added to it
		return err
	}
	var names []string
	for name := range c.objects {
		if name != manifest.Name && name != marker {
			names = append(names, name)
		}
	}
	for _, name := range append(names, marker) {
		if err := c.store.Delete(ctx, c.key(name)); err != nil {
			return err
		}
	}
	return nil
}
