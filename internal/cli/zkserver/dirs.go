// SPDX-License-Identifier: Apache-2.0

package zkserver

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"paddock/internal/config"
	"paddock/internal/data/datadir"
	"paddock/internal/data/storage"
	"paddock/internal/ops/history/past"
	"paddock/internal/sys/dirlock"
	"paddock/internal/sys/userdir"
	"paddock/internal/sys/vfs"
)

// disk accepts a file system that cannot sync a directory. The server warns of one.
var disk = vfs.WithoutDirSync(vfs.OS, func(string, error) {})

// A directory is dataDir or dataLogDir.
type directory struct{ kind, path string }

func (d directory) files() string { return datadir.Files(d.path) }

func (d directory) exists() bool {
	_, err := os.Lstat(d.files())
	return !errors.Is(err, os.ErrNotExist)
}

func (in *Instance) dirs() []directory {
	if config.SameFile(in.dataDir, in.dataLogDir) {
		return []directory{{"data", in.dataDir}}
	}
	return []directory{{"data", in.dataDir}, {"txnlog", in.dataLogDir}}
}

// CheckDirs fails if a directory is missing and ZOO_DATADIR_AUTOCREATE_DISABLE is set.
func (in *Instance) CheckDirs() error {
	for _, d := range in.dirs() {
		if os.Getenv("ZOO_DATADIR_AUTOCREATE_DISABLE") != "" && !d.exists() {
			return in.fail("ZooKeeper %s directory is missing at %s fix the path or run initialize", d.kind, d.path)
		}
	}
	return nil
}

// Initialize creates the directories of a new server, and its myid file unless id is "".
// With force it first deletes the data, but never that of a running server. A dry run only says what would go.
func (in *Instance) Initialize(id string, force, dryRun bool) error {
	if _, err := strconv.ParseUint(id, 10, 63); id != "" && err != nil {
		return fmt.Errorf("--myid: %q is not a server id", id)
	}
	if err := config.CheckDataDirs(in.file); err != nil {
		return err
	}
	for _, d := range in.dirs() {
		if !d.exists() {
			continue
		}
		if !force {
			return in.fail("ZooKeeper %s directory already exists at %s (or use --force to force re-initialization)", d.kind, d.path)
		}
		unlock, err := dirlock.LockIfPossible(d.path)
		if err != nil {
			return err
		}
		defer unlock()
	}
	if pid, _ := in.readPID(); isServer(pid) { // Apache's server takes no lock
		return fmt.Errorf("%s is in use by process %d", in.dataDir, pid)
	}
	if dryRun {
		in.sayLosses()
		return nil
	}
	if force {
		in.say("Force enabled, data/txnlog directories will be re-initialized")
	}
	if err := in.recreate(); err != nil {
		return err
	}
	myid := datadir.MyIDPath(in.dataDir)
	if id == "" {
		in.say("No myid provided, be sure to specify it in %s if using non-standalone", myid)
		return nil
	}
	in.say("Using myid of %s", id)
	return vfs.WriteFileAtomic(disk, myid, []byte(id+"\n"))
}

// sayLosses prints what recreate would remove.
func (in *Instance) sayLosses() {
	for _, d := range in.dirs() {
		if entries, _ := os.ReadDir(d.files()); d.exists() {
			in.say("Would empty %s, which has %d files", d.files(), len(entries))
		} else {
			in.say("Would create %s", d.files())
		}
		if id, err := os.ReadFile(datadir.MyIDPath(d.path)); err == nil {
			in.say("Would remove or replace the myid %s in %s", bytes.TrimSpace(id), d.path)
		}
	}
	if end, err := in.files().Resolve(context.Background(), past.Moment{}); err == nil {
		in.say("All data up to %s would be given up", end)
	}
}

func (in *Instance) files() *past.Files {
	f := &past.Files{DataDir: in.dataDir}
	if len(in.dirs()) > 1 {
		f.LogDir = in.dataLogDir
	}
	return f
}

// moment adds the time to a zxid, if the files have it.
func (in *Instance) moment(m past.Moment) fmt.Stringer {
	if p, err := in.files().Resolve(context.Background(), m); err == nil {
		return p
	}
	return m
}

// recreate replaces the directories with empty ones, and marks them as a new database.
func (in *Instance) recreate() error {
	for _, d := range in.dirs() {
		if err := errors.Join(userdir.RemoveAll(d.files()), userdir.RemoveAll(datadir.MyIDPath(d.path))); err != nil {
			return err
		}
	}
	store, err := storage.Open(storage.Options{FS: disk, DataDir: in.dataDir, LogDir: in.dataLogDir, AutocreateDir: true})
	if err != nil {
		return err
	}
	defer store.Close()
	return store.MarkNew()
}

// CheckOwnDirs fails unless each directory is the server's, or "". The snapshots of another
// directory say nothing about the logs that this server needs.
func (in *Instance) CheckOwnDirs(logDir, dataDir string) error {
	if logDir != "" && !config.SameFile(logDir, in.dataLogDir) {
		return fmt.Errorf("%s is not the dataLogDir of %s, which is %s", logDir, in.file, in.dataLogDir)
	}
	if dataDir != "" && !config.SameFile(dataDir, in.dataDir) {
		return fmt.Errorf("%s is not the dataDir of %s, which is %s", dataDir, in.file, in.dataDir)
	}
	return nil
}

// Cleanup removes all but the newest keep intact snapshots and the logs that those need.
// The server may be running. A dry run only names them.
func (in *Instance) Cleanup(keep int, dryRun bool) error {
	if keep < storage.MinRetain {
		return fmt.Errorf("-n must be at least %d: pass it with the number of snapshots to keep", storage.MinRetain)
	}
	modified := map[string]time.Time{}
	for _, d := range in.dirs() {
		entries, err := os.ReadDir(d.files())
		if err != nil {
			return err
		}
		for _, e := range entries {
			if info, err := e.Info(); err == nil {
				modified[e.Name()] = info.ModTime()
			}
		}
	}
	store, err := storage.Open(storage.Options{
		FS: vfs.KeepingDirTimes(disk), DataDir: in.dataDir, LogDir: in.dataLogDir, SnapRetain: keep,
	})
	if err != nil {
		return err
	}
	defer store.Close()
	plan, err := store.PlanVerified()
	if err != nil {
		return err
	}
	removed, verb := plan.Remove, "Would remove"
	if !dryRun {
		verb = "Removing"
		removed, err = store.Purge()
	} else if len(removed) > 0 {
		defer in.say("The history of %s would begin at %s", in.files(), in.moment(past.AtZxid(plan.Oldest)))
	} else {
		in.say("Nothing would be removed from %s", in.files())
	}
	for _, pattern := range []string{"log.*", "snapshot.*"} { // the order of Apache's output
		for _, path := range removed {
			if ok, _ := filepath.Match(pattern, filepath.Base(path)); ok {
				in.say("%s file: %s\t%s", verb, modified[filepath.Base(path)].Format("Jan 2, 2006, 3:04:05 PM"), path)
			}
		}
	}
	return err
}
