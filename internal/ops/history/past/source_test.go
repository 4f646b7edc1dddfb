// SPDX-License-Identifier: Apache-2.0

package past

import (
	"strings"
	"testing"

	"paddock/internal/config"
)

// The tests may run as root, who can read every file, so this one makes up the problems.
func TestUnreadableConfigIsNotCalledInvalid(t *testing.T) {
	for reason, want := range map[string]string{"permission denied": "as the server's user", "is not a whole number": "nor a valid zoo.cfg"} {
		err := configError("zoo.cfg", config.Problems{{Origin: config.Origin{File: "data/myid"}, Reason: reason}})
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", reason, err)
		}
	}
}
