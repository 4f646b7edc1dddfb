// SPDX-License-Identifier: Apache-2.0

// Package chains keeps backups in a store (docs/recovery/backup.md).
//
// A chain is a full backup and its increments, in a folder or at the top of the store. A run changes what a reader sees
// only by its last write, that of the manifest. So a run may end at any point, and two may overlap.
//
// Several ensembles may write to one target. Notes in the chains group them into series, which are
// histories in the code. A run continues and expires only its own, and a reader must name one
// (docs/internals/decisions/0024-files-prove-their-ensemble.md).
package chains

import (
	"context"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/store"
)

// The name of a chain has a number, so that their order does not depend on clocks; the time at which
// it was begun; and a random part, since two runs may begin one at once.
var chainName = regexp.MustCompile(`^(\d{6})-(\d{8}T\d{6}Z)-[0-9a-f]{4}$`)

const timeLayout = "20060102T150405Z"

// marker is an object in a chain that is being begun or removed. Any other chain without a manifest has lost it.
const marker = "unfinished"

// A note is an object in a chain whose name says all: one of these words, and the name of another chain.
const (
	follows     = "follows-"   // the server's logs join that chain to this one
	historyNote = "history-"   // the first chain of the line
	continues   = "continues-" // see claim
	replaces    = "replaces-"
)

// A chain is a folder as it was listed.
type chain struct {
	store   store.Store
	name    string // "" for the top of a store, whatever it has; topName for the chain there
	beside  bool   // it is the chain at the top, and the store has others
	number  int
	begun   time.Time
	objects map[string]store.Object
	folders []string
	planned []string // the notes of a new chain

	// load sets these.
	*manifest.Manifest
	lastManifest string // the name of the one that was added last
	tag          string // of that object
	archived     bool   // the manifest is archived; expired also sets it for any other object
}

// list returns the chains in s, oldest first, and the top of s.
func list(ctx context.Context, s store.Store) (all []*chain, top *chain, err error) {
	top = &chain{store: s}
	if err := top.list(ctx); err != nil {
		return nil, nil, err
	}
	someEmpty := false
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
		} else {
			someEmpty = true
		}
	}
	if someEmpty {
		err = top.checkFolders(ctx)
	}
	if first := top.chainAtTop(); first.isChainBeside(finished(all)) {
		first.beside = len(all) > 0
		all = slices.Insert(all, 0, first)
	}
	return all, top, err
}

// checkFolders returns errVanished if the folders have changed since c was listed. A run that has removed chains
// has begun others, and a run that saw neither would begin a second history.
func (c *chain) checkFolders(ctx context.Context) error {
	_, folders, err := c.store.List(ctx, c.folder())
	if err == nil && !slices.Equal(folders, c.folders) {
		return fmt.Errorf("a chain in %s %w", c, errVanished)
	}
	return err
}

func (c *chain) list(ctx context.Context) error {
	objects, folders, err := c.store.List(ctx, c.folder())
	c.objects, c.folders = map[string]store.Object{}, folders
	for _, o := range objects {
		if c.name != topName || isPartOfChain(o.Name) {
			c.objects[o.Name] = o
		}
	}
	return err
}

func (c *chain) folder() string {
	if c.name == topName {
		return ""
	}
	return c.name
}

// String returns a path from which a Source reads only c.
func (c *chain) String() string {
	if c.beside {
		return c.store.Path(topName)
	}
	return c.store.Path(c.folder())
}

func (c *chain) key(object string) string { return path.Join(c.folder(), object) }

func (c *chain) has(object string) bool {
	_, ok := c.objects[object]
	return ok
}

// notes returns the rest of the name of each note that begins with a word.
func (c *chain) notes(word string) (found []string) {
	for name := range c.objects {
		if rest, ok := strings.CutPrefix(name, word); ok && rest != "" {
			found = append(found, rest)
		}
	}
	slices.Sort(found)
	return found
}

func (c *chain) addNotes(ctx context.Context, notes []string) error {
	for _, name := range notes {
		if _, err := c.store.Put(ctx, c.key(name), []byte("The name of this object relates this chain to another.\n"), store.Any); err != nil {
			return err
		}
	}
	return nil
}

// unfinished also holds if a run was killed while it wrote the marker in a directory.
func (c *chain) unfinished() bool { return (c.has(marker) || c.has(marker+".tmp")) && !c.hasManifest() }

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

func isArchived(err error) bool { return errors.Is(err, store.ErrArchived) }

// probeArchived returns an error if one of these objects is archived. It reads no content.
// A lifecycle rule may archive the large objects of a chain and leave its manifest readable.
func (c *chain) probeArchived(ctx context.Context, objects ...string) error {
	for _, name := range objects {
		if class := c.objects[name].Class; class == "GLACIER" || class == "DEEP_ARCHIVE" {
			return store.ErrArchived // even if it was retrieved: that copy is temporary
		}
		r, _, err := c.store.Get(ctx, c.key(name))
		if err == nil {
			r.Close()
		} else if isArchived(err) {
			return err
		}
	}
	return nil
}

// checkRestorable is check, and also fails if the first snapshot is archived. A rule by age reaches that object first.
func (c *chain) checkRestorable(ctx context.Context) error {
	if err := c.check(ctx); err != nil {
		return err
	}
	first := objectsOf(c.Base())[0]
	if class := c.objects[first].Class; class == "" || class == "STANDARD" { // spares most runs the request
		return nil
	}
	return c.probeArchived(ctx, first)
}

// readable loads the manifest, and reports whether it is intact and not archived.
func (c *chain) readable(ctx context.Context) (bool, error) {
	if c.archived {
		return false, nil
	}
	switch err := c.load(ctx); {
	case c.archived:
	case !isDamage(err):
		return err == nil, err
	case c.gone(ctx):
		return false, fmt.Errorf("%s %w", c, errVanished)
	}
	return false, nil
}

// mark makes a chain without a manifest unfinished.
func (c *chain) mark(ctx context.Context) error {
	_, err := c.store.Put(ctx, c.key(marker), []byte("paddock is beginning or removing this chain.\n"), store.Any)
	return err
}

// begin makes the folder of a new chain.
func (c *chain) begin(ctx context.Context) error {
	if err := c.mark(ctx); err != nil {
		return err
	}
	return c.addNotes(ctx, c.planned)
}

// remove deletes the manifests first and the marker last, so that no reader takes a half for a backup.
func (c *chain) remove(ctx context.Context) error {
	if !c.has(marker) {
		if err := c.mark(ctx); err != nil {
			return err
		}
	}
	for _, name := range c.manifests() {
		if err := c.store.Delete(ctx, c.key(name)); err != nil {
			return err
		}
	}
	if err := c.list(ctx); err != nil { // a run may have added to it
		return err
	}
	names := c.manifests()
	for name := range c.objects {
		if name != marker && !slices.Contains(names, name) {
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
