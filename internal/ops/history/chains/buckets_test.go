// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/store"
	"paddock/internal/test/testutil"
)

// writeOnce makes the store refuse to overwrite or to delete, and leaves the retention to it.
func (r *rig) writeOnce() {
	r.opt.KeepFor = 0
	r.memory.before = func(call, name string) error {
		if call == "delete" || (call == "put" && strings.HasSuffix(name, manifest.Name) && r.memory.data[name] != nil) {
			return store.ErrRefused
		}
		return nil
	}
}

// wantNoComplaint allows only the warning that the rig's server gives no answer.
func (r *rig) wantNoComplaint(report Report) {
	r.Helper()
	for _, warning := range report.Warnings {
		wantText(r.T, warning, "no answer")
	}
}

func TestWriteOnceBucket(t *testing.T) {
	inMemory(t, func(r *rig) {
		r.runAfter(0, "1") // as an earlier version has left it
		r.writeOnce()
		for _, state := range [][2]string{{middle, "0x30"}, {middle, "0x30"}, {late, "0x43"}} {
			r.serve(state[0])
			r.runAfter(time.Hour, "1")
			r.wantRestored("now", state[1])
		}
		wantText(r.T, r.chains()[0].manifests(),
			"[backup.json backup-000002.json backup-000003.json backup-000004.json]")

		leftover := &chain{store: r.store, name: "000002-20000101T000000Z-0000"}
		must(r.T, leftover.mark(r.Context()))
		r.wantNoComplaint(r.runAfter(day, "1 2 3"))
		r.wantRestored("now", "0x43")

		r.opt.KeepFor = 7 * day
		testutil.SkipTime(r.T, 8*day)
		report, err := r.try()
		wantText(r.T, err, "leave out --keep-for")
		if len(report.Added) == 0 {
			r.Error("the run has made no backup")
		}
		r.memory.before = nil
		r.runAfter(0, "3 4")
	})
}

func TestNewestManifestCounts(t *testing.T) {
	inMemory(t, func(r *rig) {
		r.runAfter(0, "1")
		r.writeOnce()
		r.runAfter(time.Hour, "1")
		c := r.chains()[0]
		numbered := c.key(numberedName(2))

		// An earlier version does not see the numbered manifest, and has the right to replace the first.
		r.memory.before = nil
		text := r.memory.data[numbered]
		delete(r.memory.data, numbered)
		r.serve(middle)
		r.runAfter(time.Hour, "1")
		r.memory.data[numbered] = text
		r.wantRestored("now", "0x30")

		r.spoil(c, numberedName(2), false)
		_, err := r.restored("now")
		wantText(r.T, err, numberedName(2)+": the manifest is corrupt")
	})
}

// The bucket removes one object after the other, the oldest first. It takes those of the same time in any order.
func TestBucketExpiresObjects(t *testing.T) {
	t.Parallel()
	for _, writeOnce := range []bool{false, true} {
		for _, order := range []int{1, -1} {
			inMemory(t, func(r *rig) {
				r.opt.KeepFor = 0
				if writeOnce {
					r.writeOnce()
				}
				r.runAfter(0, "1")
				r.runAfter(day, "1 2")
				r.serve(middle)
				r.runAfter(day, "1 2 3")
				r.runAfter(day, "1 2 3 4")
				kept := r.chains()[2].begun.Add(time.Second)
				names := slices.SortedFunc(maps.Keys(r.memory.data), func(a, b string) int {
					return cmp.Or(r.memory.written[a].Compare(r.memory.written[b]), order*cmp.Compare(a, b))
				})
				for _, name := range names {
					if r.memory.written[name].After(kept) {
						break
					}
					delete(r.memory.data, name)
					if all, err := Histories(r.Context(), r.store); len(all) != 1 {
						r.Fatalf("without %s, the histories are %v: %v", name, all, err)
					}
					r.wantRestored("now", "0x30")
					r.wantRestored("0x20", "0x20")
				}
				r.wantNoComplaint(r.runAfter(time.Hour, "3 4"))
			})
		}
	}
}

func TestPartlyExpiredChainIsSkipped(t *testing.T) {
	inMemory(t, func(r *rig) {
		r.runAfter(0, "1")
		r.serve(late)
		r.opt.Newest = true
		r.runAfter(day, "1 2")
		old, newest := r.chains()[0], r.chains()[1]
		expire := func(c *chain, prefix string) {
			maps.DeleteFunc(r.memory.data, func(name string, _ []byte) bool {
				return strings.HasPrefix(name, c.key(prefix))
			})
		}
		s, warnings := r.source(), ""
		s.Warn = func(text string) { warnings += text }
		wantChecked := func(want ...*chain) {
			r.Helper()
			backups, err := s.Backups(r.Context())
			must(r.T, err)
			if !slices.EqualFunc(backups, want, func(b Backup, c *chain) bool { return b.Path == c.String() }) {
				r.Errorf("a check gets %v, want %v", backups, want)
			}
		}
		expire(old, "snapshot.0")
		wantChecked(old, newest) // with its notes, the chain is damaged
		expire(old, historyNote)
		wantChecked(newest)

		warnings = ""
		files, err := s.Open(r.Context(), r.moment("0x5"), r.moment("0x40"))
		must(r.T, err)
		wantText(r.T, files.DataDir, newest.name)
		wantText(r.T, warnings, fmt.Sprint(old, " has partly expired"))

		expire(newest, historyNote)
		expire(newest, "snapshot.")
		wantChecked(newest)
		_, err = r.restored("now")
		wantText(r.T, err, "is missing")
	})
}

func TestRefusedObjectThatIsNotListedIsMissing(t *testing.T) {
	inMemory(t, func(r *rig) {
		r.runAfter(0, "1")
		r.spoil(r.chains()[0], "log.f", true)
		r.memory.before = func(call, name string) error {
			if call == "get" && r.memory.data[name] == nil {
				return store.ErrRefused
			}
			return nil
		}
		wantText(r.T, r.runAfter(time.Hour, "1 2").Warnings, "is missing")
	})
}
