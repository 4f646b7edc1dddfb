// SPDX-License-Identifier: Apache-2.0

package config

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"paddock/internal/consensus/quorum"
	"paddock/internal/data/datadir"
	"paddock/internal/sys/vfs"
)

// Kept holds the membership of a server with members.managed, in a file beside its snapshots
// (docs/protocol/membership.md#the-members-file). It is not safe for concurrent use.
type Kept struct {
	fs              vfs.FS
	file, myid      string
	wish            quorum.DesiredMembers
	committed, seen *quorum.Config
}

// keptNote is the content of the file.
type keptNote struct {
	Committed string `json:"committed"`
	Seen      string `json:"seen,omitempty"`
	Reached   string `json:"reached,omitempty"` // the roles of a list that is not pending
	Returned  bool   `json:"returned,omitempty"`
}

func keptFile(dataDir string) string { return filepath.Join(dataDir, "version-2", ".paddock.members") }

// kept makes the server lines a wish, and reads the actual membership if there is one.
func (l *loader) kept() {
	e := &l.cfg.Ensemble
	if !e.Managed || e.DynamicConfigFile != "" || e.Members.Groups != nil || len(e.Members.Members) == 0 {
		l.checkFence()
		return
	}
	list := e.Members
	e.DesiredMembers = &quorum.DesiredMembers{Self: e.ServerID, List: list, Pending: true}
	if !e.MayBootstrap {
		e.StandaloneEnabled = false // a standalone server cannot wait for its data
	}
	file := keptFile(l.cfg.DataDir)
	data, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	if datadir.InspectMembers(vfs.OS, l.cfg.DataDir).ServedByOthers {
		l.warn("%s: Apache's server or an earlier paddock has served this data since, so the server lines are the members", file)
		return
	}
	var note keptNote
	if err == nil {
		err = json.Unmarshal(data, &note)
	}
	committed, err1 := quorum.Parse(note.Committed)
	seen, err2 := quorum.Parse(note.Seen)
	if err = errors.Join(err, err1, err2); err == nil && len(committed.Voters()) == 0 {
		err = errors.New("it names no voter")
	}
	if err != nil {
		l.refuse(Origin{File: file}, "", "", fmt.Sprintf("the members of this server's ensemble cannot be read (%s): "+
			"copy the file from another member, or empty this server", plainOS(err)))
		return
	}
	// Quorums count ids. So the list may correct an address at any time.
	for _, m := range list.Members {
		if was, ok := committed.Member(m.ID); ok && m.Reach() >= was.Reach() {
			m.Observer = was.Observer
			committed = committed.With(m)
		}
	}
	e.Members, e.StandaloneEnabled = committed, false
	if seen.Version > committed.Version {
		e.Seen = seen
	}
	e.DesiredMembers.Pending = note.Reached != list.Roles() && committed.Roles() != list.Roles()
	e.DesiredMembers.Returned = note.Returned && note.Reached == list.Roles()
}

// NewKept returns the Kept of a server that was started with c, whose Ensemble.DesiredMembers is not nil. It
// records whether the present list has been reached.
func NewKept(c *Config, files vfs.FS) (*Kept, error) {
	e := &c.Ensemble
	k := &Kept{fs: files, file: keptFile(c.DataDir), myid: myIDFile(c.DataDir), wish: *e.DesiredMembers, committed: e.Members, seen: e.Seen}
	if e.Members.Version == 0 && e.Seen == nil {
		return k, ForgetKept(c, files)
	}
	return k, k.write()
}

// ForgetKept removes the members from the volume. A server that does not update them calls it, since
// old members may be a quorum of their own.
func ForgetKept(c *Config, files vfs.FS) error {
	file := keptFile(c.DataDir)
	there, err := vfs.Exists(files, file)
	if err != nil {
		return err
	}
	if there {
		if err := files.Remove(file); err != nil {
			return err
		}
		if err := files.SyncDir(filepath.Dir(file)); err != nil {
			return err
		}
	}
	_ = setFence(files, myIDFile(c.DataDir), "") // a fence that stays does no harm
	return nil
}

// Seen is like Dynamic.Seen.
func (k *Kept) Seen(c *quorum.Config) error {
	k.seen = c
	return k.write()
}

// Committed is like Dynamic.Committed.
func (k *Kept) Committed(c *quorum.Config) error {
	k.wish.Changed(k.committed, c)
	k.committed = c
	return k.write()
}

// Force makes the list the membership without a reconfig, for an ensemble that has lost its quorum
// for good. The server must not run.
func (k *Kept) Force() error {
	if k.seen == nil && k.committed.Roles() == k.wish.List.Roles() {
		return nil
	}
	last := k.committed.Version
	if k.seen != nil {
		last = k.seen.Version
	}
	next := k.wish.List
	for _, m := range next.Members { // the others take this over, and cannot dial a wildcard
		was, _ := k.committed.Member(m.ID)
		next = next.With(m.Known(was.Addrs))
	}
	epoch := (last + 1) >> 32 // a first version lies just before its epoch
	return k.Committed(next.WithVersion((epoch+1)<<32 | 1))
}

func (k *Kept) write() error {
	if k.seen != nil && k.seen.Version <= k.committed.Version {
		k.seen = nil
	}
	if k.committed.Version == 0 && k.seen == nil {
		return nil // the list is all that is known
	}
	note := keptNote{Committed: k.committed.String()}
	if k.seen != nil {
		note.Seen = k.seen.String()
	}
	if !k.wish.Pending {
		note.Reached, note.Returned = k.wish.List.Roles(), k.wish.Returned
	}
	data, _ := json.Marshal(note) // strings cannot fail
	list := k.wish.List.Roles()
	agree := k.committed.Roles() == list && (k.seen == nil || k.seen.Roles() == list)
	if !agree {
		if err := setFence(k.fs, k.myid, fence(k.committed)); err != nil {
			return err
		}
	}
	err := vfs.WriteFileAtomic(k.fs, k.file, append(data, '\n'))
	if agree && err == nil {
		_ = setFence(k.fs, k.myid, "") // as in ForgetKept
	}
	return err
}
