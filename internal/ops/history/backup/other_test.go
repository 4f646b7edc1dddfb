// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"context"
	"errors"
	"maps"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"paddock/internal/data/datadir"
	"paddock/internal/data/lineage"
	"paddock/internal/data/storage"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/probe/control"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/proto"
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
		{"lags", behind(), "0xe", ours, ErrLags},
		{"another ensemble after a gap", purged(), "0x52", theirs, ErrOtherHistory},
		{"the same ensemble after a gap", purged(), "0x52", ours, nil},
		{"restored", purged(), "0x52", restored, nil},
		{"no lineage", purged(), "0x52", lineage.Lineage{}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				first, dir := early(t), t.TempDir()
				must(t, datadir.WriteLineage(vfs.OS, first, ours))
				backUp(t, ofDir(first), dir)
				must(t, datadir.WriteLineage(vfs.OS, c.dir, c.note))
				opt := ofDir(c.dir)
				opt.Srvr = answering(t, new("Mode: standalone\nZxid: "+c.zxid))
				if _, err := ToDir(t.Context(), opt, dir); !errors.Is(err, c.want) {
					t.Errorf("got %v, want %v", err, c.want)
				}
			})
		})
	}
}

// Single servers and Apache's have no lineage.
func TestGapNeedsAZnodeInCommon(t *testing.T) {
	for _, c := range []struct {
		name          string
		backedUp      string // a znode of the server that is backed up
		other, remove bool   // the second run reads another server; the znode is removed before it
		want          error
	}{
		{name: "the same server", backedUp: "/a"},
		{name: "another server with the same znode at the same zxid", backedUp: "/a", other: true, want: ErrOtherHistory},
		{name: "all is gone", backedUp: "/a", remove: true, want: ErrOtherHistory},
		{name: "the backup is empty", other: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			first, dir := t.TempDir(), t.TempDir()
			write := func(dir string, z proto.Zxid, path string, czxid proto.Zxid, ctime int64) {
				store, err := storage.Open(storage.Options{FS: vfs.OS, DataDir: dir, AutocreateDir: true})
				must(t, err)
				defer store.Close()
				s, err := store.CreateSnapshot(z)
				must(t, err)
				s.Sessions(0, maps.All(map[int64]int32{}))
				s.ACLs(0, maps.All(map[int64][]proto.ACL{}))
				must(t, s.Node(nil, nil, -1, &proto.StatPersisted{}))
				if path != "" {
					must(t, s.Node([]byte(path), nil, -1, &proto.StatPersisted{Czxid: czxid, Mzxid: czxid, Pzxid: czxid, Ctime: ctime}))
				}
				_, _, err = s.Finish(z, nil)
				must(t, err)
			}
			write(first, 5, c.backedUp, 2, 1000)
			backUp(t, ofDir(first), dir)
			second := t.TempDir()
			switch {
			case c.other:
				write(second, 9, "/a", 2, 1001)
			case c.remove:
				write(second, 9, "/b", 7, 2000)
			default:
				write(second, 9, "/a", 2, 1000)
			}
			_, err := ToDir(t.Context(), ofDir(second), dir)
			if _, missing := os.Stat(filepath.Join(dir, "snapshot.9")); !errors.Is(err, c.want) || (missing == nil) != (err == nil) {
				t.Errorf("got %v, want %v; the new snapshot: %v", err, c.want, missing)
			}
		})
	}
}

func TestOnlineWarnsOfAnotherEnsemble(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, settings())
		to := control.Admin{Dial: testnet.NetDial(t), Servers: []string{startAdmin(t, s)}, Authorization: "ip"}
		for _, hasData := range []bool{false, true} {
			if hasData {
				create(t, s, "/own")
			}
			warned := false
			files := &past.Files{DataDir: early(t), Warn: func(text string) { warned = strings.Contains(text, "another ensemble") }}
			_, err := RestoreOnline(t.Context(), files, past.Moment{}, to, RestoreOptions{DryRun: true})
			if err != nil || warned != hasData {
				t.Errorf("with data: %v; a warning: %v; %v", hasData, warned, err)
			}
		}
	})
}

func TestOnlineSaysWhereAnAdminServerListens(t *testing.T) {
	refuse := func(context.Context, string, string) (net.Conn, error) { return nil, syscall.ECONNREFUSED }
	_, err := RestoreOnline(t.Context(), nil, past.Moment{}, control.Admin{Dial: refuse, Servers: []string{"zk1:8080", "zk2:8080"}}, RestoreOptions{})
	wantError(t, err, "own host, with --admin localhost:8080")
}

func TestOnlineRefusesTwoLeaders(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		a, b := servertest.Start(t, settings()), servertest.Start(t, settings())
		create(t, a, "/kept")
		both := control.Admin{Dial: testnet.NetDial(t), Servers: []string{startAdmin(t, a), startAdmin(t, b)}, Authorization: "ip"}
		_, err := RestoreOnline(t.Context(), &past.Files{DataDir: early(t)}, past.Moment{}, both, RestoreOptions{})
		wantError(t, err, "both lead")
		wantChildren(t, "kept", a)
	})
}
