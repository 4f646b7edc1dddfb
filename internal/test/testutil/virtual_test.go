// SPDX-License-Identifier: Apache-2.0

package testutil

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

func TestStuckTestFailsWithItsName(t *testing.T) {
	const child = "PADDOCK_TEST_STUCK"
	if os.Getenv(child) != "" {
		VirtualTime(t, func(t *testing.T) { time.Sleep(2 * timeLimit) })
		return
	}
	cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), child+"=1")
	out, err := cmd.CombinedOutput()
	for _, want := range []string{t.Name() + " is still running", "virtual_test.go"} {
		if err == nil || !strings.Contains(string(out), want) {
			t.Errorf("got %v, want a failure with %q:\n%s", err, want, out)
		}
	}
}

func TestSkippedTimeDoesNotCount(t *testing.T) {
	VirtualTime(t, func(t *testing.T) {
		start := time.Now()
		SkipTime(t, 10*timeLimit)
		if skipped := time.Since(start); skipped != 10*timeLimit {
			t.Errorf("skipped %v", skipped)
		}
		time.Sleep(timeLimit - time.Second)
	})
}
