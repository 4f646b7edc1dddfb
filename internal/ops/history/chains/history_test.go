// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/data/datadir"
	"paddock/internal/data/lineage"
	"paddock/internal/ops/history/backup"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/store"
	"paddock/internal/ops/probe/words"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testutil"
	"paddock/zk"
)

// withServers is inBoth for a test that starts servers.
func withServers(t *testing.T, test func(*rig)) {
	t.Parallel()
	t.Run("objects", func(t *testing.T) {
		servertest.Bubble(t, func(t *testing.T) {
			m := &memory{data: map[string][]byte{}, written: map[string]time.Time{}}
			test(newRig(t, m, m))
		})
	})
	t.Run("directory", func(t *testing.T) {
		servertest.Bubble(t, func(t *testing.T) { test(newRig(t, store.Dir(t.TempDir()), nil)) })
	})
}

// startIn starts a server on dir, and creates znodes.
func (r *rig) startIn(dir string, paths ...string) *servertest.Server {
	time.Sleep(time.Second) // so that no two servers have equal transactions
	s := servertest.Start(r.T, servertest.Options{DataDir: dir, Settings: map[string]string{
		"preAllocSize": "64", "forceSync": "no", "autopurge.purgeInterval": "0"}})
	if len(paths) > 0 {
		c := servertest.Connect(r.T, s.Addr())
		for _, path := range paths {
			_, err := c.Create(r.Context(), path, nil, zk.OpenACL, 0)
			must(r.T, err)
		}
		must(r.T, c.Close())
	}
	r.dateFiles(dir)
	return s
}

// write makes a server that has stopped, so that days pass quickly.
func (r *rig) write(dir string, paths ...string) string {
	must(r.T, r.startIn(dir, paths...).Stop())
	return dir
}

// dateFiles gives the virtual time to the files that have the real one.
func (r *rig) dateFiles(dir string) {
	names, _ := filepath.Glob(filepath.Join(dir, "version-2", "*"))
	for _, name := range names {
		if info, err := os.Stat(name); err == nil && info.ModTime().After(time.Now()) {
			must(r.T, os.Chtimes(name, time.Now(), time.Now()))
		}
	}
}

// backUp makes a run for the server in dir, and checks the chains, and how many other histories the run has found.
func (r *rig) backUp(dir string, pause time.Duration, chains string, others int) Report {
	r.Helper()
	r.opt.DataDir = dir
	report := r.runAfter(pause, chains)
	warned := strings.Contains(fmt.Sprint(report.Warnings), "also holds")
	if report.Others != others || warned != (others > 0) {
		r.Fatalf("the run has found %d other histories, want %d; it warns %q", report.Others, others, report.Warnings)
	}
	return report
}

func (r *rig) open(history, at string) (*past.Files, error) {
	s := r.source()
	s.history = history
	return s.Open(r.Context(), r.moment(at), r.moment(at))
}

// restoreTo restores a history into a new directory.
func (r *rig) restoreTo(history, at string) string {
	r.Helper()
	files, err := r.open(history, at)
	must(r.T, err)
	dir := r.TempDir()
	_, err = backup.RestoreDir(r.Context(), files, r.moment(at), dir, "", backup.RestoreOptions{})
	must(r.T, err)
	return dir
}

// restoreInto restores a history into a running server, and then stops the server.
func (r *rig) restoreInto(s *servertest.Server, history string) {
	r.Helper()
	snapshots, _ := filepath.Glob(filepath.Join(r.restoreTo(history, "now"), "version-2", "snapshot.*"))
	snapshot, err := os.Open(snapshots[0])
	must(r.T, err)
	defer snapshot.Close()
	_, err = s.Local().Restore(r.Context(), snapshot, func([]zk.ACL) error { return nil })
	must(r.T, errors.Join(err, s.Stop()))
	r.dateFiles(s.DataDir)
}

// wantZnodes compares the znodes that clients have made.
func (r *rig) wantZnodes(history, at, want string) {
	r.Helper()
	files, err := r.open(history, at)
	must(r.T, err)
	state, err := files.Tree(r.Context(), r.moment(at))
	must(r.T, err)
	defer state.Close()
	var got []string
	must(r.T, state.Walk(r.Context(), "/", past.ByName, func(z *past.Znode) error {
		if z.Stat.Czxid > 0 {
			got = append(got, z.Path)
		}
		return nil
	}))
	if strings.Join(got, " ") != want {
		r.Fatalf("the history %q has %v at %s, want %s", history, got, at, want)
	}
}

