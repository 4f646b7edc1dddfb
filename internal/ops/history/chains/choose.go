// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/store"
)

// isTarget reports whether name is a URL, a directory with chain folders, a copy of a chain from S3, or an
// unfinished chain. The files of any other directory can be read as they are.
func isTarget(name string) bool {
	entries, _ := os.ReadDir(name)
	return store.IsURL(name) || slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		isFolder := e.IsDir() && chainName.MatchString(e.Name())
		isUnfinished := e.Name() == marker && !hasManifest(name)
		return isFolder || isUnfinished || firstPiece.MatchString(e.Name())
	})
}

func hasManifest(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, manifest.Name))
	return err == nil
}

// In reports whether name needs a Source: it is a target, DESTINATION@SERIES or DESTINATION/000000.
func In(name string) bool {
	if _, err := os.Stat(name); err == nil {
		return isTarget(name)
	}
	place, _ := cutPart(name)
	return isTarget(place) || hasManifest(place)
}

// cutPart splits DESTINATION@SERIES and DESTINATION/000000. part keeps its first character, and is "" for other names.
func cutPart(name string) (place, part string) {
	for _, separator := range []string{"/", string(filepath.Separator)} {
		if place, ok := strings.CutSuffix(name, separator+topName); ok {
			return place, "/" + topName
		}
	}
	i := strings.LastIndexByte(name, '@')
	if history := name[i+1:]; i > 0 && (chainName.MatchString(history) || chainNumber.MatchString(history)) {
		return name[:i], name[i:]
	}
	return name, ""
}

var chainNumber = regexp.MustCompile(`^\d{1,6}$`)

// CheckNoHistory refuses DESTINATION@SERIES or DESTINATION/000000 as a target. A backup into a new place of that
// name would hide those chains, and a restore would then read the wrong ensemble's data.
func CheckNoHistory(ctx context.Context, name string) error {
	if _, part := cutPart(name); part == "" {
		return nil
	}
	s := &Source{Name: name}
	t, err := s.survey(ctx)
	if err != nil || len(t.all) == 0 {
		return nil // the command itself reports a store that fails
	}
	if selects := s.history != "" || s.onlyTop && t.all[0].name == topName; !selects {
		return nil
	}
	return fmt.Errorf("%s selects a part of the backups, and can be used only for reading. "+
		"Specify the whole backup destination, %s",
		name, t.top)
}

// connect opens the store, once. A place that has @1 or 000000 in its own name stays readable.
func (s *Source) connect(ctx context.Context) error {
	if s.store != nil {
		return nil
	}
	opened, err := store.Open(ctx, s.Name)
	if err != nil {
		return err
	}
	if place, part := cutPart(s.Name); part != "" {
		objects, folders, _ := opened.List(ctx, "") // the key may have no right there
		if len(objects)+len(folders) == 0 {
			if history, ok := strings.CutPrefix(part, "@"); ok {
				s.history = history
			} else {
				s.onlyTop = true
			}
			opened, err = store.Open(ctx, place)
		}
	}
	if err == nil {
		s.store = opened
	}
	return err
}

// ErrSeveralHistories means that a source must be named as DESTINATION@SERIES.
var ErrSeveralHistories = errors.New("backup series of different ensembles")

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
	number, notNumber := strconv.Atoi(name)
	matches := func(other string) bool {
		return name == "" || other == name || notNumber == nil && strings.HasPrefix(other, fmt.Sprintf("%06d", number))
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
