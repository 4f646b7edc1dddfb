// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/google/licensecheck"
)

// goModule stands for the standard library among the modules.
const goModule = "Go"

// A notice is a file with a licence or attribution that must accompany the program.
type notice struct {
	module, name string
	text         []byte
}

var licenseFile = regexp.MustCompile(`(?i)^(licen[cs]e|copying|notice)`)

// readNotices returns the notices of Go and of the modules in the program built with env. Code that a module has
// copied keeps its licence in a subdirectory, so this reads each directory from a linked package up to its module's root.
func readNotices(env []string) (notices []notice, err error) {
	const format = `{{with .Module}}{{.Path}}|{{.Dir}}|{{$.Dir}}{{else}}` + goModule + `|{{.Root}}|{{.Root}}{{end}}`
	list, err := output(env, "go", "list", "-deps", "-f", format, "./cmd/paddock")
	if err != nil {
		return nil, err
	}
	seen := map[[2]string]bool{} // by module too: go list can give a package that Go vendors the root of that module
	for _, line := range slices.Sorted(strings.Lines(list)) {
		fields := strings.Split(strings.TrimSpace(line), "|")
		module, root := fields[0], fields[1]
		var dirs []string
		for dir := fields[2]; len(dir) >= len(root) && !seen[[2]string{module, dir}]; dir = filepath.Dir(dir) {
			seen[[2]string{module, dir}] = true
			dirs = append(dirs, dir)
		}
		for _, dir := range slices.Backward(dirs) { // the module's own licence comes first
			found, err := noticesIn(module, root, dir)
			if err != nil {
				return nil, err
			}
			notices = append(notices, found...)
		}
	}
	return notices, nil
}

// noticesIn returns the notices in one directory of a module, named by their paths below its root.
func noticesIn(module, root, dir string) (notices []notice, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if e.IsDir() || !licenseFile.MatchString(e.Name()) || filepath.Ext(e.Name()) == ".go" {
			continue
		}
		path := filepath.Join(dir, e.Name())
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		notices = append(notices, notice{module, filepath.ToSlash(path[len(root)+1:]), text})
	}
	return notices, nil
}

func joinNotices(notices []notice) []byte {
	var all bytes.Buffer
	for _, n := range notices {
		fmt.Fprintf(&all, "==== %s: %s\n\n%s\n", n.module, n.name, n.text)
	}
	return all.Bytes()
}

// licenseIDs returns the SPDX identifiers of the licences in each module's notices.
func licenseIDs(notices []notice) map[string][]string {
	ids := map[string][]string{}
	for _, n := range notices {
		for _, match := range licensecheck.Scan(n.text).Match {
			if !slices.Contains(ids[n.module], match.ID) {
				ids[n.module] = append(ids[n.module], match.ID)
			}
		}
	}
	return ids
}
