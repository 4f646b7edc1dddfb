// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/store"
)

// archive makes the objects with these prefixes unreadable, and fails the test if one is deleted.
func (r *rig) archive(prefixes ...string) {
	r.memory.class = "INTELLIGENT_TIERING" // only a read shows which objects are archived
	r.memory.before = func(call, name string) error {
		switch {
		case !slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) }):
		case call == "get":
			return store.ErrArchived
		case call == "delete":
			r.Errorf("the archived %s is deleted", name)
		}
		return nil
	}
}

func TestArchivedOldChainsBlockNothing(t *testing.T) {
	for _, notesExpired := range []bool{false, true} {
		inMemory(t, func(r *rig) {
			r.runAfter(0, "1")
			r.runAfter(day, "1 2")
			r.runAfter(day, "1 2 3")
			r.serve(late)
			r.opt.Newest = true
			r.runAfter(day, "1 2 3 4")
			all := r.chains()
			maps.DeleteFunc(r.memory.data, func(name string, _ []byte) bool {
				return notesExpired && name < all[3].name && (strings.Contains(name, follows) || strings.Contains(name, historyNote))
			})
			r.archive(all[0].name, all[1].name, all[2].name)
			r.wantRestored("now", "0x43")
			r.wantRestored("0x40", "0x40")
			_, err := r.restored("0x5")
			wantText(r.T, err, "archived")
			if backups, err := r.source().Backups(r.Context()); len(backups) != 4 {
				r.Errorf("verify gets %v, %v", backups, err)
			}
			wantText(r.T, r.runAfter(8*day, "1 2 3 4 5").Warnings, "does not remove archived chains")
			r.runAfter(8*day, "1 2 3 5 6")
		})
	}
}

func TestArchivedNewestChainIsNotReplaced(t *testing.T) {
	inMemory(t, func(r *rig) {
		r.runAfter(0, "1")
		r.runAfter(day, "1 2")
		r.archive(r.chains()[1].name)
		for _, at := range []string{"now", "0x5"} {
			_, err := r.restored(at)
			wantText(r.T, err, "archived")
		}
		r.opt.Unattended = false
		wantText(r.T, r.runAfter(8*day, "1 2 3").Warnings, "new chain with a full backup: the object is archived")
		r.runAfter(8*day, "1 2 3 4")
		r.wantQuestion(2)
	})
}

func TestArchivedFirstManifestIsSuperseded(t *testing.T) {
	inMemory(t, func(r *rig) {
		r.writeOnce()
		r.runAfter(0, "1")
		r.serve(middle)
		r.runAfter(time.Hour, "1")
		r.archive(r.chains()[0].key(manifest.Name))
		r.wantRestored("now", "0x30")
	})
}

func TestChainWithOnlyItsSnapshotArchivedIsKept(t *testing.T) {
	inMemory(t, func(r *rig) {
		r.runAfter(0, "1")
		r.archive(r.chains()[0].key("snapshot."))
		wantText(r.T, r.runAfter(time.Hour, "1 2").Warnings, "new chain with a full backup")
		_, err := r.restored("now")
		must(r.T, err)
		wantText(r.T, r.runAfter(8*day, "1 2 3").Warnings, "does not remove archived chains")
	})
}

// A retrieved object is readable, and is still listed with its storage class.
func TestRetrievedChainIsKept(t *testing.T) {
	for name, tc := range map[string]struct {
		chain       int
		class, want string
	}{
		"Glacier":                 {0, "GLACIER", "1 2 3"},
		"Deep Archive":            {0, "DEEP_ARCHIVE", "1 2 3"},
		"Instant Retrieval":       {0, "GLACIER_IR", "2 3"},
		"replaces no older chain": {1, "GLACIER", "1 2 3"},
	} {
		t.Run(name, func(t *testing.T) {
			inMemory(t, func(r *rig) {
				r.runAfter(0, "1")
				r.runAfter(day, "1 2")
				r.memory.classes = map[string]string{r.chains()[tc.chain].name: tc.class}
				r.runAfter(8*day, tc.want)
			})
		})
	}
}
