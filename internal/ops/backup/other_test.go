// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"errors"
	"testing"

	"paddock/internal/data/lineage"
	"paddock/internal/data/storage"
	"paddock/internal/ops/control"
	"paddock/internal/ops/past"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
)

// A schedule begins a new chain only after ErrOtherHistory.
func TestServerThatDoesNotContinueTheBackup(t *testing.T) {
	behind := func() string {
		return recorded(t, "rolled-standalone", "log.f", "log.21", "log.31", "log.44", "log.53", "log.5e",
			"snapshot.1f", "snapshot.2f", "snapshot.42", "snapshot.51", "snapshot.5c")
	}
	purged := func() string {
		return recorded(t, "rolled-standalone", "log.1", "log.f", "log.21", "snapshot.0", "snapshot.d", "snapshot.1f", "snapshot.2f")
	}
	ours, theirs := lineage.Lineage{ID: "00000000000000aa", Settled: true}, lineage.Lineage{ID: "00000000000000bb", Settled: true}
	restored := theirs
	restored.Origin = lineage.Exact(lineage.Restored, 0x42, 1)
	for _, c := range []struct {
		name, dir, zxid string
		note            lineage.Lineage
		want            error
	}{
		{"emptied", behind(), "0xe", lineage.Lineage{}, ErrOtherHistory},
		{"lags", behind(), "0xe", ours, errLags},
		{"another ensemble after a gap", purged(), "0x52", theirs, ErrOtherHistory},
		{"the same ensemble after a gap", purged(), "0x52", ours, nil},
		{"restored", purged(), "0x52", restored, nil},
		{"no lineage", purged(), "0x52", lineage.Lineage{}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			first, dir := early(t), t.TempDir()
			must(t, storage.WriteLineage(vfs.OS, first, ours))
			backUp(t, ofDir(first), dir)
			must(t, storage.WriteLineage(vfs.OS, c.dir, c.note))
			opt := ofDir(c.dir)
			opt.Srvr = answering(t, new("Mode: standalone\nZxid: "+c.zxid))
			if _, err := ToDir(t.Context(), opt, dir); !errors.Is(err, c.want) {
				t.Errorf("got %v, want %v", err, c.want)
			}
		})
	}
}

func TestOnlineRefusesTwoLeaders(t *testing.T) {
	t.Parallel()
	a, b := servertest.Start(t, settings()), servertest.Start(t, settings())
	create(t, a, "/kept")
	both := control.Admin{Servers: []string{startAdmin(t, a), startAdmin(t, b)}, Authorization: "ip"}
	_, err := RestoreOnline(t.Context(), &past.Files{DataDir: early(t)}, past.Moment{}, both, false)
	wantError(t, err, "both lead")
	wantChildren(t, "kept", a)
}
