// SPDX-License-Identifier: Apache-2.0

package config

import (
	"maps"
	"testing"

	"paddock/internal/test/testutil"
)

// TestDroppedProtections shows that the chart acts on its list, but needs Helm and an API server.
func TestChartListsTheProtections(t *testing.T) {
	want := map[string]string{}
	for _, r := range allRows() {
		if r.protects != "" {
			want[r.key] = r.protects
		}
	}
	if listed := testutil.Protections(t, "../.."); !maps.Equal(listed, want) {
		t.Errorf("the chart lists\n%v\nbut the table of settings marks\n%v", listed, want)
	}
}
