// SPDX-License-Identifier: Apache-2.0

package output

import (
	"strings"
	"testing"
)

func TestJSONHasNoTerminalControls(t *testing.T) {
	var out strings.Builder
	r := NewRecords(&out, true)
	r.print("user", "é\u009b2J")
	r.Flush()
	if want := `{"user":"é\u009b2J"}` + "\n"; out.String() != want {
		t.Errorf("got %q, want %q", &out, want)
	}
}
