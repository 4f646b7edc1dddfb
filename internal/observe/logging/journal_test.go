// SPDX-License-Identifier: Apache-2.0

package logging

import (
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"
)

func TestJournalPriorities(t *testing.T) {
	for _, format := range []Format{Text, JSON} {
		var out strings.Builder
		w := journalWriter{&out}
		log := format.Logger(w, slog.LevelDebug)
		log.Debug("a")
		log.Info("level=ERROR", "level", "ERROR")
		log.Warn("two\nlines")
		log.Error("b")
		fmt.Fprint(w, "2026-01-31 12:00:00,000 ERROR audit\nraw\npaddock: cannot start\nfor this reason\n")
		got := ""
		for line := range strings.Lines(out.String()) {
			got += line[:3]
		}
		if got != "<7><6><4><3><3>raw<3><3>" {
			t.Errorf("%s:\n%s", format, &out)
		}
	}
}

func TestInheritedJournalStreamIsIgnored(t *testing.T) {
	t.Setenv("JOURNAL_STREAM", "0:0")
	if Stderr() != os.Stderr {
		t.Error("standard error is treated as the journal")
	}
}
