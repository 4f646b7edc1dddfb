// SPDX-License-Identifier: Apache-2.0

package terminal

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestHistoryKeepsTheLatestLines(t *testing.T) {
	path := filepath.Join(t.TempDir(), "history")
	h := HistoryFile(path)
	if err := os.WriteFile(path, []byte(strings.Repeat("old\n", 2*historyLines)), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := h.Append("new"); err != nil {
		t.Fatal(err)
	}
	want := strings.Repeat("old\n", historyLines-1) + "new"
	if lines, err := h.Load(); err != nil || strings.Join(lines, "\n") != want {
		t.Errorf("%d lines, %v", len(lines), err)
	}
	if text, err := os.ReadFile(path); err != nil || string(text) != want+"\n" {
		t.Errorf("%d bytes in the file, %v", len(text), err)
	}
}
