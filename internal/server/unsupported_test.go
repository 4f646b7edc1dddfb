// SPDX-License-Identifier: Apache-2.0

package server

import (
	"os"
	"regexp"
	"slices"
	"testing"
)

func TestRefusedKeysAreDocumented(t *testing.T) {
	page, err := os.ReadFile("../../docs/configuration.md")
	if err != nil {
		t.Fatal(err)
	}
	var marked, refused []string
	for _, m := range regexp.MustCompile("(?m)^\\| `(.+?)`.*a member refuses to start").FindAllSubmatch(page, -1) {
		marked = append(marked, string(m[1]))
	}
	for _, u := range unsupported {
		refused = append(refused, u.key)
	}
	if !slices.Equal(marked, refused) {
		t.Errorf("the page marks %v, the server refuses %v", marked, refused)
	}
}
