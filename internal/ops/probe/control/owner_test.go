// SPDX-License-Identifier: Apache-2.0

package control

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
)

// Root must not be told to run the command as root.
func TestAdviceNamesAFullDisk(t *testing.T) {
	for name, tc := range map[string]struct {
		status int
		cause  error
		want   string
	}{
		"a full disk":              {403, syscall.ENOSPC, "free up disk space"},
		"a full disk in the image": {503, syscall.ENOSPC, "free up disk space"},
		"a used-up quota":          {403, syscall.EDQUOT, "free up disk space"},
		"another user":             {403, syscall.EACCES, "run the command as root"},
	} {
		got := Admin{}.Advice(&Refusal{Status: tc.status, Unproved: fmt.Errorf("no file: %w", tc.cause)})
		if !strings.Contains(got, tc.want) {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestAdviceDependsOnTheLogin(t *testing.T) {
	const asRoot = "run the command as root or as the server's user, on the server's host or in its container"
	for login, want := range map[string]string{
		"ip":                asRoot + "; or pass --auth-file with digest:USER:PASSWORD for a user in admin.operators",
		"digest ops:secret": "wrong password, or the user is not in admin.operators: correct the login, or " + asRoot,
	} {
		if got := (Admin{Authorization: login}).Advice(&Refusal{Status: 403}); got != want {
			t.Errorf("%s: got %q, want %q", login, got, want)
		}
	}
}
