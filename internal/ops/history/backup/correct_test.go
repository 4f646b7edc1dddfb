// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"paddock/internal/ops/history/past"
	"paddock/internal/ops/probe/control"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/proto"
)

func TestWrongRestoreToADirectoryIsCorrected(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s, dir := servertest.Start(t, settings()), t.TempDir()
		first, second, _ := create(t, s, "/first"), create(t, s, "/second"), create(t, s, "/third")
		backUp(t, ofServer(t, s), dir)
		empty(t, s)
		restore := func(z proto.Zxid, dryRun bool) (Restore, error) {
			return RestoreDir(t.Context(), &past.Files{DataDir: dir}, past.AtZxid(z), s.DataDir, "", RestoreOptions{DryRun: dryRun})
		}
		restoreDir(t, dir, past.Moment{}, s.DataDir)
		restoreDir(t, dir, past.AtZxid(first), s.DataDir)
		must(t, s.Start())
		wantChildren(t, "first", s) // a look is no write
		_, err := restore(second, true)
		wantError(t, err, "in use by another paddock server")
		wantError(t, err, "first stop and wipe every server, or restore online with --admin")
		must(t, s.Stop())

		before := names(t, filepath.Join(s.DataDir, versionDir))
		if r, err := restore(second, true); err != nil || !r.Replaced || r.GivenUp != 2 || r.Zxid != second || names(t, filepath.Join(s.DataDir, versionDir)) != before {
			t.Errorf("the dry run: %#v, %v", r, err)
		}
		restoreDir(t, dir, past.AtZxid(second), s.DataDir)
		must(t, s.Start())
		wantChildren(t, "first second", s)
		create(t, s, "/new")
		must(t, s.Stop())
		for _, dryRun := range []bool{true, false} {
			_, err = restore(first, dryRun)
			wantError(t, err, "move that directory away")
		}
	})
}

func TestRestoreSparesADirectoryThatApacheMayUse(t *testing.T) {
	from, to, later := early(t), t.TempDir(), time.Now().Add(time.Minute)
	restoreDir(t, from, past.Moment{}, to)
	must(t, os.Chtimes(filepath.Join(to, versionDir, "snapshot.21"), later, later))
	_, err := RestoreDir(t.Context(), &past.Files{DataDir: from}, past.Moment{}, to, "", RestoreOptions{})
	wantError(t, err, "is not empty")
}

func TestDryRunCreatesNothing(t *testing.T) {
	parent := t.TempDir()
	r, err := RestoreDir(t.Context(), &past.Files{DataDir: early(t)}, past.AtZxid(0x1d), filepath.Join(parent, "new"), "", RestoreOptions{DryRun: true})
	if err != nil || r.GivenUp != 3 || r.Replaced || names(t, parent) != "" {
		t.Errorf("%#v, %v, with %s", r, err, names(t, parent))
	}
}

func TestWrongRestoreOfAnEnsembleIsCorrected(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e, dir, to := servertest.NewEnsemble(t, "ppp", settings()), t.TempDir(), control.Admin{Dial: testnet.NetDial(t), Authorization: "ip"}
		e.Start()
		leader := e.Server(e.Leader())
		first, second := create(t, leader, "/first"), create(t, leader, "/second")
		backUp(t, ofServer(t, leader), dir)
		third := create(t, leader, "/third")
		for _, s := range e.Servers {
			to.Servers = append(to.Servers, startAdmin(t, s))
		}
		r, err := RestoreOnline(t.Context(), &past.Files{DataDir: dir}, past.AtZxid(first), to, RestoreOptions{DryRun: true})
		if err != nil || r.Target != to.Servers[leader.ID-1] || r.From != third || r.GivenUp != int64(third-first) || r.HadZnodes != r.Znodes+2 {
			t.Errorf("the dry run: %#v, %v", r, err)
		}
		wantChildren(t, "first second third", leader)
		for _, step := range []struct {
			from string
			at   proto.Zxid
		}{{dir, first}, {dir, second}, {leader.DataDir, third}} {
			_, err := RestoreOnline(t.Context(), &past.Files{DataDir: step.from}, past.AtZxid(step.at), to, RestoreOptions{})
			must(t, err)
		}
		e.Leader()
		wantChildren(t, "first second third", e.Servers...)
	})
}

func TestSnapshotAfterARestoreKeepsItsTime(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, settings())
		kept, _ := create(t, s, "/kept"), create(t, s, "/undone")
		files := &past.Files{DataDir: s.DataDir}
		_, err := RestoreOnline(t.Context(), files, past.AtZxid(kept), control.Admin{Dial: testnet.NetDial(t), Authorization: "ip", Servers: []string{startAdmin(t, s)}}, RestoreOptions{})
		must(t, err)
		restored, err := files.Resolve(t.Context(), past.Moment{})
		must(t, err)
		path, then := filepath.Join(s.DataDir, versionDir, fmt.Sprintf("snapshot.%x", int64(restored.Zxid))), time.Now().Add(-time.Hour).Truncate(time.Second)
		must(t, os.Chtimes(path, then, then))
		f, _, _, err := s.Local().Backup()
		must(t, err)
		f.Close()
		if p, err := files.Resolve(t.Context(), past.Moment{}); err != nil || p.Zxid != restored.Zxid || !p.Time.Equal(then) {
			t.Errorf("%s is dated %s, want %s (%v)", restored.Zxid, p, then, err)
		}
	})
}
