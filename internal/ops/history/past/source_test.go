// SPDX-License-Identifier: Apache-2.0

package past

import (
	"strings"
	"testing"

	"paddock/internal/config"
)

// The tests may run as root, who can read every file, so this one makes up the problems.
func TestUnreadableConfigIsNotCalledInvalid(t *testing.T) {
	for denied, want := range map[bool]string{true: "as the server's user", false: "nor a valid zoo.cfg"} {
		err := configError("zoo.cfg", config.Problems{{Reason: `"permission denied" is not a number`, Denied: denied}})
		if !strings.Contains(err.Error(), want) {
			t.Errorf("denied %t: %v", denied, err)
		}
	}
}
