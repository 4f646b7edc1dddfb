// SPDX-License-Identifier: Apache-2.0

package manifest

import (
	"bytes"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"paddock/internal/ops/progress"
	"paddock/internal/sys/vfs"
	"paddock/internal/test/testutil"
)

var example = Manifest{Version: version, Time: time.Unix(1e9, 0).UTC(), After: new(Zxid(3)), Last: 0x1000000af, Marks: map[string]string{"digests": "7"},
	Files: []File{{Name: "log.4", Size: 90, SHA256: "ab", First: 4, Last: 0x1000000af, Time: time.Unix(1e9, 5).UTC()}}}

func TestNoChangeGoesUnnoticed(t *testing.T) {
	text := example.Encode()
	if m, err := Decode(text); err != nil || !reflect.DeepEqual(*m, example) {
		t.Fatalf("%+v, %v", m, err)
	}
	for i := range len(text) - 1 {
		changed := bytes.Clone(text)
		changed[i] ^= 1
		for _, bad := range [][]byte{text[:i], changed} {
			if _, err := Decode(bad); err == nil {
				t.Fatalf("it accepts %s", bad)
			}
		}
	}
}

func TestNamesStayInTheDirectory(t *testing.T) {
	if _, err := Decode(Manifest{Files: []File{{Name: "../log.1"}}}.Encode()); err == nil {
		t.Error("no error")
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(example.Encode())
	f.Fuzz(func(t *testing.T, text []byte) {
		if m, err := Decode(text); err == nil {
			if _, err := Decode(m.Encode()); err != nil {
				t.Error(err)
			}
		}
	})
}

func TestLargeManifestIsNotRead(t *testing.T) {
	r, err := Check(vfs.OS, filepath.Dir(testutil.LargeFile(t, Name, MaxSize+1)), progress.None)
	if err != nil || len(r.Flaws) != 1 || !strings.Contains(r.Flaws[0].Text, "larger than 64 MiB") {
		t.Errorf("%+v, %v", r, err)
	}
}

func TestReachedIsNotAfterTheRun(t *testing.T) {
	ran := time.Unix(1000, 0)
	for name, tc := range map[string]struct {
		m    Manifest
		want time.Time
	}{
		"until":           {Manifest{Time: ran, Until: ran.Add(-time.Minute)}, ran.Add(-time.Minute)},
		"a later until":   {Manifest{Time: ran, Until: ran.Add(time.Hour)}, ran},
		"a later alive":   {Manifest{Time: ran, Alive: ran.Add(time.Hour)}, ran},
		"neither of them": {Manifest{Time: ran}, ran},
	} {
		if got := tc.m.Reached(); !got.Equal(tc.want) {
			t.Errorf("%s: got %v, want %v", name, got, tc.want)
		}
	}
}
