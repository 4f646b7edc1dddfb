// SPDX-License-Identifier: Apache-2.0

//go:build unix

package server_test

import (
	"strings"
	"testing"

	"paddock/internal/test/servertest"
)

// Two servers on one directory would write over each other's log.
func TestOneServerPerDirectory(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		first := servertest.Start(t, servertest.Options{OnDisk: true})
		second := servertest.New(t, servertest.Options{DataDir: first.DataDir})
		if err := second.Start(); err == nil || !strings.Contains(err.Error(), "in use by another paddock server") {
			t.Errorf("a second server on the directory: %v, want it refused", err)
		}
		if err := first.Stop(); err != nil {
			t.Fatal(err)
		}
		if err := second.Start(); err != nil {
			t.Fatalf("after the first has ended: %v", err)
		}
	})
}

// One directory that the configuration spells in two ways is locked once.
func TestDirectorySpelledInTwoWays(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		dir := t.TempDir()
		servertest.Start(t, servertest.Options{DataDir: dir, Settings: map[string]string{"dataLogDir": dir + "/"}})
	})
}
