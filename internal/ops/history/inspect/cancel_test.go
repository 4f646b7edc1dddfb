// SPDX-License-Identifier: Apache-2.0

package inspect

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"paddock/internal/ops/history/past"
)

const allTypes = "../../../data/storage/testdata/alltypes-standalone/data"

// The end of a context is not taken for damage, and leaves no output.
func TestCancelledBeforeTheStart(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	dir, log := &past.Files{DataDir: allTypes}, &past.Files{DataDir: allTypes + "/version-2/log.1"}
	out := filepath.Join(t.TempDir(), "out")
	second := func(_ any, err error) error { return err }
	for name, err := range map[string]error{
		"VerifyLogs":      second(VerifyLogs(ctx, dir)),
		"VerifySnapshots": second(VerifySnapshots(ctx, dir)),
		"CompareLogs":     second(CompareLogs(ctx, dir, log, &Filter{}, false, nil)),
		"CompareTrees":    second(CompareTrees(ctx, dir, dir, past.Moment{}, &Filter{}, nil)),
		"ChopLog":         second(ChopLog(ctx, log, past.AtZxid(2), out)),
		"RepairLog":       second(RepairLog(ctx, log, Risks{Truncate: true}, out)),
		"Rebuild":         second(Rebuild(ctx, dir, past.Moment{}, out)),
	} {
		if !errors.Is(err, context.Canceled) {
			t.Errorf("%s returns %v", name, err)
		}
	}
	if left, _ := os.ReadDir(filepath.Dir(out)); len(left) > 0 {
		t.Errorf("they have left %v", left)
	}
}

func TestCancelledAtTheFirstRecord(t *testing.T) {
	dir := &past.Files{DataDir: allTypes}
	for name, read := range map[string]func(context.Context, func() error) error{
		"ReadLogs": func(ctx context.Context, each func() error) error {
			return ReadLogs(ctx, dir, &Filter{}, func(Op) error { return each() })
		},
		"ReadTree": func(ctx context.Context, each func() error) error {
			return ReadTree(ctx, dir, past.Moment{}, &Filter{}, func(Item) error { return each() })
		},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		records := 0
		err := read(ctx, func() error { records++; cancel(); return nil })
		if cancel(); records != 1 || !errors.Is(err, context.Canceled) {
			t.Errorf("%s passes %d records, and returns %v", name, records, err)
		}
	}
}
