// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// The server polls while the command removes a dry run that has its answer. It must see no request to obey.
func TestWithdrawnRecoveryIsNeverOpen(t *testing.T) {
	dir := t.TempDir()
	r := Mailbox(filepath.Join(dir, "request"))
	for range 10 {
		must(t, os.Mkdir(string(r), 0o700))
		for i := range 20 { // as of a backup; they make the removal slow
			must(t, os.WriteFile(r.path(fmt.Sprint("log.", i)), nil, 0o600))
			if i == 10 {
				must(t, os.WriteFile(r.path("answer"), nil, 0o600))
			}
		}
		done := make(chan error, 1)
		go func() { done <- r.Withdraw() }()
		obeyed := false
		for len(done) == 0 && !obeyed {
			obeyed = r.Read().Awaited
		}
		must(t, <-done)
		left, err := os.ReadDir(dir)
		must(t, err)
		if obeyed || len(left) > 0 {
			t.Fatalf("the server would obey: %t; left on the volume: %v", obeyed, left)
		}
	}
}
