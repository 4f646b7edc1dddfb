// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"paddock/internal/ops/history/backup"
	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/store"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/testutil"
)

func TestRunsContinueAChainForADay(t *testing.T) {
	inBoth(t, func(r *rig) {
		r.runAfter(0, "1")
		r.serve(middle)
		if added := r.runAfter(time.Hour, "1").Added; len(added) != 1 || added[0].Full || added[0].Transactions != 16 {
			r.Errorf("the second run has added %+v", added)
		}
		r.wantRestored("now", "0x30")
		r.serve(late)
		r.opt.Newest = true
		if added := r.runAfter(23*time.Hour, "1 2").Added; len(added) != 2 || added[0].Last != 0x43 || added[1].First < 0x2f {
			r.Errorf("the first run of the next day has added %+v", added)
		}
		r.wantRestored("now", "0x43")
		r.wantRestored("0x10", "0x10")
	})
}

func TestOnlyWhollyOldChainsGo(t *testing.T) {
	inBoth(t, func(r *rig) {
		r.runAfter(0, "1")
		r.runAfter(6*day, "1 2")
		r.runAfter(7*day-time.Second, "1 2 3") // the first was begun long ago, but ends within the week
		old, err := Expired(r.Context(), r.store, time.Now().Add(2*time.Second-r.opt.KeepFor), nil)
		must(r.T, err)
		r.wantChains("1 2 3")
		if removed := r.runAfter(2*time.Second, "2 3").Removed; len(removed) != 1 || len(old) != 1 || old[0].Chain != removed[0] {
			r.Errorf("the report names %v, and the dry run %v", removed, old)
		}
		r.opt.KeepFor = 0
		r.runAfter(100*day, "2 3 4")
	})
}

func TestMinutesDeleteNoOldChains(t *testing.T) {
	inBoth(t, func(r *rig) {
		r.runAfter(0, "1")
		r.runAfter(day, "1 2")
		r.runAfter(2*day, "1 2 3")
		testutil.SkipTime(r.T, 2*time.Hour)
		r.opt.KeepFor = 6 * time.Minute
		_, err := Expired(r.Context(), r.store, time.Now().Add(-r.opt.KeepFor), nil)
		wantText(r.T, err, "--keep-for 1h")
		_, err = r.try()
		wantText(r.T, err, "--keep-for 1h")
		r.wantChains("1 2 3 4")
		r.opt.KeepFor = time.Hour
		r.runAfter(0, "3 4")
	})
}

func TestLastDataOutlastsFailuresAndAnEmptyServer(t *testing.T) {
	inBoth(t, func(r *rig) {
		r.runAfter(0, "1")
		r.runAfter(day, "1 2")
		r.opt.DataDir = r.TempDir()
		testutil.SkipTime(r.T, 30*day)
		_, err := r.try()
		wantText(r.T, err, r.opt.DataDir)
		r.wantChains("1 2")

		r.serve(other)
		wantText(r.T, r.runAfter(0, "1 2 3").Warnings, "the server was restored or wiped")
		r.runAfter(8*day, "1 2 3 4")
		r.runAfter(8*day, "1 2 4 5")
	})
}

func TestDamagedChainReplacesNone(t *testing.T) {
	inBoth(t, func(r *rig) {
		r.runAfter(0, "1")
		r.runAfter(day, "1 2")
		r.spoil(r.chains()[1], "snapshot.0", false)
		r.runAfter(8*day, "1 2 3")
	})
}

func TestDamageBeginsANewChain(t *testing.T) {
	for _, prefix := range []string{"snapshot.0", "log.f", manifest.Name} {
		for _, remove := range []bool{false, true} {
			t.Run(fmt.Sprint(prefix, " removed ", remove), func(t *testing.T) {
				inBoth(t, func(r *rig) {
					r.runAfter(0, "1")
					r.spoil(r.chains()[0], prefix, remove)
					if _, err := r.restored("now"); prefix != "snapshot.0" { // a later snapshot makes up for that
						wantText(r.T, err, prefix)
					}
					if prefix == "log.f" {
						r.wantRestored("0x5", "0x5")
					}
					wantText(r.T, r.runAfter(time.Hour, "1 2").Warnings, prefix)
					r.wantRestored("now", "0x20")
				})
			})
		}
	}
}

