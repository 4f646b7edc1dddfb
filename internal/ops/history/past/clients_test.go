// SPDX-License-Identifier: Apache-2.0

package past

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"paddock/internal/config"
)

func TestRecentAuthors(t *testing.T) {
	f := &Files{DataDir: t.TempDir(), Config: new(config.Config)}
	f.Config.Logs.AuditFile.Path = filepath.Join(f.DataDir, "audit.log")
	line := `{"msg":"audit","session":"0x1","ip":"192.0.2.1","user":"ann"}` + "\n"
	if err := os.WriteFile(f.Config.Logs.AuditFile.Path, []byte(line), 0o600); err != nil {
		t.Fatal(err)
	}
	for clientLog, want := range map[bool]string{true: "", false: "ann"} {
		f.Config.ClientLog = clientLog
		authors, err := f.RecentAuthors(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if got := authors(1, 1).User; got != want {
			t.Errorf("with clientlog.enable=%t the user is %q, want %q", clientLog, got, want)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := f.RecentAuthors(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("a canceled read returned %v", err)
	}
}
