// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/store"
	"paddock/internal/test/testutil"
)

func TestChoiceOfAChain(t *testing.T) {
	inBoth(t, func(r *rig) {
		r.runAfter(0, "1")
		testutil.SkipTime(r.T, day)
		r.serve(purged)
		r.runAfter(day, "1 2") // begins 24 hours before the end, and the first chain ends 48 hours before it
		for _, c := range []struct{ since, until, chain, warning string }{
			{"now", "now", "2", ""},
			{"now", "1h", "2", ""},
			{"now", "30h", "2", ""}, // no chain has it, and the reader of this one says so
			{"now", "49h", "1", "an earlier one is read"},
			{"60h", "49h", "1", "an earlier one is read"},
			{"60h", "now", "2", "earlier points in time are in"},
			{"now", "0x20", "1", "an earlier one is read"},
			{"now", "0x50", "2", ""},
			{"0x10", "0x50", "2", "earlier points in time are in"},
			{"now", "0x999", "2", ""},
		} {
			s, warning := r.source(), ""
			s.Warn = func(text string) { warning = text }
			files, err := s.Open(r.Context(), r.moment(c.since), r.moment(c.until))
			must(r.T, err)
			if !strings.Contains(files.DataDir, "00000"+c.chain+"-") || !strings.Contains(warning, c.warning) || c.warning == "" && warning != "" {
				r.Errorf("%v: got %s and the warning %q", c, files.DataDir, warning)
			}
		}
		r.spoil(r.chains()[1], "log.44", true)
		s, warnings := r.source(), ""
		s.Warn = func(text string) { warnings += text }
		s.Open(r.Context(), r.moment("0x50"), r.moment("0x50"))
		wantText(r.T, warnings, "the previous backup chain is "+r.chains()[0].String())
		r.spoil(r.chains()[1], manifest.Name, true)
		_, err := r.restored("now")
		wantText(r.T, err,
			"the previous backup chain is "+r.chains()[0].String()+", but the transaction logs have a gap")
		r.wantRestored("0x20", "0x20")
	})
}

func TestEarlierChainMakesUpForDamage(t *testing.T) {
	for _, prefix := range []string{"snapshot.0", "log.1"} {
		for _, remove := range []bool{false, true} {
			t.Run(fmt.Sprint(prefix, " removed ", remove), func(t *testing.T) {
				inBoth(t, func(r *rig) {
					r.runAfter(0, "1")
					r.runAfter(day, "1 2")
					r.serve(middle)
					r.runAfter(day, "1 2 3")
					r.spoil(r.chains()[2], prefix, remove)
					r.spoil(r.chains()[1], prefix, remove)
					r.wantRestored("0x5", "0x5")
					r.wantRestored("0x30", "0x30")

					r.serve(other)
					r.runAfter(0, "1 2 3 4")
					r.spoil(r.chains()[3], prefix, remove)
					if files, err := r.open("4", "0x5"); err == nil && !strings.Contains(files.DataDir, "000004-") {
						r.Errorf("a chain of another history was opened: %s", files)
					}
				})
			})
		}
	}
}

// Tools such as aws s3 sync copy the objects as they are.
func TestCopiesCanBeRead(t *testing.T) {
	inBoth(t, func(r *rig) {
		r.runAfter(0, "1")
		c := r.chains()[0]
		if r.store = store.Dir(r.TempDir()); r.memory == nil {
			r.store = &memory{data: map[string][]byte{}, written: map[string]time.Time{}}
		}
		for name := range c.objects {
			var b strings.Builder
			must(r.T, c.read(r.Context(), name, &b))
			_, err := r.store.Put(r.Context(), c.key(name), []byte(b.String()), store.Any)
			must(r.T, err)
		}
		r.wantRestored("now", "0x20")
		if r.memory != nil {
			r.store = store.Dir(r.store.Path(c.name))
			wantText(r.T, fmt.Sprint(In(r.store.Path("")), In(r.opt.DataDir)), "true false")
			r.wantRestored("now", "0x20")
		}
	})
}

func TestLostPieceIsReportedOnce(t *testing.T) {
	inMemory(t, func(r *rig) {
		r.runAfter(0, "1")
		r.spoil(r.chains()[0], "snapshot.0", true)
		s, said := r.source(), ""
		s.Warn = func(text string) { said += text }
		files, err := s.Open(r.Context(), past.Moment{}, past.Moment{})
		must(r.T, err)
		_, _, err = files.Verify(r.Context())
		if said += fmt.Sprint(err); strings.Count(said, "is missing") != 1 {
			r.Errorf("a check says %s", said)
		}
	})
}

func TestDownloads(t *testing.T) {
	inMemory(t, func(r *rig) {
		_, err := r.restored("now")
		wantText(r.T, err, "has no finished backup")
		r.runAfter(0, "1")
		var failure error
		r.memory.before = func(call, name string) error {
			if call == "get" && strings.Contains(name, "log.f") {
				return failure
			}
			return nil
		}
		s := r.source()
		open := func() error {
			_, err := s.Open(r.Context(), past.Moment{}, past.Moment{})
			return err
		}
		must(r.T, open())
		failure = errors.New("the store is gone")
		must(r.T, open()) // it has the chain already
		r.serve(middle)
		r.runAfter(time.Hour, "1")
		wantText(r.T, open(), "the store is gone")
	})
}