func TestOtherHistoryNeedsASchedule(t *testing.T) {
	inBoth(t, func(r *rig) {
		r.runAfter(0, "1")
		r.serve(other)
		r.opt.Unattended = false
		if _, err := r.try(); !errors.Is(err, backup.ErrOtherHistory) {
			r.Errorf("got %v", err)
		}
		r.wantChains("1")
	})
}

func TestMemberThatLagsBeginsNoChain(t *testing.T) {
	inBoth(t, func(r *rig) {
		r.serve(middle)
		r.runAfter(0, "1")
		log := r.opt.DataDir + "/log.21"
		must(r.T, os.Rename(log, r.opt.DataDir+"/later"))
		time.AfterFunc(lag/2, func() { os.Rename(r.opt.DataDir+"/later", log) })
		r.runAfter(0, "1")
	})
}

func TestGapKeepsWhatIsBeforeIt(t *testing.T) {
	inBoth(t, func(r *rig) {
		r.runAfter(0, "1")
		time.Sleep(time.Hour)
		r.serve(purged)
		wantText(r.T, r.runAfter(0, "1 2").Warnings, "no transaction log follows")
		r.wantRestored("now", "0x52")
		r.wantRestored("0x20", "0x20")
	})
}

func TestGapAdmitsNoOtherServer(t *testing.T) {
	inBoth(t, func(r *rig) {
		r.serve(other)
		r.runAfter(0, "1")
		r.serve(purged)
		r.opt.Unattended = false
		_, err := r.try()
		wantText(r.T, err, "can be extended")
		r.opt.Unattended = true
		r.runAfter(0, "1 2")
	})
}

func TestForeignFilesStay(t *testing.T) {
	inBoth(t, func(r *rig) {
		_, err := r.store.Put(r.Context(), "000001-other/x", []byte("x"), store.Any)
		must(r.T, err)
		r.runAfter(0, "1")
		r.runAfter(8*day, "1 2")
		r.runAfter(8*day, "2 3")
		if objects, _, _ := r.store.List(r.Context(), "000001-other"); len(objects) != 1 {
			r.Error("the file is gone")
		}
	})
}

// twoChains returns a store as it is after the runs of the first two days, for tests that begin there many times.
func twoChains(t *testing.T) (m *memory) {
	inMemory(t, func(r *rig) {
		r.runAfter(0, "1")
		r.runAfter(day, "1 2")
		m = r.memory
	})
	return m
}

// The run continues a chain, begins one, and removes one. The store fails from each call on in turn.
func TestEveryCallMayBeTheLast(t *testing.T) {
	t.Parallel()
	start := twoChains(t)
	for last, failed := 0, true; failed; last++ {
		inMemory(t, func(r *rig) {
			r.memory.copyFrom(start)
			testutil.SkipTime(r.T, day)
			r.serve(middle)
			testutil.SkipTime(r.T, 8*day)
			calls := 0
			r.memory.before = func(string, string) error {
				if calls++; calls > last {
					return errors.New("gone")
				}
				return nil
			}
			report, err := r.try()
			r.memory.before = nil
			if failed = calls > last; failed != (err != nil) {
				r.Fatalf("after %d of %d calls: %v", last, calls, err)
			}
			if r.wantRestored("now", "0x20", "0x30"); len(report.Added) > 0 {
				r.wantRestored("now", "0x30")
			}
			for _, c := range finished(r.chains()) {
				must(r.T, c.check(r.Context()))
			}
			testutil.SkipTime(r.T, 2*abandoned)
			_, err = r.try()
			must(r.T, err)
			r.wantRestored("now", "0x30")
			if all := r.chains(); len(all) != 2 || all[0].number != 2 || all[1].has(marker) {
				r.Fatalf("after %d calls and another run: %v", last, all)
			}
		})
	}
}

// A second run, of a server that is further, happens before each call of the first in turn.
func TestRunsMayOverlap(t *testing.T) {
	t.Parallel()
	for _, lax := range []bool{false, true} {
		for at, reached := 0, true; reached; at++ {
			inMemory(t, func(r *rig) {
				r.memory.lax = lax
				r.runAfter(0, "1")
				testutil.SkipTime(r.T, day)
				r.serve(late)
				further := r.opt
				r.serve(middle)
				calls := 0
				r.memory.before = func(string, string) error {
					if calls++; calls == at+1 {
						_, err := Run(r.Context(), r.store, further)
						must(r.T, err)
						must(r.T, os.Link(further.DataDir+"/log.31", r.opt.DataDir+"/log.31"))
					}
					return nil
				}
				_, err := r.try()
				must(r.T, err)
				r.memory.before, reached = nil, calls > at
				for _, c := range r.chains() {
					must(r.T, c.check(r.Context()))
				}
				if r.wantRestored("now", "0x30", "0x43"); reached {
					r.wantRestored("0x43", "0x43")
				}
			})
		}
	}
}

