// SPDX-License-Identifier: Apache-2.0

package terminal

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/testutil"
)

func TestProgressLine(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		var out strings.Builder
		width := 80
		l := &progressLine{w: &out, width: func() int { return width }}
		later := func(n int64) func() { return func() { time.Sleep(drawInterval); l.Add(n) } }
		for _, step := range []struct {
			name string
			do   func()
			want string
		}{
			{"unknown total", func() { l.Start("reading", 0, "znodes") }, "\rreading 0 znodes"},
			{"too soon", func() { l.Add(5) }, ""},
			{"later", later(5), "\rreading 10 znodes"},
			{"shorter text", func() { l.Start("go", 0, "bytes") }, "\rgo 0 bytes       "},
			{"known total", func() { l.Start("go", 8, "bytes") }, "\rgo [                    ]   0% 0/8 bytes"},
			{"a quarter", later(2), "\rgo [=====               ]  25% 2/8 bytes"},
			{"the end shows at once", func() { l.Add(6) }, "\rgo [====================] 100% 8/8 bytes"},
			{"beyond the total", later(1), "\rgo [====================] 100% 9/8 bytes"},
			{"narrow terminal", func() { width = 7; later(0)() }, "\rgo [=="},
			{"clear", l.Clear, "\r      \r"},
			{"clear again", l.Clear, ""},
		} {
			out.Reset()
			if step.do(); out.String() != step.want {
				t.Errorf("%s: got %q, want %q", step.name, out.String(), step.want)
			}
		}
	})
}

func TestNoProgressInAFile(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	l := NewProgress(f)
	l.Start("reading", 1, "znodes")
	l.Add(1)
	l.Clear()
	if got, err := os.ReadFile(f.Name()); err != nil || len(got) > 0 {
		t.Errorf("the file has %q, %v", got, err)
	}
}
