// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"paddock/internal/sys/vfs"
)

// MembersPath returns the file in which a server with members.managed keeps its membership.
func MembersPath(dataDir string) string { return filepath.Join(Files(dataDir), membersName) }

// A MembersNote is the content of that file (docs/protocol/membership.md#the-members-file).
type MembersNote struct {
	Committed string `json:"committed"`
	Seen      string `json:"seen,omitempty"`
	Reached   string `json:"reached,omitempty"` // the roles of a list that is not pending
	Returned  bool   `json:"returned,omitempty"`
	Joining   string `json:"joining,omitempty"` // the server's own line, while a leader may be adding the server
}

// MembersFacts are what a data directory says about the members of its ensemble.
type MembersFacts struct {
	Path   string // of the members file; "" if there is none, and then the other fields are zero
	Note   MembersNote
	Unread error // why there is no Note

	// ServedByOthers says that another program, such as Apache ZooKeeper, was the last to lead or join a leader.
	// Such a server does not update the members file.
	ServedByOthers bool
	Guard          string // the line in myid, if it has a downgrade guard
}

// InspectMembers is the part of Inspect that the loading of a configuration needs.
func InspectMembers(fsys vfs.FS, dataDir string) MembersFacts {
	m := MembersFacts{Path: MembersPath(dataDir)}
	text, err := vfs.ReadFile(fsys, m.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return MembersFacts{}
	}
	if err == nil {
		err = json.Unmarshal(text, &m.Note)
	}
	m.Unread = err

	epoch, err := vfs.ReadFile(fsys, filepath.Join(Files(dataDir), CurrentEpoch))
	m.ServedByOthers = err == nil && !strings.Contains(string(epoch), epochMark)

	if there, _ := vfs.Exists(fsys, m.Path); there {
		myID, _ := vfs.ReadFile(fsys, MyIDPath(dataDir)) // whoever reads the id reports a failure
		if line := strings.TrimSpace(string(myID)); strings.Contains(line, downgradeGuardStart) {
			m.Guard = line
		}
	}
	return m
}

// WriteMembers durably replaces the members file. guardedRoles are the committed voters and observers if the
// server's list has others, and else "". The guard is set before the file changes, and is lifted after it.
func WriteMembers(fsys vfs.FS, dataDir string, note MembersNote, guardedRoles string) error {
	if guardedRoles != "" {
		if err := setDowngradeGuard(fsys, dataDir, downgradeGuard(guardedRoles)); err != nil {
			return err
		}
	}
	text, _ := json.Marshal(note) // strings cannot fail
	if err := vfs.WriteFileAtomic(fsys, MembersPath(dataDir), append(text, '\n')); err != nil {
		return err
	}
	if guardedRoles == "" {
		_ = setDowngradeGuard(fsys, dataDir, "") // a guard that stays does no harm
	}
	return nil
}

// ForgetMembers removes the members file and the guard. A server that does not update the file calls
// ForgetMembers, since old members may be a quorum of their own.
func ForgetMembers(fsys vfs.FS, dataDir string) error {
	file := MembersPath(dataDir)
	there, err := vfs.Exists(fsys, file)
	if err != nil {
		return err
	}
	if there {
		if err := fsys.Remove(file); err != nil {
			return err
		}
		if err := fsys.SyncDir(filepath.Dir(file)); err != nil {
			return err
		}
	}
	_ = setDowngradeGuard(fsys, dataDir, "") // a guard that stays does no harm
	return nil
}

// downgradeGuard returns the sentence that follows the id in myid while the members differ from the server's list.
// Apache ZooKeeper takes its list for the members, so it could form a second quorum. It refuses to start on such a
// file, and prints it.
func downgradeGuard(roles string) string { return downgradeGuardStart + ": the members are " + roles }

// WithoutDowngradeGuard returns the id in a line of myid.
func WithoutDowngradeGuard(line string) string {
	id, _, _ := strings.Cut(line, downgradeGuardStart)
	return id
}

// setDowngradeGuard puts a guard, or "", behind the id.
func setDowngradeGuard(fsys vfs.FS, dataDir, guard string) error {
	text, err := vfs.ReadFile(fsys, MyIDPath(dataDir))
	if err != nil {
		return nil // no member starts without the file
	}
	line, _, _ := strings.Cut(string(text), "\n")
	line = strings.TrimSpace(line)
	want := WithoutDowngradeGuard(line) + guard
	if line == want {
		return nil
	}
	return replaceMyID(fsys, dataDir, []byte(want+"\n"))
}

// ProbeMyID returns an error if myid cannot get a downgrade guard, as when the file is mounted by itself.
// It replaces the file by a copy.
func ProbeMyID(fsys vfs.FS, dataDir string) error {
	if _, err := os.Readlink(MyIDPath(dataDir)); err == nil {
		return nil // a symbolic link can always be replaced
	}
	text, err := vfs.ReadFile(fsys, MyIDPath(dataDir))
	if err != nil {
		return nil // no member starts without the file
	}
	return replaceMyID(fsys, dataDir, text)
}

// RestoreMyID creates myid if it is missing.
func RestoreMyID(fsys vfs.FS, dataDir string, id int64) error {
	if exists, err := vfs.Exists(fsys, MyIDPath(dataDir)); exists || err != nil {
		return err
	}
	return vfs.WriteFileAtomic(fsys, MyIDPath(dataDir), fmt.Appendln(nil, id))
}

func replaceMyID(fsys vfs.FS, dataDir string, text []byte) error {
	if err := vfs.WriteFileAtomic(fsys, MyIDPath(dataDir), text); err != nil {
		return fmt.Errorf("managed membership requires a writable myid file, so set ZOO_MY_ID instead of mounting it: %w", err)
	}
	return nil
}
