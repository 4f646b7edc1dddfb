// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Go reads the godebug lines only of the module that it builds from.
func TestGodebugHoldsWhenAnotherModuleBuilds(t *testing.T) {
	t.Parallel()
	line, dir := regexp.MustCompile(`(?m)^godebug (\S+)`), t.TempDir()
	var settings [][]string
	for _, name := range []string{"go.mod", "go.sum"} {
		text, err := os.ReadFile(filepath.Join("../..", name))
		if err == nil {
			settings = append(settings, line.FindAllStringSubmatch(string(text), -1)...)
			err = os.WriteFile(filepath.Join(dir, name), line.ReplaceAll(text, nil), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	list := exec.Command("go", "list", "-modfile", filepath.Join(dir, "go.mod"), "-f", "{{.DefaultGODEBUG}}")
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil || len(settings) == 0 {
		t.Fatalf("go.mod has the settings %q; go list: %v", settings, err)
	}
	for _, setting := range settings {
		if !slices.Contains(strings.Split(strings.TrimSpace(string(out)), ","), setting[1]) {
			t.Errorf("main.go lacks //go:debug %s; the program has %q", setting[1], out)
		}
	}
}
