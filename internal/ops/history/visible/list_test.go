// SPDX-License-Identifier: Apache-2.0

package visible_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/visible"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/testnet"
	"paddock/proto"
	"paddock/zk"
	"paddock/zktest"
)

// An agedSite is a server with many short logs, and a stranger who reads them.
type agedSite struct {
	*testing.T
	server        *zktest.Server
	ann, stranger *zk.Client
	dir           string
	read          atomic.Int64 // bytes of the files since the last call of reader
}

func newAgedSite(t *testing.T) *agedSite { return newAgedSiteWith(t, "snapCount", "20") }

// newAgedSiteWith takes the setting that ends a log.
func newAgedSiteWith(t *testing.T, key, limit string) *agedSite {
	settings := map[string]string{key: limit, "autopurge.purgeInterval": "0", "clientlog.enable": "false"}
	server := zktest.Start(t, zktest.WithTempDir(), zktest.WithSettings(settings))
	s := &agedSite{T: t, server: server, ann: server.Connect(), stranger: server.Connect(), dir: server.DataDir()}
	must(t, s.ann.AddAuth(t.Context(), "digest", []byte("ann:secret")))
	return s
}

const smallValue, largeValue = 2000, 50_000

// newEvenSite changes /busy n times, by 5000 bytes on average, and has the same logs in every run. A log ends at a
// random size from half the limit to the limit: fifteen small values stay below that range, and a large one crosses it.
func newEvenSite(t *testing.T, n int) (s *agedSite, zxids []proto.Zxid) {
	s = newAgedSiteWith(t, "snapSizeLimitInKb", "64")
	create(t, s.ann, "/busy", "")
	for i := range n {
		size := smallValue
		if i%16 == 7 {
			size = largeValue
		}
		zxids = append(zxids, s.setBytes("/busy", size))
	}
	return s, zxids
}

// set changes a znode n times, and returns the zxids.
func (s *agedSite) set(path string, n int) (zxids []proto.Zxid) {
	for range n {
		zxids = append(zxids, s.setBytes(path, 5000))
	}
	return zxids
}

func (s *agedSite) setBytes(path string, size int) proto.Zxid {
	_, err := s.ann.Set(s.Context(), path, make([]byte, size), zk.AnyVersion)
	must(s.T, err)
	synctest.Wait() // for a snapshot
	return s.ann.LastZxid()
}

func (s *agedSite) reader() *visible.Reader {
	s.read.Store(0)
	files := &past.Files{DataDir: s.dir, Disk: vfs.Counted(s.Context(), vfs.OS, func(n int64) { s.read.Add(n) })}
	return new(visible.Archive).Reader(files, siteOf(s.T, s.stranger, subtree.Rights{}))
}

// page returns the zxids of a page of ten changes, the oldest first.
func (s *agedSite) page(path string, until past.Moment) (zxids []proto.Zxid, older proto.Zxid) {
	r := s.reader()
	limits := visible.Limits{Changes: 10, Transactions: 10}
	page, err := r.List(s.Context(), past.Query{Path: path, Until: until}, visible.Filter{}, limits)
	must(s.T, err)
	if len(page.Gaps) > 0 || len(r.Warnings) != 1 || !strings.HasPrefix(r.Warnings[0], past.UnknownAuthors) {
		s.Errorf("gaps %v, warnings %q", page.Gaps, r.Warnings)
	}
	for _, e := range slices.Backward(page.Entries) {
		zxids = append(zxids, e.Zxid)
	}
	return zxids, page.Older
}

func TestHistoryReadsOnlyTheLogsThatItNeeds(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s, all := newEvenSite(t, 2000)
		const logged = 2000 * 5000
		check := func(what string, most int64) {
			if n := s.read.Load(); n > most {
				t.Errorf("%s has read %d bytes", what, n)
			}
		}
		if got, _ := s.page("/busy", past.Moment{}); !slices.Equal(got, all[1990:]) {
			t.Errorf("the first page has %v", got)
		}
		check("the first page", logged/4)
		if got, _ := s.page("/busy", past.AtZxid(all[1000]).Before()); !slices.Equal(got, all[990:1000]) {
			t.Errorf("an older page has %v", got)
		}
		check("an older page", logged/3) // each listing also validates the later snapshots
		_, after, err := s.reader().Change(t.Context(), "/busy", all[100])
		if err != nil || len(after.Data) != smallValue {
			t.Fatalf("the row has %v, %v", after, err)
		}
		check("a row", logged/4)
		_, err = s.reader().RestoreValue(t.Context(), "/busy", past.AtZxid(all[100]))
		must(t, err)
		check("a value", logged/4)
	})
}

func TestPagesWidenByBytes(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s, all := newEvenSite(t, 1000)
		create(t, s.ann, "/idle", "")
		for range 16 { // many logs with almost nothing
			s.server.Restart()
			time.Sleep(2 * time.Second) // simulated time, for the clients to reconnect
			s.setBytes("/idle", 0)
		}
		got, _ := s.page("/busy", past.Moment{})
		if n := s.read.Load(); !slices.Equal(got, all[990:]) || n > 1000*5000/2 {
			t.Errorf("the page has %v, after %d bytes", got, n)
		}
	})
}

