// SPDX-License-Identifier: Apache-2.0

package output

import (
	"strings"
	"testing"

	"paddock/internal/ops/probe/control"
	"paddock/internal/ops/probe/doctor"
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

func TestFindingsCannotControlTheTerminal(t *testing.T) {
	for _, asJSON := range []bool{false, true} {
		var out strings.Builder
		err := Doctor(&out, &doctor.Report{Findings: []doctor.Finding{{Problem: "/a\u202eb is open"}}}, asJSON)
		if err != nil || !strings.Contains(out.String(), "is open") || strings.Contains(out.String(), "\u202e") {
			t.Errorf("got %q, %v", &out, err)
		}
	}
}
