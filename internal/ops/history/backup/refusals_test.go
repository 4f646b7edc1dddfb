// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/undo"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
)

func TestRestoreToATimeAfterTheBackup(t *testing.T) {
	dir := t.TempDir()
	backUp(t, ofDir(early(t)), dir)
	last, err := (&past.Files{DataDir: dir}).Resolve(t.Context(), past.Moment{})
	must(t, err)
	path := filepath.Join(dir, manifest.Name)
	text, err := os.ReadFile(path)
	must(t, err)
	m, err := manifest.Decode(text)
	must(t, err)
	for name, c := range map[string]struct {
		ran, at       time.Duration // after the last transaction
		warns, refuse bool
	}{
		"the server was idle":            {ran: time.Hour, at: time.Hour},
		"a minute after the run":         {ran: time.Hour, at: time.Hour + time.Minute, warns: true},
		"later":                          {ran: time.Hour, at: time.Hour + time.Minute + time.Millisecond, refuse: true},
		"the job's clock is behind":      {ran: -time.Hour, at: time.Minute, warns: true},
		"later than the leader's clock":  {ran: -time.Hour, at: 2 * time.Minute, refuse: true},
		"the run is dated in the future": {ran: 100 * 365 * 24 * time.Hour, at: time.Hour, warns: true},
	} {
		t.Run(name, func(t *testing.T) {
			m.Until = last.Time.Add(c.ran)
			m.Time = m.Until
			must(t, os.WriteFile(path, m.Encode(), private))
			warned := false
			files := &past.Files{DataDir: dir, Warn: func(string) { warned = true }}
			at := past.AtTime(last.Time.Add(c.at))
			r, err := RestoreDir(t.Context(), files, at, t.TempDir(), "", RestoreOptions{})
			if !c.refuse {
				if err != nil || r.Zxid != last.Zxid || warned != c.warns {
					t.Errorf("restored %s, warned: %v, error: %v", r.Zxid, warned, err)
				}
				return
			}
			wantError(t, err, "the backup ends at "+past.AtTime(last.Time.Add(max(0, c.ran))).String())
			if _, err := undo.At(t.Context(), files, "/", at); !errors.Is(err, past.ErrNotCovered) {
				t.Errorf("a subtree: %v", err)
			}
			if p, err := files.Resolve(t.Context(), at); err != nil || p.Zxid != last.Zxid {
				t.Errorf("a reader gets %s, %v", p, err)
			}
		})
	}
}

func TestRestoreFromSnapshotsWithoutLogs(t *testing.T) {
	empty := &past.Files{DataDir: early(t)}
	for name := range strings.FieldsSeq(names(t, empty.DataDir)) {
		if name != "snapshot.0" {
			must(t, os.Remove(filepath.Join(empty.DataDir, name)))
		}
	}
	_, err := RestoreDir(t.Context(), empty, past.Moment{}, t.TempDir(), "", RestoreOptions{})
	wantError(t, err, "the tree would be empty")
	_, err = undo.At(t.Context(), empty, "/", past.Moment{})
	wantError(t, err, "the tree would be empty")

	restoreDir(t, empty.DataDir, past.AtZxid(0), t.TempDir())
	left := t.TempDir() // has one snapshot, with data
	want := restoreDir(t, early(t), past.Moment{}, left)
	if got := restoreDir(t, left, past.Moment{}, t.TempDir()); got.Digest != want.Digest {
		t.Errorf("restored %+v, want %+v", got, want)
	}
}

func TestBackupOfANewServerIsRestored(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		dir := t.TempDir()
		backUp(t, ofServer(t, servertest.Start(t, settings())), dir)
		if r := restoreDir(t, dir, past.Moment{}, t.TempDir()); r.Zxid != 0 {
			t.Errorf("restored %s", r.Zxid)
		}
	})
}
