// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// The .cmd files find the configuration, pass their arguments on and return the exit status.
func TestBatchFiles(t *testing.T) {
	if runtime.GOOS != "windows" {
		t.Skip("needs cmd.exe")
	}
	conf := t.TempDir()
	must(t, os.WriteFile(filepath.Join(conf, "zoo.cfg"), []byte("tickTime=abc\n"), 0o644))
	for _, tt := range []struct {
		line, says string
		status     int
	}{
		{"zkServer.cmd", "tickTime", 2},
		{"zkServer.cmd start", `does not take "start"`, 2},
		{"zkServer.cmd --set snapCount=many", "snapCount", 2},
		{"zkCli.cmd -client-configuration missing", "missing", 2},
		{"zkTxnLogToolkit.cmd missing", "File doesn't exist or not readable: missing", 1},
		{"zkSnapShotToolkit.cmd missing", "missing' does not exist", 2},
		{"zkSnapshotComparer.cmd", "Missing required options", 2},
		{"zkSnapshotRecursiveSummaryToolkit.cmd", "SnapshotRecursiveSummary", 2},
	} {
		cmd := exec.Command("cmd", strings.Fields(`/c ..\..\bin\`+tt.line)...)
		cmd.Env = append(os.Environ(), mainVariable+"=1", "PADDOCK="+paddock().Path, "ZOOCFGDIR="+conf)
		if out, err := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != tt.status || !strings.Contains(string(out), tt.says) {
			t.Errorf("%s: %v\n%s", tt.line, err, out)
		}
	}
}
