// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"

	"paddock/internal/ops/history/backup"
	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/store"
)

// topName names the chain whose files are at the top of a store. Runs without a schedule begin there, so that
// Apache's tools can read the directory as it is. The name sorts before those of all folders.
const topName = "000000"

// otherParts matches the pieces, numbered manifests, notes and leftovers of a chain.
var otherParts = regexp.MustCompile(`^((log|snapshot)\..*-[0-9a-f]{16}-\d{5}|backup-\d{6}\.json|` +
	`(follows|history|continues|replaces)-\d{6}(-\d{8}T\d{6}Z-[0-9a-f]{4})?(-\d+)?|tmp-backup\..*|unfinished)$`)

func isData(name string) bool { return manifest.IsName(name) || manifest.IsFileName(name) }

// isPartOfChain tells the objects of the chain at the top from the user's own, which stay when it is removed.
func isPartOfChain(name string) bool {
	name = strings.TrimSuffix(name, ".tmp")
	return isData(name) || otherParts.MatchString(name)
}

// chainAtTop returns the chain at c, which is the top of a store. It may be empty.
func (c *chain) chainAtTop() *chain {
	first := &chain{store: c.store, name: topName, objects: maps.Clone(c.objects)}
	maps.DeleteFunc(first.objects, func(name string, _ store.Object) bool { return !isPartOfChain(name) })
	return first
}

func (c *chain) hasData() bool {
	for name := range c.objects {
		if isData(name) {
			return true
		}
	}
	return false
}

// isChainBeside reports whether c, which is from chainAtTop, is a chain. Beside the chains in folders, a snapshot
// or a log alone does not make it one: it would be a second history, and every restore would have to name one.
func (c *chain) isChainBeside(folders []*chain) bool {
	if c.unfinished() || len(folders) == 0 {
		return c.unfinished() || c.hasData()
	}
	hasManifest := c.hasManifest() || slices.ContainsFunc(slices.Collect(maps.Keys(c.objects)), manifest.IsName)
	return c.hasData() && (hasManifest || slices.ContainsFunc(folders, (*chain).refersToTop))
}

func (c *chain) refersToTop() bool {
	named := slices.Concat(c.notes(follows), c.notes(historyNote), c.notes(continues), c.notes(replaces))
	return slices.ContainsFunc(named, func(name string) bool { return strings.HasPrefix(name, topName) })
}

// warnOfStrays names the snapshots and logs at the top that belong to no chain.
func (t *target) warnOfStrays(warnf func(format string, args ...any)) {
	if len(t.all) == 0 || t.all[0].name == topName {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(t.top.objects)) {
		if isData(name) {
			warnf("%s belongs to no backup chain, and is ignored", t.top.store.Path(name))
		}
	}
}

// adoptTop gives a manifest to a directory whose only backup is at its top and has none. It returns the target then.
func (r *run) adoptTop(ctx context.Context, t *target) (*target, error) {
	all := finished(t.all)
	if !r.dir || len(all) != 1 || all[0].name != topName || all[0].hasManifest() {
		return t, nil
	}
	if err := backup.Adopt(ctx, r.Options.Options, r.store.Path("")); err != nil {
		return nil, err
	}
	return survey(ctx, r.store)
}

// beginTop begins the chain at the top of a directory without finished chains.
func (r *run) beginTop(ctx context.Context, t *target) error {
	for _, leftover := range t.all {
		if err := leftover.remove(ctx); err != nil {
			return err
		}
	}
	return r.extend(ctx, &chain{store: r.store, name: topName})
}