func (r *rig) wantQuestion(histories int) {
	r.Helper()
	_, err := r.open("", "now")
	if !errors.Is(err, ErrSeveralHistories) || strings.Count(err.Error(), "series=") != histories {
		r.Fatalf("got %v, want a list of %d histories", err, histories)
	}
}

func TestEnsemblesShareATarget(t *testing.T) {
	withServers(t, func(r *rig) {
		shop, test := r.write(r.TempDir(), "/shop"), r.write(r.TempDir(), "/test")
		r.backUp(shop, 0, "1", 0)
		r.backUp(test, 0, "1 2", 1)
		r.backUp(r.write(shop, "/shop/a"), time.Hour, "1 2", 1)
		r.backUp(r.write(test, "/test/b"), 0, "1 2", 1)
		r.wantQuestion(2)
		r.wantZnodes("1", "now", "/shop /shop/a")
		r.wantZnodes(r.chains()[1].name, "now", "/test /test/b")
		_, err := r.open("3", "now")
		wantText(r.T, err, "has no backup series 3")
		var restarted Schedule
		restarted.Recall(r.Context(), r.store)
		if !restarted.Status().LastSuccess.IsZero() {
			r.Error("a schedule takes another ensemble's success for its own")
		}

		// The shop has no more runs, and keeps its chain. The other history keeps its name.
		name := r.chains()[1].name
		r.backUp(test, 8*day, "1 2 3", 1)
		testutil.SkipTime(r.T, 8*day)
		old, err := Expired(r.Context(), r.store, time.Now().Add(-7*day), func() (backup.Options, error) { return r.opt.Options, nil })
		if err != nil || len(old) != 1 || !strings.HasSuffix(old[0].Chain, name) {
			r.Errorf("the dry run gives %v, %v", old, err)
		}
		r.backUp(test, 0, "1 3 4", 1)
		r.wantZnodes(name, "now", "/test /test/b")
		r.wantZnodes("1", "now", "/shop /shop/a")
	})
}

func TestRestoreIntoTheReplacementJoinsTheHistories(t *testing.T) {
	for name, written := range map[string][]string{"empty": nil, "with a client's znodes": {"/new"}} {
		t.Run(name, func(t *testing.T) {
			withServers(t, func(r *rig) {
				r.backUp(r.write(r.TempDir(), "/shop", "/shop/a"), 0, "1", 0)
				s := r.startIn(r.TempDir(), written...)
				r.backUp(s.DataDir, 0, "1 2", 1)
				r.wantQuestion(2)

				r.restoreInto(s, "1")
				r.backUp(s.DataDir, 0, "1 2 3", 0)
				r.wantZnodes("", "now", "/shop /shop/a")
				r.wantZnodes("", "0x2", "/shop") // the replacement has used that zxid too
				r.wantZnodes("2", "now", strings.Join(written, " "))
				r.backUp(s.DataDir, 6*day, "1 2 3 4", 0)
				r.backUp(s.DataDir, day+time.Minute, "3 4 5", 0)
			})
		})
	}
}

// The files are behind the last backup, and still have the logs from before the restore.
func TestOlderFilesDoNotContinueWhatARestoreHasReplaced(t *testing.T) {
	withServers(t, func(r *rig) {
		r.backUp(r.write(r.TempDir(), "/shop"), 0, "1", 0)
		s := r.startIn(r.TempDir(), "/new")
		r.backUp(s.DataDir, 0, "1 2", 1)
		r.restoreInto(s, "1")
		behind := r.TempDir()
		must(r.T, os.CopyFS(behind, os.DirFS(s.DataDir)))
		r.dateFiles(behind)
		r.backUp(r.write(s.DataDir, "/later"), 0, "1 2 3", 0)

		r.backUp(behind, time.Second, "1 2 3 4", 1)
		r.wantZnodes("2", "now", "/new")
	})
}

