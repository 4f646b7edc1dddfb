// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"cmp"
	"strings"
	"testing"
)

func TestCompareNatural(t *testing.T) {
	for name, sorted := range map[string]string{
		"partitions":           "0 1 2 10 11 100 99999999999999999999999",
		"numbers within names": "a a-1 a1 a2 a2b a2c a10 ab v1.9 v1.10",
		"leading zeros":        "001 01 1 02 2",
		"a lock":               "leases zone _c_f3-lock-0000000001 _c_0a-lock-0000000002 host70000000003 0000000004 _c_77-lock-1000000000",
		"milliseconds":         "a-1767225600009 b-1767225600001",
	} {
		names := strings.Fields(sorted)
		for i, a := range names {
			for j, b := range names {
				if got := CompareNatural(a, b); cmp.Compare(got, 0) != cmp.Compare(i, j) {
					t.Errorf("%s: CompareNatural(%q, %q) = %d", name, a, b, got)
				}
			}
		}
	}
}