// The first run pauses before each call in turn, while others begin chains and remove all that it has seen.
func TestRunsMayRemoveEachOthersChains(t *testing.T) {
	t.Parallel()
	start := twoChains(t)
	for _, pauses := range []int{1, 3} {
		for at, reached := 0, true; reached; at++ {
			inMemory(t, func(r *rig) {
				r.memory.copyFrom(start)
				testutil.SkipTime(r.T, day)
				r.serve(middle)
				testutil.SkipTime(r.T, 8*day)
				calls := 0
				r.memory.before = func(string, string) error {
					if calls++; calls == at+1 {
						for i := range pauses {
							testutil.SkipTime(r.T, time.Duration(i)*8*day)
							_, err := r.try()
							must(r.T, err)
						}
					}
					return nil
				}
				if report, err := r.try(); err != nil || strings.Contains(fmt.Sprint(report.Warnings), "new chain") {
					r.Errorf("a pause before call %d: %v, %v", at, err, report.Warnings)
				}
				r.memory.before, reached = nil, calls > at
				for _, c := range finished(r.chains()) {
					must(r.T, c.check(r.Context()))
				}
				r.wantRestored("now", "0x30")
			})
		}
	}
}

func TestManifestIsNotSetBack(t *testing.T) {
	inMemory(t, func(r *rig) {
		r.runAfter(0, "1")
		r.memory.before = func(call, name string) error {
			if call == "put" && strings.HasSuffix(name, manifest.Name) {
				r.memory.before = nil
				from := r.opt.DataDir
				r.serve(middle)
				r.runAfter(0, "1")
				return os.Link(r.opt.DataDir+"/log.21", from+"/log.21")
			}
			return nil
		}
		r.runAfter(0, "1")
		r.wantRestored("now", "0x30")
	})
}

func TestSlowUploadIsNotAbandoned(t *testing.T) {
	inMemory(t, func(r *rig) {
		pieces := 0
		r.memory.before = func(call, _ string) error {
			if call != "put" {
				return nil
			}
			testutil.SkipTime(r.T, abandoned/2)
			pieces++
			if pieces == 4 {
				r.memory.before = nil
				_, err := r.try()
				must(r.T, err)
			}
			return nil
		}
		r.runAfter(0, "1 2")
	})
}

func TestPausedRunNoticesThatItsChainIsGone(t *testing.T) {
	inMemory(t, func(r *rig) {
		r.memory.before = func(call, name string) error {
			if call == "put" && strings.Contains(name, "log.f") {
				r.memory.before = nil
				r.runAfter(2*abandoned, "2")
			}
			return nil
		}
		if added := r.runAfter(0, "2").Added; len(added) != 1 || !strings.Contains(added[0].Chain, "000002-") {
			r.Errorf("the run has added %+v", added)
		}
		r.wantRestored("now", "0x20")
	})
}

func TestUnchangedPiecesAreNotRead(t *testing.T) {
	inMemory(t, func(r *rig) {
		r.runAfter(0, "1")
		r.memory.before = func(call, name string) error {
			if call != "list" && !strings.HasSuffix(name, manifest.Name) {
				r.Errorf("%s %s", call, name)
			}
			return nil
		}
		r.runAfter(time.Hour, "1")
	})
}

// fullFS can create no file.
type fullFS struct{ vfs.FS }

func (f fullFS) OpenFile(name string, flag int, perm os.FileMode) (vfs.File, error) {
	if flag&os.O_CREATE != 0 {
		return nil, syscall.ENOSPC
	}
	return f.FS.OpenFile(name, flag, perm)
}

func TestFullDiskLetsOldChainsGo(t *testing.T) {
	inMemory(t, func(r *rig) {
		r.store = store.Dir(r.TempDir())
		r.runAfter(0, "1")
		r.runAfter(day, "1 2")
		testutil.SkipTime(r.T, 30*day)
		r.opt.FS = fullFS{vfs.OS}
		if _, err := r.try(); !errors.Is(err, syscall.ENOSPC) {
			r.Errorf("got %v", err)
		}
		r.wantChains("2")
	})
}
