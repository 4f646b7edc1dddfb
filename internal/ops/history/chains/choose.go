// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"paddock/internal/ops/history/store"
)

// IsTarget reports whether name is a URL, a directory of chains, or a copy of a chain from S3.
func IsTarget(name string) bool {
	entries, _ := os.ReadDir(name)
	return store.IsURL(name) || slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		return e.IsDir() && chainName.MatchString(e.Name()) || firstPiece.MatchString(e.Name())
	})
}

// In reports whether name is a target, or DESTINATION@SERIES.
func In(name string) bool {
	if _, err := os.Stat(name); err != nil {
		name, _ = cutHistory(name)
	}
	return IsTarget(name)
}

var chainNumber = regexp.MustCompile(`^\d{1,6}$`)

// cutHistory splits DESTINATION@SERIES. SERIES is the name or the number of a chain, and "" for any other name.
func cutHistory(name string) (target, history string) {
	i := strings.LastIndexByte(name, '@')
	if history = name[i+1:]; i > 0 && (chainName.MatchString(history) || chainNumber.MatchString(history)) {
		return name[:i], history
	}
	return name, ""
}

// CheckNoHistory refuses DESTINATION@SERIES as the name of a whole target. A backup into a new place of that
// name would hide the history, and a restore would then read the wrong ensemble's data.
func CheckNoHistory(ctx context.Context, name string) error {
	if _, history := cutHistory(name); history == "" {
		return nil
	}
	s := &Source{Name: name}
	t, err := s.survey(ctx)
	if err != nil || s.history == "" || len(t.all) == 0 {
		return nil // the command itself reports a store that fails
	}
	return fmt.Errorf("%s selects one ensemble's backups, and can be used only for reading. "+
		"Specify the whole backup destination, %s",
		name, t.top)
}

// connect opens the store, once. A place that has @1 in its own name stays readable.
func (s *Source) connect(ctx context.Context) error {
	if s.store != nil {
		return nil
	}
	opened, err := store.Open(ctx, s.Name)
	if err != nil {
		return err
	}
	if place, history := cutHistory(s.Name); history != "" {
		objects, folders, _ := opened.List(ctx, "") // the key may have no right there
		if len(objects)+len(folders) == 0 {
			s.history = history
			opened, err = store.Open(ctx, place)
		}
	}
	if err == nil {
		s.store = opened
	}
	return err
}

// ErrSeveralHistories means that a source must be named as DESTINATION@SERIES.
var ErrSeveralHistories = errors.New("histories of different ensembles")

// several lists the histories of t. The newest would be a guess: it may be that of an empty replacement, or of a copy.
func (t *target) several() error {
	return fmt.Errorf("%s holds %d %w:%s\nname one, as in --from %s@SERIES",
		t.top, len(t.histories), ErrSeveralHistories, describe(t.histories), strings.TrimSuffix(t.top.String(), "/"))
}

// choose returns the history that has the line or the chain with this name or number. "" stands for the only one.
func (t *target) choose(name string) (*history, error) {
	if name == "" && len(t.histories) > 1 {
		return nil, t.several()
	}
	number, _ := strconv.Atoi(name)
	matches := func(other string) bool {
		return name == "" || other == name || strings.HasPrefix(other, fmt.Sprintf("%06d-", number))
	}
	named := func(l *line) bool {
		return matches(l.name) || slices.ContainsFunc(l.chains, func(c *chain) bool { return matches(c.name) })
	}
	var found []*history
	for _, h := range t.histories {
		if slices.ContainsFunc(h.lines, named) {
			found = append(found, h)
		}
		for _, l := range h.replaced {
			if name != "" && named(l) {
				found = append(found, &history{lines: []*line{l}})
			}
		}
	}
	switch len(found) {
	case 0:
		return nil, fmt.Errorf("%s has no backup series %s; it has %d others:%s",
			t.top, name, len(t.histories), describe(t.histories))
	case 1:
		return found[0], nil
	}
	return nil, fmt.Errorf("%s has several backup chains with the number %s; specify one of these full names:%s",
		t.top, name, describe(found))
}
