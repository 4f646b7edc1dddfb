// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"context"
	"errors"
	"net"
	"strings"
	"syscall"
	"testing"

	"paddock/internal/data/datadir"
	"paddock/internal/data/lineage"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/probe/control"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
)

// The error decides whether a run waits, begins a chain or begins a line.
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
		{"the same ensemble after a gap", purged(), "0x52", ours, ErrGap},
		{"restored", purged(), "0x52", restored, ErrGap},
		{"no lineage", purged(), "0x52", lineage.Lineage{}, ErrGap},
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
