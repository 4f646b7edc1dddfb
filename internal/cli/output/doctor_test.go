// SPDX-License-Identifier: Apache-2.0

package output

import (
	"fmt"
	"strings"
	"testing"

	"paddock/internal/ops/probe/doctor"
)

func TestDoctorSaysWhatItDidNotCheck(t *testing.T) {
	report := &doctor.Report{Unchecked: []doctor.Unchecked{
		{Server: "a:1", Checks: []string{"disk", "logs"}, Reason: "pass zoo.cfg"},
		{Server: "b:1", Checks: []string{"logs"}, Reason: "pass zoo.cfg"},
		{Server: "b:1", Checks: []string{"disk", "memory"}, Reason: "allow mntr"},
	}}
	const want = `not checked [disk, memory] b:1: allow mntr
not checked [disk, logs] a:1, b:1: pass zoo.cfg
0 errors, 0 warnings
`
	var out strings.Builder
	err := Doctor(&out, report, false)
	if err != nil || out.String() != want {
		t.Errorf("got %v:\n%s", err, &out)
	}
	count := fmt.Sprintf("; 3 of %d checks incomplete", len(doctor.Checks))
	if got := incompleteChecks(report.Unchecked); got != count {
		t.Errorf("the summary on a terminal ends with %q, want %q", got, count)
	}
}