func TestRemoveHistory(t *testing.T) {
	inBoth(t, func(r *rig) {
		r.runAfter(0, "1")
		r.runAfter(day, "1 2")
		r.serve(other)
		r.runAfter(0, "1 2 3")
		all, err := Histories(r.Context(), r.store)
		if err != nil || len(all) != 2 || all[0].Chains != 2 || all[0].Last != "0x20" {
			r.Fatalf("the histories are %+v: %v", all, err)
		}
		remove := func(name string, dryRun bool) string {
			removed, err := RemoveHistory(r.Context(), r.store, name, dryRun)
			return fmt.Sprint(len(removed), " ", err)
		}
		wantText(r.T, remove("1", false), "no backup series with the full name")
		wantText(r.T, remove(r.chains()[1].name, false), "no backup series with the full name")
		wantText(r.T, remove(all[0].Name, true), "2 <nil>")
		r.wantChains("1 2 3")
		wantText(r.T, remove(all[0].Name, false), "2 <nil>")
		wantText(r.T, remove(all[0].Name, false), "no backup series with the full name")
		wantText(r.T, remove(all[1].Name, false), "the only backup series")
		r.backUp(r.opt.DataDir, 0, "3", 0)
	})
}

func TestInterruptedRemovalOfAHistory(t *testing.T) {
	for calls, failed := 0, true; failed; calls++ {
		inMemory(t, func(r *rig) {
			r.runAfter(0, "1")
			r.runAfter(day, "1 2")
			r.serve(other)
			r.runAfter(0, "1 2 3")
			name, left := r.chains()[0].name, calls
			r.memory.before = func(call, _ string) error {
				if call == "delete" {
					left--
				}
				if left < 0 {
					return errors.New("interrupted")
				}
				return nil
			}
			_, err := RemoveHistory(r.Context(), r.store, name, false)
			failed = err != nil
			r.memory.before = nil
			_, _ = RemoveHistory(r.Context(), r.store, name, false) // only leftovers may remain, which a run removes
			r.backUp(r.opt.DataDir, 2*abandoned, "3", 0)
		})
	}
}

func TestRestoredServerContinuesTheHistory(t *testing.T) {
	withServers(t, func(r *rig) {
		lost := r.write(r.TempDir(), "/shop")
		r.backUp(lost, 0, "1", 0)
		r.backUp(r.write(lost, "/wrong"), day, "1 2", 0)
		r.backUp(r.write(r.TempDir()), 0, "1 2 3", 1) // an empty replacement
		restored := r.write(r.restoreTo("1", "0x2"), "/later")
		r.opt.Unattended = false
		wantText(r.T, r.backUp(restored, 0, "1 2 3 4", 0).Warnings, "no transaction log follows")
		r.wantZnodes("", "now", "/later /shop")
		r.wantZnodes("", "0x5", "/shop /wrong")
		r.opt.Unattended = true
		r.backUp(restored, 7*day+time.Minute, "4 5", 0)
	})
}

func TestRestoredCopyIsAnotherHistory(t *testing.T) {
	for name, originalFirst := range map[string]bool{"the original has the next run": true, "the copy has the next run": false} {
		t.Run(name, func(t *testing.T) {
			withServers(t, func(r *rig) {
				original := r.write(r.TempDir(), "/shop")
				r.backUp(original, 0, "1", 0)
				staging := r.write(r.restoreTo("", "now"), "/test")
				if originalFirst {
					r.backUp(original, time.Minute, "1", 0)
					r.backUp(staging, 0, "1 2", 1)
				} else {
					r.opt.KeepFor = time.Hour
					r.backUp(staging, 0, "1 2", 0)
					r.backUp(staging, 2*time.Hour, "1 2 3", 0) // the original keeps its chain for its own seven days
					r.opt.KeepFor = 7 * day
				}
				r.opt.DataDir = r.write(original, "/shop/a")
				report, err := r.try()
				if err != nil || report.Others != 1 || report.Added[0].Full {
					r.Fatalf("%+v, %v", report, err)
				}
				r.wantQuestion(2)
				r.wantZnodes("1", "now", "/shop /shop/a")
				r.wantZnodes("2", "now", "/shop /test")
			})
		})
	}
}

// settle makes the server's files those of a member with a settled lineage.
func (r *rig) settle(id string, origin lineage.Origin) {
	must(r.T, datadir.WriteLineage(vfs.OS, r.opt.DataDir, lineage.Lineage{ID: id, Settled: true, Origin: origin}))
}

