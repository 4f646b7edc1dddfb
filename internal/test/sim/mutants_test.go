// SPDX-License-Identifier: Apache-2.0

package sim

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// mutant is a defect of an earlier version, put back by a replacement in the source.
// All replacements go into one overlay, so one build serves all mutants. Each
// has a condition, BUG, which is true only while that mutant is tested.
type mutant struct {
	name  string
	pkg   string   // under internal/
	edits []string // pairs of old and new text; the old text occurs once in the package
	aim   func(*setup)
	want  string // in the failure
}

const (
	mutantsVar = "PADDOCK_SIM_MUTANTS" // 1 runs the mutants; "built" marks the test binary that has them
	activeVar  = "PADDOCK_SIM_MUTANT"  // the name of the mutant whose BUG is true
)

// TestMutants checks that every replacement still applies. With PADDOCK_SIM_MUTANTS=1 it
// also builds them, and checks that the simulator catches each.
func TestMutants(t *testing.T) {
	switch os.Getenv(mutantsVar) {
	case "":
		writeOverlay(t)
	case "built":
		for _, m := range mutants {
			t.Run(m.name, m.catch)
		}
	default:
		cmd := exec.Command("go", "test", "-overlay", writeOverlay(t), "-vet=off", "-count=1", "-v",
			"-run", flag.Lookup("test.run").Value.String(), "-timeout", flag.Lookup("test.timeout").Value.String())
		cmd.Env = append(os.Environ(), mutantsVar+"=built")
		cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
		if err := cmd.Run(); err != nil {
			t.Fatal(err)
		}
	}
}

// catch looks for a seed that fails as expected with the defect and passes without it.
func (m mutant) catch(t *testing.T) {
	const seeds = 500
	o := Options{Aim: m.aim}
	for seed := uint64(1); seed <= seeds; seed++ {
		t.Setenv(activeVar, m.name)
		bad := Run(seed, o).Failure
		if bad == nil {
			continue
		}
		t.Log(bad)
		t.Setenv(activeVar, "")
		if err := Run(seed, o).Failure; err != nil {
			t.Fatalf("without the defect: %v", err)
		}
		if strings.Contains(bad.Error(), m.want) {
			return
		}
	}
	t.Errorf("none of %d seeds fails with %q", seeds, m.want)
}

// writeOverlay applies all replacements and returns the file for go's -overlay flag.
func writeOverlay(t *testing.T) string {
	changed := map[string]string{}
	for _, m := range mutants {
		dir, err := filepath.Abs(filepath.Join("../..", m.pkg))
		must(t, err)
		changed[filepath.Join(dir, "mutant.go")] = fmt.Sprintf(
			"package %s\nimport \"os\"\nfunc mutant(name string) bool { return os.Getenv(%q) == name }\n", filepath.Base(m.pkg), activeVar)
		for i := 0; i < len(m.edits); i += 2 {
			with := strings.ReplaceAll(m.edits[i+1], "BUG", fmt.Sprintf("mutant(%q)", m.name))
			if n := replace(t, changed, dir, m.edits[i], with); n != 1 {
				t.Fatalf("mutant %s: internal/%s has %q %d times, want once; adapt the replacement", m.name, m.pkg, m.edits[i], n)
			}
		}
	}
	tmp, files := t.TempDir(), map[string]string{}
	for file, text := range changed {
		name := filepath.Join(tmp, fmt.Sprint(len(files), ".go"))
		files[file] = name
		must(t, os.WriteFile(name, []byte(text), 0o600))
	}
	text, err := json.Marshal(map[string]any{"Replace": files})
	must(t, err)
	overlay := filepath.Join(tmp, "overlay.json")
	must(t, os.WriteFile(overlay, text, 0o600))
	return overlay
}

// replace replaces old in the non-test files of dir, and returns how often it occurs.
// changed holds the text of the files that differ from the disk.
func replace(t *testing.T, changed map[string]string, dir, old, with string) (count int) {
	entries, err := os.ReadDir(dir)
	must(t, err)
	for _, e := range entries {
		file := filepath.Join(dir, e.Name())
		if !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
			continue
		}
		text, ok := changed[file]
		if !ok {
			b, err := os.ReadFile(file)
			must(t, err)
			text = string(b)
		}
		if n := strings.Count(text, old); n > 0 {
			count += n
			changed[file] = strings.ReplaceAll(text, old, with)
		}
	}
	return count
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// The setups that catch mutants are harder on sessions than ordinary ones. The real code
// passes them with other seeds too.
func TestAimedSeeds(t *testing.T) {
	t.Parallel()
	from, n := freshSeeds(t, len(mutants))
	for seed := from; seed < from+uint64(n); seed++ {
		m := mutants[seed%uint64(len(mutants))]
		o := Options{Aim: m.aim}
		if n == 1 {
			o.Trace = func(line string) { t.Log(line) }
		}
		if r := Run(seed, o); r.Failure != nil {
			t.Errorf("setup of %s: %v\n%sreplay with PADDOCK_SIM_SEEDS=1 PADDOCK_SIM_FROM=%#x", m.name, r.Failure, r.Stack, seed)
		}
	}
}
