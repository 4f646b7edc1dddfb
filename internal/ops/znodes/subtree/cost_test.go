// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"strings"
	"testing"
)

func TestCostWarning(t *testing.T) {
	for want, c := range map[string]Cost{
		"": {Total: 100e6, Values: 100e6},
		"101 MB to the transaction log of every server, mostly for znode values":           {101e6, 1, 1, 100e6},
		"2.5 GB to the transaction log of every server, mostly to raise versions":          {25e8, 5e8, 2e9, 1},
		"120 MB to the transaction log of every server, mostly to raise sequence counters": {120e6, 50e6, 40e6, 30e6},
	} {
		if got := c.Warning(); !strings.HasSuffix(got, want) || want == "" && got != "" {
			t.Errorf("%+v: got %q, want %q", c, got, want)
		}
	}
}
