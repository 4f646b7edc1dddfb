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

// setFence puts a fence, or "", behind the id.
func setFence(files vfs.FS, myid, fence string) error {
	data, err := vfs.ReadFile(files, myid)
	line, _, _ := strings.Cut(string(data), "\n")
	line = strings.TrimSpace(line)
	id, _, _ := strings.Cut(line, fenceStart)
	if err != nil || line == id+fence { // no member starts without the file
		return nil
	}
	return replaceMyID(files, myid, []byte(id+fence+"\n"))
}

// CanFence returns an error if myid could not get a fence, such as a file that is mounted by itself.
func CanFence(c *Config, files vfs.FS) error {
	myid := myIDFile(c.DataDir)
	if data, err := vfs.ReadFile(files, myid); err == nil {
		return replaceMyID(files, myid, data)
	}
	return nil
}

func replaceMyID(files vfs.FS, myid string, data []byte) error {
	if err := vfs.WriteFileAtomic(files, myid, data); err != nil {
		return fmt.Errorf("the members can change only while myid can be replaced, so do not mount that file, and set ZOO_MY_ID: %w", err)
	}
	return nil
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
