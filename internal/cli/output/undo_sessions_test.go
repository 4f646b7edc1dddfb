// SPDX-License-Identifier: Apache-2.0

package output

import (
	"slices"
	"strings"
	"testing"

	"paddock/internal/observe/audit"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/undo"
	"paddock/proto"
)

func TestThousandsOfUndoSessionsFitOnAScreen(t *testing.T) {
	var out strings.Builder
	UndoSessions(&out, slices.Repeat([]undo.Session{{ID: 1, Deleted: 1}}, 5000), func(int64, proto.Zxid) past.Author {
		return past.Author{Client: audit.Client{User: "digest:two\nlines"}}
	})
	if got := out.String(); strings.Count(got, "\n") > 22 || !strings.Contains(got, "and 4990 more") {
		t.Errorf("the list is\n%.3000s", got)
	}
}
