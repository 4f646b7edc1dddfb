// SPDX-License-Identifier: Apache-2.0

package testutil

import (
	"os"
	"regexp"
	"testing"
)

// Protections returns the keys that the Helm chart lists as protecting a server, each with the value that does so,
// or "*" for any. root is the repository. TestChartListsTheProtections shows that the list is complete.
func Protections(t testing.TB, root string) map[string]string {
	t.Helper()
	text, err := os.ReadFile(root + "/deploy/helm/paddock/templates/_protections.tpl")
	if err != nil {
		t.Fatal(err)
	}
	listed := map[string]string{}
	for _, m := range regexp.MustCompile(`(?m)^(\S+): "(.*)"$`).FindAllStringSubmatch(string(text), -1) {
		listed[m[1]] = m[2]
	}
	return listed
}
