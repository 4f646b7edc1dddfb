// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"paddock/internal/data/datadir"
	"paddock/internal/observe/audit"
	"paddock/internal/ops/history/manifest"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// checkWithoutLogs refuses a source without logs, unless its snapshots are known to be complete.
// They end at last, and its server has reported a zxid, or none.
func (r *run) checkWithoutLogs(s *survey, last, reported proto.Zxid) error {
	// The note says where the logs are, not that there never were any.
	hasLostAll := last == 0 && reported == none && r.hasHadWriters()
	if last == reported || r.isKnownToHaveNoLogs() && !hasLostAll && !s.hasLogged() {
		return nil
	}
	advice := "start the server if it has none yet"
	if reported > 0 && reported.Counter() == 0 {
		advice = "if the server has logged nothing yet, connect a client once: " +
			"after an election, its zxid does not confirm the snapshots"
	}
	return fmt.Errorf("%s has no logs, so its snapshots may lack committed transactions: "+
		"name the zoo.cfg or DATADIR,DATALOGDIR with --from, and %s. "+
		"If only the snapshots are left, restore from them", r.DataDir, advice)
}

// isKnownToHaveNoLogs reports whether a source without logs is a backup or an unused restore, or has a note that names
// an empty directory. Apache's quiet server has only the snapshot of its empty tree, if its logs are elsewhere.
func (r *run) isKnownToHaveNoLogs() bool {
	infos, _ := r.FS.ReadDir(r.DataDir) // the snapshots have been listed
	if slices.ContainsFunc(infos, func(i vfs.Info) bool { return manifest.IsName(i.Name) }) {
		return true
	}
	if datadir.IsUnusedRestore(r.home()) {
		return true
	}
	noted := datadir.FindLogs(r.FS, r.home()).Noted
	return noted.Dir != "" && noted.Missing == nil && noted.Unlisted == nil && !noted.HasLog
}

// hasHadWriters reports whether the server's client log has a line, which only a transaction adds.
func (r *run) hasHadWriters() bool {
	clients, _ := audit.ClientFiles(r.home())
	info, err := os.Stat(clients.Path)
	return err == nil && info.Size() > 0
}

// home returns the server's dataDir. The source may name its version-2.
func (r *run) home() string {
	if filepath.Base(r.DataDir) == versionDir {
		return filepath.Dir(r.DataDir)
	}
	return r.DataDir
}