func TestRecoveredEnsembleContinuesTheHistory(t *testing.T) {
	inBoth(t, func(r *rig) {
		survivor := r.opt.DataDir // its snapshots are older than the last run of the lost site
		r.settle("bb", lineage.Origin{Kind: lineage.Alone, Continues: "aa"})
		r.serve(middle)
		r.settle("aa", lineage.Origin{})
		lost := r.opt.DataDir
		r.backUp(lost, time.Hour, "1", 0)
		r.backUp(survivor, time.Hour, "1 2", 0)
		r.wantRestored("now", "0x20")
	})
}

func TestMemberThatStaysBehind(t *testing.T) {
	inBoth(t, func(r *rig) {
		behind := r.opt.DataDir
		r.settle("aa", lineage.Origin{})
		r.serve(middle)
		r.settle("aa", lineage.Origin{})
		ahead := r.opt.DataDir
		r.backUp(ahead, 0, "1", 0)
		r.opt.DataDir = behind
		if _, err := r.try(); !errors.Is(err, backup.ErrLags) {
			r.Fatalf("got %v", err)
		}
		// After so long it may be a copy of the disks, whose backups must not stop.
		testutil.SkipTime(r.T, 100*365*day)
		r.opt.KeepFor = 0
		r.backUp(ahead, 0, "1 2", 0)
		r.backUp(behind, time.Second, "1 2 3", 1)
		r.wantQuestion(2)
		r.backUp(ahead, 0, "1 2 3", 0) // its logs join the two again
		r.wantRestored("now", "0x30")
	})
}

func TestFirstRunsAtOnce(t *testing.T) {
	for name, state := range map[string]string{"with data": early, "empty": "rolled-standalone snapshot.0"} {
		t.Run(name, func(t *testing.T) {
			inMemory(t, func(r *rig) {
				r.serve(state)
				r.opt.Srvr = func() (words.Srvr, error) { return words.Srvr{Mode: "standalone"}, nil }
				r.memory.before = func(call, _ string) error {
					if call == "put" {
						r.memory.before = nil
						r.runAfter(0, "1")
					}
					return nil
				}
				r.runAfter(0, "1 1")
				r.runAfter(time.Minute, "1 1")
				r.backUp(r.opt.DataDir, time.Minute, "1 1", 0)
				r.runAfter(8*day, "1 2")
			})
		})
	}
}

// Earlier versions began a chain without a note after damage, and for another server.
func TestChainsOfEarlierVersions(t *testing.T) {
	inBoth(t, func(r *rig) {
		r.runAfter(0, "1")
		r.runAfter(day, "1 2")
		first := r.opt.DataDir
		r.serve(other)
		r.runAfter(0, "1 2 3")
		for _, c := range r.chains() {
			for name := range c.objects {
				if slices.ContainsFunc([]string{follows, historyNote}, func(word string) bool { return strings.HasPrefix(name, word) }) {
					must(r.T, r.store.Delete(r.Context(), c.key(name)))
				}
			}
		}
		r.wantQuestion(2)
		r.backUp(first, time.Hour, "1 2 3", 1)
		r.backUp(first, 7*day, "2 3 4", 1)
	})
}

func TestRunsInADirectoryTakeTurns(t *testing.T) {
	inMemory(t, func(r *rig) {
		r.store = store.Dir(r.TempDir())
		unlock, err := backup.Claim(r.store.Path(""))
		must(r.T, err)
		time.AfterFunc(time.Minute, unlock)
		r.runAfter(0, "1")
	})
}

func TestNamesWithAHistory(t *testing.T) {
	inMemory(t, func(r *rig) {
		dir := filepath.Join(r.TempDir(), "zk@1")
		r.store = store.Dir(dir)
		r.runAfter(0, "1")
		for name, want := range map[string]bool{dir: true, dir + "@1": true, dir + "@" + r.chains()[0].name: true, dir + "@2": false, dir + "@x": false} {
			_, err := (&Source{Name: name}).Open(r.Context(), past.Moment{}, past.Moment{})
			if got := In(name) && err == nil; got != want {
				r.Errorf("%s: %v", name, err)
			}
		}
		for name, refused := range map[string]bool{dir: false, dir + "@1": true, dir + "@2": true, dir + "@x": false, dir + "-new@1": false} {
			if err := CheckNoHistory(r.Context(), name); (err != nil) != refused {
				r.Errorf("a backup to %s: %v", name, err)
			}
		}
	})
}
