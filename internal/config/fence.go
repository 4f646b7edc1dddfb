// SPDX-License-Identifier: Apache-2.0

package config

import (
	"fmt"
	"os"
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

// SettleMembers decides how a server that is about to start keeps its members. That depends on whether
// myid could get a fence, which a file that is mounted by itself cannot.
func (c *Config) SettleMembers(files vfs.FS) (warning string, err error) {
	e := &c.Ensemble
	if myid := myIDFile(c.DataDir); e.DesiredMembers != nil && c.Distributed() && !isLink(myid) {
		if data, unread := vfs.ReadFile(files, myid); unread == nil {
			err = replaceMyID(files, myid, data)
		}
	}
	switch {
	case err == nil:
	case !e.ReconfigEnabled:
		e.NoDowngradeGuard, warning = true, err.Error()
	case e.Members.Version == 0 && e.Seen == nil:
		e.DesiredMembers, warning = nil, "members.managed has no effect, so only clients change the members: "+err.Error()
	default: // a client's reconfig would stop this server
		return "", err
	}
	if e.DesiredMembers == nil && !e.MayBootstrap {
		c.DBAutocreate = false // how a server with a fixed list waits for its data
	}
	return warning, nil
}

// isLink reports a symbolic link, which can always be replaced.
func isLink(file string) bool {
	_, err := os.Readlink(file)
	return err == nil
}

func replaceMyID(files vfs.FS, myid string, data []byte) error {
	if err := vfs.WriteFileAtomic(files, myid, data); err != nil {
		return fmt.Errorf("managed members need a myid that can be replaced, so do not mount that file, and set ZOO_MY_ID: %w", err)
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
