// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"regexp"
	"slices"
	"strconv"

	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/store"
)

// A run replaces the manifest of its chain. If the store forbids that, each run adds a numbered one, which is
// complete too. That is the exception, because it stores a growing object in every run.
var numberedManifest = regexp.MustCompile(`^backup-(\d{6})\.json$`)

func numberedName(number int) string { return fmt.Sprintf("backup-%06d.json", number) }

// manifests returns the names of the manifests of c, in the order in which they were added.
func (c *chain) manifests() (names []string) {
	for name := range c.objects {
		if numberedManifest.MatchString(name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	if c.has(manifest.Name) {
		return slices.Insert(names, 0, manifest.Name)
	}
	return names
}

func (c *chain) hasManifest() bool { return len(c.manifests()) > 0 }

// load reads the manifest, once.
func (c *chain) load(ctx context.Context) error {
	if c.Manifest != nil {
		return nil
	}
	names := c.manifests()
	if len(names) == 0 {
		return c.missing(manifest.Name)
	}
	last := names[len(names)-1]
	m, tag, err := c.readManifest(ctx, last)
	if err != nil {
		c.archived = isArchived(err)
		return err
	}
	if last != manifest.Name && c.has(manifest.Name) {
		// A run with more rights, or of an earlier version, may have replaced the first one since.
		first, _, err := c.readManifest(ctx, manifest.Name)
		superseded := isArchived(err) && c.objects[manifest.Name].Written.Before(c.objects[last].Written)
		if err != nil && !isDamage(err) && !superseded {
			c.archived = isArchived(err)
			return err
		}
		if err == nil && first.Last > m.Last {
			m = first
		}
	}
	c.Manifest, c.lastManifest, c.tag = m, last, tag
	if c.name == topName {
		c.begun = m.Base().Time
	}
	return nil
}

func (c *chain) readManifest(ctx context.Context, name string) (m *manifest.Manifest, tag string, err error) {
	r, tag, err := c.store.Get(ctx, c.key(name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, "", c.missing(name)
	} else if err != nil {
		return nil, "", err
	}
	defer r.Close()
	text, err := io.ReadAll(io.LimitReader(r, manifest.MaxSize))
	if err != nil {
		return nil, "", err
	}
	m, err = manifest.Decode(text)
	if err == nil && len(m.Files) == 0 {
		err = errors.New("the manifest lists no file")
	}
	if err != nil {
		return nil, "", damage{fmt.Errorf("%s: %w", c.store.Path(c.key(name)), err)}
	}
	return m, tag, nil
}

// putManifest stores m after the manifest that was loaded. It returns store.ErrChanged if another run was faster.
func (c *chain) putManifest(ctx context.Context, m *manifest.Manifest) error {
	put := func(name, replaces string) error {
		_, err := c.store.Put(ctx, c.key(name), m.Encode(), replaces)
		return err
	}
	if c.Manifest == nil {
		return put(manifest.Name, store.Absent)
	}
	if match := numberedManifest.FindStringSubmatch(c.lastManifest); match != nil {
		number, _ := strconv.Atoi(match[1])
		return put(numberedName(number+1), store.Absent)
	}
	err := put(manifest.Name, c.tag)
	if errors.Is(err, store.ErrRefused) {
		return put(numberedName(2), store.Absent)
	}
	return err
}
