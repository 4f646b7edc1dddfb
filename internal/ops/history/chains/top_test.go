// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/ops/history/backup"
	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/store"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
)

// plain runs a test in a directory, without --every and --keep-for.
func plain(t *testing.T, test func(r *rig, dir string)) {
	t.Parallel()
	servertest.Bubble(t, func(t *testing.T) {
		dir := t.TempDir()
		r := newRig(t, store.Dir(dir), nil)
		r.opt.Unattended, r.opt.KeepFor = false, 0
		test(r, dir)
	})
}

func (r *rig) wantAtTop(want string) {
	r.Helper()
	objects, _, err := r.store.List(r.Context(), "")
	must(r.T, err)
	var names []string
	for _, o := range objects {
		names = append(names, o.Name)
	}
	if got := strings.Join(names, " "); got != want {
		r.Fatalf("the top has %q, want %q", got, want)
	}
}

func TestPlainRunsStayAtTheTop(t *testing.T) {
	plain(t, func(r *rig, dir string) {
		r.runAfter(0, "0")
		r.serve(middle)
		if added := r.runAfter(30*day, "0").Added; len(added) != 1 || added[0].Full || !added[0].Alone || In(dir) {
			r.Errorf("the second run has added %+v", added)
		}
		r.wantAtTop("backup.json log.1 log.21 log.f paddock.lock snapshot.0 snapshot.1f")
		all, err := Histories(r.Context(), r.store)
		if err != nil || all[0].Name != "000000" || !strings.HasPrefix(all[0].Begun, "2000-01-01") {
			r.Errorf("the series are %+v: %v", all, err)
		}
		_, err = (&Source{Name: dir + "@0"}).Open(r.Context(), past.Moment{}, past.Moment{})
		if err != nil || !In(dir+"@0") {
			r.Errorf("the series cannot be named: %v", err)
		}
	})
}

