// SPDX-License-Identifier: Apache-2.0

//go:build unix

package inspect

import (
	"os"
	"path/filepath"
	"testing"

	"paddock/internal/ops/history/past"
)

func TestChoppedLogIsPrivate(t *testing.T) {
	log, out := &past.Files{DataDir: allTypes + "/version-2/log.1"}, filepath.Join(t.TempDir(), "out")
	if _, err := ChopLog(t.Context(), log, past.AtZxid(2), out); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(out); err != nil || info.Mode().Perm()&0o077 != 0 {
		t.Errorf("%+v, %v", info, err)
	}
}
