// SPDX-License-Identifier: Apache-2.0

package display

import "fmt"

// Count returns n and a noun whose plural ends in s, as in "1 znode" and "2 znodes".
func Count(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}
