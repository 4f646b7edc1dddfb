// SPDX-License-Identifier: Apache-2.0

package past

import (
	"errors"
	"regexp"
	"testing"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// fuzzyStart has a first snapshot that shows two later transactions, and then a gap.
func fuzzyStart(t *testing.T) *Files {
	s := newStage(t, true)
	for i, op := range []string{"+/a", "1/a", "2/a", "+/b", "+/c", "+/d", "+/e", "+/f"} {
		z := proto.Zxid(i + 1)
		switch s.log(z, int64(z)*10, op); z {
		case 3:
			s.snapshot(1, 35)
		case 7:
			s.snapshot(7, 75)
		}
	}
	s.remove("snapshot.0", "log.1", "log.6", "log.7")
	return s.Files
}

func TestNamedMomentsCanBeTypedBack(t *testing.T) {
	for name, f := range map[string]*Files{"staged": fuzzyStart(t), "fuzzy-end-state": recorded(t, "fuzzy-end-state"),
		"fuzzy-mixed": recorded(t, "fuzzy-mixed"), "snapshot-gz": recorded(t, "snapshot-gz"),
		"with a gap": recorded(t, "rolled-standalone", "log.21"), "a member": recorded(t, "ensemble-5/server5")} {
		_, err := f.Resolve(t.Context(), AtZxid(0x7777))
		if !errors.Is(err, ErrNotCovered) {
			t.Fatalf("%s: %v", name, err)
		}
		src, failure := storage.OpenSource(vfs.OS, f.DataDir, "")
		must(t, failure)
		reach, failure := src.Reach(time.Now()) // the doctor's line
		must(t, failure)
		named := regexp.MustCompile(`0x[0-9a-f]+|\d{4}-[-\d:.T]+Z`).FindAllString(err.Error(), -1)[1:]
		for _, text := range append(named, Stamp(reach.From.UnixMilli())) {
			var m Moment
			must(t, m.Set(text))
			if _, err := contents(t, f, m); err != nil {
				t.Errorf("%s, the tree at %s: %v", name, text, err)
			}
			must(t, f.History(t.Context(), Query{Since: m, Until: m}, nil, func(Change, Author) error { return nil }, func(g Gap) error {
				t.Errorf("%s, the changes at %s: a gap from %s to %s", name, text, g.After, g.Before)
				return nil
			}))
		}
	}
}

// A restore on a single server takes the next zxid.
func TestGapOfOneTransaction(t *testing.T) {
	s := newStage(t, true)
	s.log(1, 10, "+/a")
	s.snapshot(2, 20)
	s.log(3, 30, "+/b")
	s.wantChanges(Query{Since: AtZxid(2)}, "0x1 0x3", "create /b")
	s.wantChanges(Query{Since: AtZxid(2), typed: true}, "create /b")
	s.wantWarning("changes are available only after 0x2")
}
