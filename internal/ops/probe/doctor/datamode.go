// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"paddock/internal/data/storage"
	"paddock/internal/data/tree"
	"paddock/internal/security/acl"
	"paddock/internal/sys/display"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// checkDataMode reports snapshots and logs in which any local user can read closed znodes. Apache ZooKeeper creates
// such files, and paddock keeps their mode.
func (e *exam) checkDataMode(s *server, src *storage.Source, v tree.View) {
	isClosed := func(list []proto.ACL) bool { return !acl.IsPublic(list) }
	if runtime.GOOS == "windows" || !slices.ContainsFunc(v.ACLsInUse(0), isClosed) {
		return
	}
	snapshots, _ := src.Snapshots() // checkFiles reports the errors
	logs, _ := src.Logs()
	files := slices.Concat(snapshots, logs)
	i := slices.IndexFunc(files, func(f storage.File) bool { return anyoneReads(f.Path) })
	if i < 0 {
		return
	}
	var dirs []string
	for _, dir := range slices.Compact([]string{s.cfg.DataDir, s.cfg.DataLogDir}) {
		dirs = append(dirs, display.ShellQuote(vfs.Abs(dir)))
	}
	advice := "Add backup users to the server's group. Then, as the server's user, run: find " +
		strings.Join(dirs, " ") + " -type f \\( -name 'log.*' -o -name 'snapshot.*' \\) -exec chmod o-r {} +"
	if s.container != nil {
		advice = s.withCaveat(advice)
	}
	e.find(warning, "disk", s, "any local user can read closed znodes from the data files, such as %s", files[i].Path).
		advise(advice)
}

// anyoneReads reports whether the modes of a file and its directories let every user read it.
func anyoneReads(file string) bool {
	allows := func(path string, perm fs.FileMode) bool {
		info, err := os.Stat(path)
		return err == nil && info.Mode()&perm != 0
	}
	blocks := func(dir string) bool { return !allows(dir, 0o001) }
	return allows(file, 0o004) && !slices.ContainsFunc(withParents([]string{vfs.Abs(filepath.Dir(file))}), blocks)
}