func TestPagesWidenMoreThanOnce(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s, all := newEvenSite(t, 2000)
		const logged = 2000 * 5000
		create(t, s.ann, "/other", "")
		for range 2 { // each write fills a log, so the first range that List tries has no change to /busy
			s.setBytes("/other", 100_000)
		}
		got, _ := s.page("/busy", past.Moment{})
		if n := s.read.Load(); !slices.Equal(got, all[1990:]) || n > logged/2 {
			t.Errorf("the page has %v, after reading %d bytes", got, n)
		}
	})
}

func TestPagesHaveEveryChangeOnce(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := newAgedSite(t)
		create(t, s.ann, "/other", "")
		want := []proto.Zxid{create(t, s.ann, "/a", "")}
		for _, pause := range []int{0, 3, 400, 30, 0, 100} {
			want = append(want, s.set("/a", 13)...)
			s.set("/other", pause)
		}
		got, older := s.page("/a", past.Moment{})
		for older != 0 {
			var more []proto.Zxid
			more, older = s.page("/a", past.AtZxid(older).Before())
			got = append(more, got...)
		}
		if !slices.Equal(got, want) {
			t.Errorf("got  %v\nwant %v", got, want)
		}
	})
}

func TestOldPagesHeedLaterACLs(t *testing.T) {
	for _, recreated := range []bool{false, true} {
		t.Run(fmt.Sprint("recreated=", recreated), func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				s := newAgedSite(t)
				want := []proto.Zxid{create(t, s.ann, "/a", "")}
				create(t, s.ann, "/a/secret", "")
				last := s.set("/a/secret", 60)[59]
				s.set("/a", 100)
				_, err := s.ann.SetACL(t.Context(), "/a/secret", zk.CreatorAllACL, zk.AnyVersion)
				must(t, err)
				must(t, s.ann.Delete(t.Context(), "/a/secret", zk.AnyVersion))
				if recreated {
					create(t, s.ann, "/a/secret", "")
				}
				if got, _ := s.page("/a", past.AtZxid(last)); !slices.Equal(got, want) {
					t.Errorf("the page has %v, want %v", got, want)
				}
				_, _, rowErr := s.reader().Change(t.Context(), "/a/secret", last)
				_, valueErr := s.reader().RestoreValue(t.Context(), "/a/secret", past.AtZxid(last))
				if !errors.Is(rowErr, zk.ErrNoAuth) || !errors.Is(valueErr, zk.ErrNoAuth) {
					t.Errorf("the row gives %v, and the value %v", rowErr, valueErr)
				}
			})
		})
	}
}

func TestACLChangeAfterTheClockWentBack(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := newAgedSite(t)
		setACL := func(list []zk.ACL) proto.Zxid {
			_, err := s.ann.SetACL(t.Context(), "/a", list, zk.AnyVersion)
			must(t, err)
			return s.ann.LastZxid()
		}
		create(t, s.ann, "/a", "")
		time.Sleep(time.Minute)
		since := past.AtTime(time.Now())
		public := s.set("/a", 1)[0]
		closed := setACL([]zk.ACL{{Perms: zk.PermAll, Scheme: "auth"}})
		private := s.set("/a", 1)[0]
		setACL(zk.OpenACL)

		log := filepath.Join(s.dir, "version-2", "log.1")
		s.dir = t.TempDir()
		must(t, os.CopyFS(s.dir, os.DirFS(filepath.Dir(log))))
		must(t, storage.CopyLog(vfs.OS, log, filepath.Join(s.dir, "log.1"), func(to *storage.LogCopy) error {
			_, err := storage.ScanLog(vfs.OS, log, func(e storage.Entry) error {
				if e.Zxid == closed {
					txn, err := e.Txn()
					must(t, err)
					txn.Time -= 30_000
					e.Payload = txn.Append(nil)
				}
				return to.Add(e)
			}, nil)
			return err
		}))
		limits := visible.Limits{Changes: 10, Transactions: 10}
		page, err := s.reader().List(t.Context(), past.Query{Path: "/a", Since: since}, visible.Filter{}, limits)
		must(t, err)
		for z, want := range map[proto.Zxid]bool{public: true, closed: false, private: false} {
			if slices.ContainsFunc(page.Entries, func(e visible.Entry) bool { return e.Zxid == z }) != want {
				t.Errorf("%s: want listed=%v", z, want)
			}
		}
	})
}

func TestListReadsPastChangesThatAreNowUnreadable(t *testing.T) {
	visible.LimitCandidates(t, 10)
	testnet.Bubble(t, func(t *testing.T) {
		s := newAgedSite(t)
		for _, path := range []string{"/app", "/app/busy"} {
			_, err := s.ann.Create(t.Context(), path, nil, zk.OpenACL, 0)
			must(t, err)
		}
		want := s.set("/app", 1)[0]
		s.set("/app/busy", 25)
		_, err := s.ann.SetACL(t.Context(), "/app/busy", zk.CreatorAllACL, zk.AnyVersion)
		must(t, err)
		if got, _ := s.page("/app", past.Moment{}); !slices.Contains(got, want) {
			t.Errorf("got the changes %v, want %v", got, want)
		}
	})
}
