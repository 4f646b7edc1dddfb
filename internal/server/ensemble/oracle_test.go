// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"os"
	"path/filepath"
	"testing"
)

// The first byte counts, as for Apache's server.
func TestReadOracle(t *testing.T) {
	file := filepath.Join(t.TempDir(), "oracle")
	if yes, err := readOracle(file); yes || err == nil {
		t.Errorf("a file that is not there: %v, %v", yes, err)
	}
	for text, want := range map[string]bool{"1": true, "1\n": true, "10": true, "": false, "0": false, " 1": false, "yes": false, "\ufeff1": false} {
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		if yes, err := readOracle(file); yes != want || err != nil {
			t.Errorf("%q: %v, %v, want %v", text, yes, err, want)
		}
	}
	if yes, err := readOracle(filepath.Dir(file)); yes || err == nil {
		t.Errorf("a directory: %v, %v", yes, err)
	}
}
