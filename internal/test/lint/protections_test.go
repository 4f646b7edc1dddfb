// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"maps"
	"regexp"
	"testing"

	"paddock/internal/config"
)

// TestDroppedProtections shows that the chart acts on its list, but needs Helm and an API server.
func TestChartListsTheProtections(t *testing.T) {
	listed := map[string]string{}
	text := readText(t, "deploy/helm/paddock/templates/_protections.tpl")
	for _, m := range regexp.MustCompile(`(?m)^(\S+): "(.*)"$`).FindAllStringSubmatch(text, -1) {
		listed[m[1]] = m[2]
	}
	if want := config.Protections(); !maps.Equal(listed, want) {
		t.Errorf("the chart lists\n%v\nbut the table of settings marks\n%v", listed, want)
	}
}
