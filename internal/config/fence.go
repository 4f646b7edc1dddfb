// SPDX-License-Identifier: Apache-2.0

package config

import (
	"fmt"
	"path/filepath"
	"strings"

	"paddock/internal/consensus/quorum"
	"paddock/internal/sys/vfs"
)

// Apache's server and earlier paddocks take their list for the members. While the members on the
// volume differ from it, such servers could be a second quorum. So myid then has a sentence behind
// the id, the fence. They refuse to start on that file, and print it.
const fenceStart = " needs members.managed"

func myIDFile(dataDir string) string { return filepath.Join(dataDir, "myid") }

func fence(members *quorum.Config) string {
	return fmt.Sprintf("%s: the members are %s", fenceStart, members.Roles())
}

// setFence puts a fence, or "", behind the id. A myid that is mounted read-only stays as it is.
func setFence(files vfs.FS, myid, fence string) {
	data, err := vfs.ReadFile(files, myid)
	line, _, _ := strings.Cut(string(data), "\n")
	line = strings.TrimSpace(line)
	if id, _, _ := strings.Cut(line, fenceStart); err == nil && line != id+fence {
		_ = vfs.WriteFileAtomic(files, myid, []byte(id+fence+"\n"))
	}
}

// checkFence refuses a fixed list that differs from the members behind a fence.
func (l *loader) checkFence() {
	file := myIDFile(l.cfg.DataDir)
	if !isFile(keptFile(l.cfg.DataDir)) {
		return
	}
	data, _ := readFile(file) // readMyID has reported a failure
	if line := strings.TrimSpace(string(data)); strings.Contains(line, fenceStart) && !strings.HasSuffix(line, fence(l.cfg.Ensemble.Members)) {
		l.refuse(Origin{file, 1}, "", "", "server "+line+". A fixed list must have the same voters and observers, or it may form a second ensemble")
	}
}
