// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"paddock/internal/ops/manifest"
	"paddock/internal/ops/past"
	"paddock/internal/ops/progress"
	"paddock/internal/ops/store"
	"paddock/proto"
)

// In reports whether name is a URL, a directory of chains, or a copy of a chain from S3.
func In(name string) bool {
	entries, _ := os.ReadDir(name)
	return store.IsURL(name) || slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		return e.IsDir() && chainName.MatchString(e.Name()) || firstPiece.MatchString(e.Name())
	})
}

// A Source opens a name for which In is true. It is safe for concurrent use.
type Source struct {
	Name     string
	Warn     func(string)      // may be nil
	Progress progress.Reporter // may be nil

	mu       sync.Mutex
	store    store.Store
	fetched  *past.Files // the last download
	manifest string      // of fetched
}

// Backups returns the path of each chain, oldest first, or just Name if that is a single backup.
// It also returns an error for each chain that has lost its manifest: by its path alone, that passes for an old backup.
func (s *Source) Backups(ctx context.Context) (paths []string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	all, err := s.chains(ctx)
	for _, c := range all {
		if paths = append(paths, c.String()); c.name != "" && !c.has(manifest.Name) {
			err = errors.Join(err, c.missing(manifest.Name))
		}
	}
	return paths, err
}

// Gone reports whether a schedule has removed a chain that Backups has returned.
func (s *Source) Gone(ctx context.Context, path string) bool {
	paths, err := s.Backups(ctx)
	return (err == nil || isDamage(err)) && !slices.Contains(paths, path)
}

// chains returns at least one. The top of a store may be a chain, or the name of an archive.
func (s *Source) chains(ctx context.Context) ([]*chain, error) {
	if s.store == nil {
		opened, err := store.Open(ctx, s.Name)
		if err != nil {
			return nil, err
		}
		s.store = opened
	}
	all, top, err := list(ctx, s.store)
	if all = finished(all); err == nil && len(all) == 0 {
		all = []*chain{top}
	}
	return all, err
}

// Open returns the files of the newest chain that reaches from since to until. If there is none, it returns
// the one that reaches until and begins first. A zero since asks only for until.
func (s *Source) Open(ctx context.Context, since, until past.Moment) (*past.Files, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	all, err := s.chains(ctx)
	if err != nil {
		return nil, err
	}
	if top := all[0]; top.name == "" && !top.has(manifest.Name) {
		return s.openArchive(ctx, top)
	}
	if since.IsLatest() {
		since = until
	}
	i, err := s.choose(ctx, all, since, until)
	if err != nil {
		return nil, err
	}
	files, err := s.open(ctx, all[i])
	if err != nil || i == 0 {
		return files, err
	}
	if report, err := files.Check(ctx); err != nil || report.Err() == nil {
		return files, err
	}
	if !until.IsLatest() && !files.Covers(ctx, until) {
		if earlier, err := s.inPredecessors(ctx, all[:i+1], until); earlier != nil || err != nil {
			return earlier, err
		}
	}
	s.warnf("%s has lost a part; %s", all[i], all[i].nameEarlier(all[i-1]))
	return files, nil
}

// nameEarlier points to the chain before c, for a person who must choose another.
func (c *chain) nameEarlier(before *chain) string {
	if c.has(follows + before.name) {
		return "the chain before it is " + before.String()
	}
	return "the chain before it is " + before.String() + ", and may have another history"
}

// inPredecessors returns the files of a chain that has m, and the same history as the last of all, or nil.
// No other chain is taken unasked: it may be another history with the same zxids.
func (s *Source) inPredecessors(ctx context.Context, all []*chain, m past.Moment) (*past.Files, error) {
	damaged := all[len(all)-1]
	next := damaged
	for _, c := range slices.Backward(all) {
		if !next.has(follows + c.name) {
			continue
		}
		next = c
		if err := c.load(ctx); isDamage(err) {
			continue
		} else if err != nil || c.endsBefore(m) {
			return nil, err
		}
		files, err := s.open(ctx, c)
		if err != nil {
			return nil, err
		}
		if files.Covers(ctx, m) {
			s.warnf("%s has lost that moment, so an earlier chain is read: %s", damaged, c)
			return files, nil
		}
	}
	return nil, nil
}

func (s *Source) open(ctx context.Context, c *chain) (*past.Files, error) {
	if _, local := c.store.(store.Dir); local && len(c.Files[0].Pieces) == 0 {
		return past.Open(c.String())
	}
	if text := string(c.Encode()); text != s.manifest {
		files, err := s.fetch(ctx, c)
		if err != nil {
			return nil, err
		}
		s.fetched, s.manifest = files, text
	}
	return &past.Files{DataDir: s.fetched.DataDir, Disk: s.fetched.Disk}, nil
}

// choose returns the index of a loaded chain.
func (s *Source) choose(ctx context.Context, all []*chain, since, until past.Moment) (int, error) {
	found := len(all) - 1
	for i, c := range slices.Backward(all) {
		if until.IsLatest() {
			break
		}
		if err := c.load(ctx); isDamage(err) {
			s.warnf("a chain is left out: %v", err)
			continue
		} else if err != nil {
			return 0, err
		}
		if c.endsBefore(until) {
			continue
		}
		if found = i; c.beginsBy(since) {
			break
		}
	}
	c := all[found]
	switch err := c.load(ctx); {
	case isDamage(err) && found > 0:
		return 0, fmt.Errorf("%w (%s)", err, c.nameEarlier(all[found-1]))
	case err != nil:
		return 0, err
	case found > 0 && since != until && !c.beginsBy(since):
		s.warnf("no chain reaches from %s to %s: earlier moments are in %s", since, cmp.Or(until.String(), "now"), all[found-1])
	case found < len(all)-1:
		s.warnf("the newest chain does not have that moment, so an earlier one is read: %s", c)
	}
	return found, nil
}

func (c *chain) endsBefore(m past.Moment) bool {
	return m.Includes(past.Point{Zxid: proto.Zxid(c.Last) + 1, Time: c.Time.Add(time.Millisecond)})
}

func (c *chain) beginsBy(m past.Moment) bool {
	return m.Includes(past.Point{Zxid: proto.Zxid(c.Files[0].Last), Time: c.Files[0].Time})
}

func (s *Source) warnf(format string, args ...any) {
	if s.Warn != nil {
		s.Warn(fmt.Sprintf(format, args...))
	}
}
