// SPDX-License-Identifier: Apache-2.0

package output

import (
	"strings"
	"testing"

	"paddock/internal/ops/probe/control"
)

func TestPathsCannotControlTheTerminal(t *testing.T) {
	for _, asJSON := range []bool{false, true} {
		var out strings.Builder
		ended := control.Ended{DryRun: true, Ephemerals: 1, Paths: []string{"/a\u202eb\u009b"}}
		err := Control{To: &out, JSON: asJSON}.Ended(ended)
		if err != nil || !strings.Contains(out.String(), `/a\u202eb\u009b`) {
			t.Errorf("got %q, %v", &out, err)
		}
	}
}
