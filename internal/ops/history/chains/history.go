// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"paddock/internal/ops/evidence"
	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/provenance"
	"paddock/internal/ops/history/store"
	"paddock/proto"
)

// A line is chains that one ensemble has written. Each was begun by a server that had the end of another.
type line struct {
	name   string   // that of its first chain, even after that is removed
	chains []*chain // oldest first
	head   *chain   // the newest that has a manifest, loaded; nil if none has, or if that one is archived
}

func (l *line) newest() *chain { return l.chains[len(l.chains)-1] }

// highest returns the highest zxid in the chains that are loaded. The head is one of them.
func (l *line) highest() (z proto.Zxid) {
	for _, c := range l.chains {
		if c.Manifest != nil {
			z = max(z, proto.Zxid(c.Last))
		}
	}
	return z
}

// archived reports whether the end of the line is unknown because its manifest is archived.
func (l *line) archived() bool {
	return l.head == nil && slices.ContainsFunc(l.chains, func(c *chain) bool { return c.archived })
}

// blank reports whether the line has not a single transaction. Any young server passes through its end.
func (l *line) blank() bool {
	if l.head == nil {
		return false
	}
	last := proto.Zxid(l.head.Last)
	return last.Counter() == 0 && last.Epoch() <= 1
}

// A history is a line, and the lines that have continued its data after a gap in the logs, as a restore makes one.
type history struct {
	lines []*line // oldest first
	// replaced are the lines of what its server had before, such as the empty tree of a new cluster.
	// They expire with the history, but no moment is read from them.
	replaced []*line
}

func (h *history) name() string { return h.lines[0].name }

func (h *history) last() *line { return h.lines[len(h.lines)-1] }

// lastAlive is zero if no chain has a manifest, since no run can continue such chains.
func (h *history) lastAlive() (t time.Time) {
	for _, l := range h.lines {
		if l.head != nil && l.head.LastAlive().After(t) {
			t = l.head.LastAlive()
		}
		if l.archived() && l.newest().lastWritten().After(t) {
			t = l.newest().lastWritten()
		}
	}
	return t
}

func chainsOf(lines ...*line) (all []*chain) {
	for _, l := range lines {
		all = append(all, l.chains...)
	}
	slices.SortFunc(all, func(a, b *chain) int { return cmp.Compare(a.name, b.name) })
	return all
}

// A target is the content of a store.
type target struct {
	all       []*chain // with the unfinished ones
	top       *chain
	lines     []*line    // oldest first
	histories []*history // oldest first
}

// survey lists the chains in s, and groups them. It begins again if a run removes a chain meanwhile.
func survey(ctx context.Context, s store.Store) (*target, error) {
	const attempts = 5
	for i := 1; ; i++ {
		all, top, err := list(ctx, s)
		var lines []*line
		if err == nil {
			lines, err = linesOf(ctx, finished(all))
		}
		if err == nil {
			return &target{all, top, lines, historiesOf(lines)}, nil
		}
		if !errors.Is(err, errVanished) || i == attempts {
			return nil, err
		}
	}
}

// lineOf returns the line with the chain of this name, or nil.
func lineOf(lines []*line, name string) *line {
	for _, l := range lines {
		if slices.ContainsFunc(l.chains, func(c *chain) bool { return c.name == name }) {
			return l
		}
	}
	return nil
}

// historyOf returns the history that has l, or has replaced it. It returns nil for nil.
func (t *target) historyOf(l *line) *history {
	for _, h := range t.histories {
		if slices.Contains(h.lines, l) || slices.Contains(h.replaced, l) {
			return h
		}
	}
	return nil
}

// others returns the histories but that of own, which may be nil.
func (t *target) others(own *line) []*history {
	ours := t.historyOf(own)
	return slices.DeleteFunc(slices.Clone(t.histories), func(h *history) bool { return h == ours })
}

// unarchived returns the histories that a server can be compared with.
func (t *target) unarchived() []*history {
	return slices.DeleteFunc(slices.Clone(t.histories), func(h *history) bool { return h.last().archived() })
}

// linesOf groups chains, which are in the order of their names.
func linesOf(ctx context.Context, chains []*chain) (lines []*line, err error) {
	sets := nameSets{}
	for i, c := range chains {
		for _, name := range slices.Concat(c.notes(follows), c.notes(historyNote)) {
			sets.join(c.name, name)
		}
		if c.name == topName { // only its manifest says when it began
			if _, err := c.readable(ctx); err != nil {
				return nil, err
			}
		}
		if c.isNoted() {
			continue
		}
		for _, earlier := range chains[:i] {
			same, err := sameByManifests(ctx, earlier, c)
			if err != nil {
				return nil, err
			}
			if same {
				sets.join(c.name, earlier.name)
			}
		}
	}
	if err := joinExpired(ctx, chains, sets); err != nil {
		return nil, err
	}
	byName := map[string]*line{}
	for _, c := range chains {
		name := sets.first(c.name)
		if byName[name] == nil {
			byName[name] = &line{name: name}
			lines = append(lines, byName[name])
		}
		byName[name].chains = append(byName[name].chains, c)
	}
	for _, l := range lines {
		if l.head, err = newestReadable(ctx, l.chains); err != nil {
			return nil, err
		}
	}
	return lines, nil
}

// nameSets are disjoint sets of the names of chains. Each name leads to an earlier one of its set.
type nameSets map[string]string

func (s nameSets) first(name string) string {
	for s[name] != "" {
		name = s[name]
	}
	return name
}

func (s nameSets) join(a, b string) {
	a, b = s.first(a), s.first(b)
	if a != b {
		s[max(a, b)] = min(a, b)
	}
}

// sameByManifests is for the chains of earlier versions, which noted nothing when damage or another
// run made them begin a chain. One settled lineage or one log in common shows the same ensemble.
func sameByManifests(ctx context.Context, a, b *chain) (bool, error) {
	for _, c := range []*chain{a, b} {
		if ok, err := c.readable(ctx); !ok {
			return false, err
		}
	}
	isInBoth := func(f manifest.File) bool {
		return f.IsLog() && slices.ContainsFunc(b.Files, func(g manifest.File) bool { return f.SHA256 == g.SHA256 })
	}
	found := evidence.Compare(evidence.Evidence{
		Common: slices.ContainsFunc(a.Files, isInBoth),
		Files:  provenance.LineageOfBackup(a.Manifest),
		Server: provenance.LineageOfBackup(b.Manifest),
	})
	return found.For(evidence.JoinHistory) == evidence.Accept, nil
}

func newestReadable(ctx context.Context, chains []*chain) (*chain, error) {
	for _, c := range slices.Backward(chains) {
		if ok, err := c.readable(ctx); err != nil || c.archived {
			return nil, err
		} else if ok {
			return c, nil
		}
	}
	return nil, nil
}