func TestKeepForIsAddedToAPlainBackup(t *testing.T) {
	plain(t, func(r *rig, dir string) {
		r.runAfter(0, "0")
		for _, name := range []string{"README", "history-of-restores.txt"} {
			must(r.T, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
		}
		r.opt.Unattended, r.opt.KeepFor = true, 7*day
		r.serve(middle)
		r.backUp(r.opt.DataDir, time.Hour, "0", 0)
		r.backUp(r.opt.DataDir, day, "0 1", 0)
		r.serve(late)
		r.runAfter(0, "0 1")

		first := filepath.Join(dir, "000000")
		backups, err := r.source().Backups(r.Context())
		if err != nil || len(backups) != 2 || backups[0].Path != first || !In(first) {
			r.Fatalf("the chains are %v: %v", backups, err)
		}
		files, err := (&Source{Name: first}).Open(r.Context(), past.Moment{}, past.Moment{})
		must(r.T, err)
		if end, err := files.Resolve(r.Context(), past.Moment{}); end.Zxid != 0x30 {
			r.Errorf("%s ends at %v: %v", first, end, err)
		}
		wantText(r.T, CheckNoHistory(r.Context(), first), "only for reading")

		wantText(r.T, r.runAfter(8*day, "1 2").Removed, first)
		r.wantAtTop("README history-of-restores.txt paddock.lock")
		r.wantRestored("now", "0x43")
	})
}

// A script may name its destinations by the time of day.
func TestFolderMayHaveTheNameOfTheTop(t *testing.T) {
	plain(t, func(r *rig, dir string) {
		dir = filepath.Join(dir, "000000")
		must(r.T, CheckNoHistory(r.Context(), dir))
		r.store = store.Dir(dir)
		r.runAfter(0, "0")
		_, err := (&Source{Name: dir}).Open(r.Context(), past.Moment{}, past.Moment{})
		must(r.T, err)
	})
}

func TestTopWithoutAManifestIsAdopted(t *testing.T) {
	for state, chains := range map[string]string{middle: "0", purged: "0 1"} {
		t.Run(chains, func(t *testing.T) {
			plain(t, func(r *rig, dir string) {
				must(r.T, os.CopyFS(dir, os.DirFS(r.opt.DataDir)))
				names, _ := filepath.Glob(filepath.Join(dir, "*"))
				for _, name := range names {
					must(r.T, os.Chtimes(name, time.Now(), time.Now()))
				}
				time.Sleep(time.Hour)
				r.serve(state)
				r.backUp(r.opt.DataDir, 0, chains, 0)
				r.wantRestored("0x5", "0x5")
				r.wantRestored("now", "0x30", "0x52")
			})
		})
	}
}

func TestCopyDoesNotTakeOverAPlainBackup(t *testing.T) {
	plain(t, func(r *rig, _ string) {
		original := r.write(r.TempDir(), "/shop")
		r.backUp(original, 0, "0", 0)
		r.backUp(r.write(r.restoreTo("", "now"), "/test"), 0, "0 1", 0)
		r.backUp(r.write(original, "/shop/a"), 0, "0 1", 1)
		r.wantQuestion(2)
		r.wantZnodes("0", "now", "/shop /shop/a")
	})
}

// breakingFS calls kill and fails, instead of giving a file its name.
type breakingFS struct {
	vfs.FS
	name string
	kill func()
	err  error
}

func (f breakingFS) Rename(from, to string) error {
	if filepath.Base(to) == f.name {
		f.kill()
		return f.err
	}
	return f.FS.Rename(from, to)
}

func TestKilledFirstRunIsNoBackup(t *testing.T) {
	plain(t, func(r *rig, dir string) {
		left := r.TempDir()
		r.opt.FS = breakingFS{vfs.OS, "log.1", func() { must(r.T, os.CopyFS(left, os.DirFS(dir))) }, errors.New("killed")}
		_, err := r.try()
		wantText(r.T, err, "killed")
		r.wantAtTop("paddock.lock")

		r.store, r.opt.FS = store.Dir(left), vfs.OS
		_, err = r.restored("now")
		if wantText(r.T, err, "has no finished backup"); !In(left) {
			r.Error("a command would read the files as they are")
		}
		r.serve(other)
		r.runAfter(0, "0")
		r.wantAtTop("backup.json log.1 paddock.lock snapshot.0")
	})
}

func TestFolderWithHalfAMarkerIsUnfinished(t *testing.T) {
	plain(t, func(r *rig, _ string) {
		r.runAfter(0, "0")
		_, err := r.store.Put(r.Context(), "000001-20000101T000000Z-0000/unfinished.tmp", nil, store.Any)
		must(r.T, err)
		r.wantRestored("now", "0x20")
		r.runAfter(0, "0")
	})
}

func TestDamagedPlainBackupGetsANewChain(t *testing.T) {
	for _, name := range []string{"log.f", manifest.Name} {
		t.Run(name, func(t *testing.T) {
			plain(t, func(r *rig, _ string) {
				r.runAfter(0, "0")
				r.spoil(r.chains()[0], name, false)
				wantText(r.T, r.runAfter(0, "0 1").Warnings, name)
				r.wantRestored("now", "0x20")
			})
		})
	}
}

func TestPlainBackupAdmitsNoOtherServer(t *testing.T) {
	plain(t, func(r *rig, _ string) {
		r.runAfter(0, "0")
		r.serve(other)
		if _, err := r.try(); !errors.Is(err, backup.ErrOtherHistory) {
			r.Errorf("got %v", err)
		}
		r.wantChains("0")
	})
}

// A plain backup was uploaded to a bucket, was continued there, and has been downloaded again.
func TestCopyOfABucketWithOnlyLogsInPieces(t *testing.T) {
	plain(t, func(r *rig, dir string) {
		r.runAfter(0, "0")
		r.store = struct{ store.Store }{r.store} // runs do not see that it is a directory
		r.serve(middle)
		r.runAfter(0, "0")
		if !In(dir) {
			r.Fatal("the directory would be read without its pieces")
		}
		r.store = store.Dir(dir)
		r.wantRestored("now", "0x30")
	})
}

func TestMinutesSpareAPlainBackupThatWasJustExtended(t *testing.T) {
	plain(t, func(r *rig, _ string) {
		r.runAfter(0, "0")
		r.opt.Unattended, r.opt.KeepFor = true, 6*time.Minute
		r.runAfter(100*day, "0 1")
		time.Sleep(7 * time.Minute)
		_, err := r.try()
		wantText(r.T, err, "m means minutes")
		r.wantChains("0 1 2")
	})
}

func TestStrayFileAtTheTopIsNoChain(t *testing.T) {
	plain(t, func(r *rig, dir string) {
		r.opt.Unattended = true
		r.runAfter(0, "1")
		stray := filepath.Join(dir, "log.1")
		must(r.T, os.WriteFile(stray, []byte("the output of cron"), 0o600))
		r.wantRestored("now", "0x20")
		wantText(r.T, r.runAfter(0, "1").Warnings, stray)

		var warnings []string
		source := &Source{Name: dir, Warn: func(text string) { warnings = append(warnings, text) }}
		if backups, err := source.Backups(r.Context()); err != nil || len(backups) != 1 {
			r.Errorf("the chains are %v: %v", backups, err)
		}
		wantText(r.T, warnings, stray)
	})
}

func TestUsersFilesAreNoPartOfTheTop(t *testing.T) {
	plain(t, func(r *rig, dir string) {
		r.runAfter(0, "0")
		want, err := Histories(r.Context(), r.store)
		must(r.T, err)
		for _, name := range []string{"README", "history-of-restores.txt"} { // the second begins like a note
			must(r.T, os.WriteFile(filepath.Join(dir, name), []byte("the user's"), 0o600))
		}
		if got, err := Histories(r.Context(), r.store); err != nil || !slices.Equal(got, want) {
			r.Errorf("the series are %+v, want %+v: %v", got, want, err)
		}
	})
}

func TestTopThatLostItsManifestStaysAChain(t *testing.T) {
	plain(t, func(r *rig, dir string) {
		r.runAfter(0, "0")
		r.opt.Unattended = true
		r.runAfter(2*day, "0 1")
		must(r.T, os.Remove(filepath.Join(dir, manifest.Name)))
		r.wantChains("0 1")
	})
}
