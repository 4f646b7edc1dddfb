// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"paddock/internal/test/servertest/process"
	"paddock/internal/test/storetest"
	"paddock/zk"
)

// create writes a znode at a server.
func (p *pods) create(id int, path string) {
	p.t.Helper()
	ctx, c := p.client(id)
	defer c.Close()
	_, err := c.Create(ctx, path, nil, zk.OpenACL, 0)
	must(p.t, err)
}

// hold checks the children of the root at each server.
func (p *pods) hold(children string, ids ...int) {
	p.t.Helper()
	p.serve(ids...)
	for _, id := range ids {
		out, err := paddock("cli", "-server", p.all[id].addr, "ls", "/").CombinedOutput()
		if err != nil || !strings.Contains(string(out), "["+children+", zookeeper]") {
			p.t.Fatalf("server %d has %s, want %s: %v", id, out, children, err)
		}
	}
}

// scheduledBackup makes one run as the chart's container beside a server does.
func (p *pods) scheduledBackup(id int, target string) (string, error) {
	dir := p.all[id].dir
	cmd := paddock("backup", target, "--from", dir+"/data,"+dir+"/data/log", "--server", p.all[id].addr, "--keep-for=7d")
	cmd.Env = append(os.Environ(), p.env...)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func TestNewEnsembleBeginsWithBackup(t *testing.T) {
	const target = storetest.Bucket + "/zk"
	p := newPods(t, 3)
	var bucket storetest.Memory
	var breaks atomic.Bool
	store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if breaks.Load() && strings.Contains(r.URL.Path, "/log.") {
			storetest.Refuse(w, http.StatusForbidden, "AccessDenied")
			return
		}
		bucket.ServeHTTP(w, r)
	}))
	t.Cleanup(store.Close)
	p.env = storetest.Environ(store.URL)
	p.found(1, 2, 3)
	if out, err := p.scheduledBackup(1, target); err != nil {
		t.Fatal(out)
	}
	p.lose(1, 2, 3)

	// The download fails half way, and the new servers' own backups add nothing meanwhile.
	p.stay = true
	p.env = append(p.env, "ZOO_RESTORE_FROM="+target)
	breaks.Store(true)
	p.start(1, 2, 3)
	p.waits(1, "returned AccessDenied")
	p.kill(1)
	for id := 1; id <= 3; id++ {
		if mode := process.Mode(p.all[id].addr); mode != "" {
			t.Fatalf("server %d serves as %s", id, mode)
		}
		if out, err := p.scheduledBackup(id, storetest.Bucket+"/own"); err == nil {
			t.Fatalf("server %d, which waits, is backed up: %s", id, out)
		}
	}
	p.start(1)
	breaks.Store(false)
	p.hold("kept", 1, 2, 3)
	for id := 2; id <= 3; id++ {
		if strings.Contains(p.log(id), "restoring the backup") {
			t.Errorf("server %d has made a download of its own", id)
		}
	}
	p.create(1, "/later")
	if out, err := p.scheduledBackup(1, target); err != nil {
		t.Fatal(out)
	}
	p.create(1, "/unsaved")

	// The first server loses its disk and its record, and all restart.
	p.lose(1)
	must(t, os.RemoveAll(p.all[1].dir+"/conf"))
	p.kill(2, 3)
	p.start(1, 2, 3)
	p.hold("kept, later, unsaved", 1, 2, 3)
	if strings.Contains(p.log(1), "restoring the backup") {
		t.Error("a member that has lost its disk restores the backup")
	}

	// After the loss of all data, an operator decides.
	p.lose(1, 2, 3)
	must(t, os.RemoveAll(p.all[1].dir+"/conf"))
	must(t, os.Remove(p.all[2].dir+"/conf/zoo.cfg"))
	p.hasty = true
	p.start(1, 2, 3)
	p.waits(1, "this is not the first installation")
}

func TestNewSingleServerBeginsWithBackup(t *testing.T) {
	for _, standalone := range []bool{true, false} {
		t.Run(fmt.Sprint("standalone=", standalone), func(t *testing.T) {
			p := newPods(t, 1)
			p.found(1) // the zxids 1 to 3
			p.create(1, "/unwanted")
			backup, late := p.backup(1), filepath.Join(t.TempDir(), "late")
			p.lose(1)

			p.env = []string{"ZOO_RESTORE_FROM=" + late, "ZOO_RESTORE_AT=0x3", fmt.Sprint("ZOO_STANDALONE_ENABLED=", standalone)}
			p.start(1)
			p.waits(1, "failed to restore the backup")
			if out, err := p.scheduledBackup(1, t.TempDir()); err == nil {
				t.Fatalf("a server that waits is backed up: %s", out)
			}
			must(t, os.Rename(backup, late))
			p.hold("kept", 1)
			p.create(1, "/later")
			p.env = append(p.env, "ZOO_RESTORE_AT=invalid") // only a first start reads it
			p.roll(1)
			p.hold("kept, later", 1)
		})
	}
}

func TestRestoreAtFirstStartEndsSessions(t *testing.T) {
	p := newPods(t, 1)
	p.found(1)
	ctx, holder := p.client(1)
	_, err := holder.Create(ctx, "/lock", nil, zk.OpenACL, zk.Ephemeral)
	must(t, err)
	backup := p.backup(1)
	holder.Close()
	p.lose(1)

	p.env = []string{"ZOO_RESTORE_FROM=" + backup}
	p.start(1)
	p.hold("kept", 1)
}

func TestRefusedContainerLeavesNoSettings(t *testing.T) {
	p := newPods(t, 1)
	p.stay = true
	p.env = []string{"ZOO_CFG_acl_subtrees=/a#b"}
	cmd := p.command(1)
	if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != 2 {
		t.Fatalf("%v: %s", cmd.ProcessState, out)
	}
	if text, err := os.ReadFile(p.all[1].dir + "/conf/zoo.cfg"); err == nil {
		t.Errorf("this file would win over the corrected variables:\n%s", text)
	}
}

func TestWrongRestoreVariables(t *testing.T) {
	p := newPods(t, 3)
	p.plain = []int{1}
	for variables, want := range map[string]string{
		"ZOO_RESTORE_AT=1h":                          "ZOO_RESTORE_AT needs ZOO_RESTORE_FROM",
		"ZOO_RESTORE_FROM=-":                         "cannot be standard input",
		"ZOO_RESTORE_FROM=backup ZOO_RESTORE_AT=old": "want a zxid",
		"ZOO_RESTORE_FROM=backup":                    "needs members.managed",
	} {
		p.env = strings.Fields(variables)
		cmd := p.command(1)
		if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != 2 || !strings.Contains(string(out), want) {
			t.Errorf("%s: %v: %s", variables, cmd.ProcessState, out)
		}
	}
}
