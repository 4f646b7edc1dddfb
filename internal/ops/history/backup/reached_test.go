// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/probe/words"
	"paddock/internal/test/testutil"
)

// wantReached checks whether a restore to a time gets neither a refusal nor a warning, or gets both.
func wantReached(t *testing.T, dir string, at time.Time, want bool) {
	t.Helper()
	warned := false
	files := &past.Files{DataDir: dir, Warn: func(string) { warned = true }}
	refusal := files.CheckRestorable(t.Context(), past.AtTime(at))
	_, err := files.Resolve(t.Context(), past.AtTime(at))
	must(t, err)
	if warned == want || errors.Is(refusal, past.ErrNotCovered) == want {
		t.Errorf("at %s: warned is %t, and the refusal is %v", at, warned, refusal)
	}
}

func TestBackupReachesTheTimeOfTheResponse(t *testing.T) {
	for name, c := range map[string]struct {
		err             error
		member, reached bool
	}{
		"a server that responds":    {reached: true},
		"a member that responds":    {member: true, reached: true},
		"a stopped server":          {err: syscall.ECONNREFUSED, reached: true},
		"a stopped member":          {err: syscall.ECONNREFUSED, member: true},
		"a member without a quorum": {err: words.ErrNotServing, member: true},
	} {
		t.Run(name, func(t *testing.T) {
			testutil.VirtualTime(t, func(t *testing.T) {
				testutil.SkipTime(t, 50*365*24*time.Hour) // past the recorded transactions
				opt, dir, asked := ofDir(early(t)), t.TempDir(), time.Now()
				if c.member {
					must(t, os.WriteFile(filepath.Join(opt.DataDir, storage.CurrentEpoch), []byte("0"), 0o600))
				}
				opt.Uncommitted = c.err != nil
				opt.Srvr = func() (words.Srvr, error) {
					time.Sleep(time.Hour) // stands for all that a run does after the server has responded
					return words.Srvr{Zxid: 0x20}, c.err
				}
				backUp(t, opt, dir)
				wantReached(t, dir, asked, c.reached)
				wantReached(t, dir, asked.Add(30*time.Minute), false)
			})
		})
	}
}

func TestCopyOfABackupReachesNoFurther(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		testutil.SkipTime(t, 50*365*24*time.Hour) // past the recorded transactions
		first, second, asked := t.TempDir(), t.TempDir(), time.Now()
		backUp(t, ofDir(early(t)), first)
		time.Sleep(time.Hour)
		opt := ofDir(first)
		must(t, opt.From(t.Context(), &past.Files{DataDir: first}))
		backUp(t, opt, second)
		wantReached(t, second, asked, true)
		wantReached(t, second, asked.Add(30*time.Minute), false)
	})
}
