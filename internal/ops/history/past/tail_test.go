// SPDX-License-Identifier: Apache-2.0

package past

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/data/storage"
	"paddock/proto"
)

func wantAdvance(t *testing.T, tail *Tail, z proto.Zxid, want string, wantErr error) {
	t.Helper()
	var paths []string
	err := tail.Advance(z, func(changes []Change) error {
		for _, c := range changes {
			paths = append(paths, c.Path)
		}
		return nil
	})
	if got := strings.Join(paths, " "); got != want || !errors.Is(err, wantErr) {
		t.Errorf("up to %s: got %q, %v; want %q, %v", z, got, err, want, wantErr)
	}
}

func TestTail(t *testing.T) {
	s := newStage(t, true)
	s.log(1, 1, "+/a")
	s.log(2, 2, "+/b")
	s.log(3, 3, "+/c")
	tail := s.Tail(t.Context(), 1)
	wantAdvance(t, tail, 1, "", nil)
	wantAdvance(t, tail, 2, "/b", nil)
	wantAdvance(t, tail, 4, "/c", ErrBehind)
	s.log(4, 4, "+/d")
	wantAdvance(t, tail, 4, "/d", nil)
	wantAdvance(t, s.Tail(t.Context(), 5), 5, "", ErrBehind)

	s.remove("log.2")
	wantAdvance(t, s.Tail(t.Context(), 0), 4, "/a", ErrNotCovered)
	wantAdvance(t, s.Tail(t.Context(), 2), 4, "", ErrNotCovered)
	wantAdvance(t, s.Tail(t.Context(), 3), 4, "/d", nil)
}

func TestTailPassesNoDroppedProposal(t *testing.T) {
	s := newStage(t, false)
	setEpoch := func(text string) {
		must(t, os.WriteFile(filepath.Join(s.DataDir, storage.CurrentEpoch), []byte(text), 0o644))
	}
	setEpoch("1")
	s.log(0x100000001, 1, "+/a")
	s.log(0x100000002, 2, "+/proposed")
	tail := s.Tail(t.Context(), 0)
	wantAdvance(t, tail, 0x100000001, "/a", nil)
	wantAdvance(t, tail, 0x200000001, "", ErrBehind)

	s.remove("log.100000002")
	setEpoch("2")
	wantAdvance(t, tail, 0x200000000, "", nil)
	s.log(0x200000001, 3, "+/b")
	wantAdvance(t, tail, 0x200000001, "/b", nil)
	wantAdvance(t, s.Tail(t.Context(), 0x200000000), 0x200000001, "/b", nil)
	wantAdvance(t, s.Tail(t.Context(), 0x100000002), 0x200000001, "", ErrNotCovered)
}

func TestTailDoesNotWaitForWhatASnapshotHasBrought(t *testing.T) {
	s := newStage(t, true)
	s.log(1, 1, "+/a")
	s.log(2, 2, "+/b")
	s.log(3, 3, "+/c")
	s.snapshot(3, 3)
	s.remove("log.2", "log.3")
	wantAdvance(t, s.Tail(t.Context(), 0), 2, "/a", ErrNotCovered)
	wantAdvance(t, s.Tail(t.Context(), 0), 3, "/a", ErrNotCovered)
	tail := s.Tail(t.Context(), 3)
	wantAdvance(t, tail, 3, "", nil)
	s.log(4, 4, "+/d")
	wantAdvance(t, tail, 4, "/d", nil)
}
