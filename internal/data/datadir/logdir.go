// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"os"
	"slices"

	"paddock/internal/sys/vfs"
)

// A LogLocation says where the transaction logs of a data directory are.
type LogLocation struct {
	// Place has the logs. If there are none, it is where they are expected.
	Place
	// Noted is the log directory of the last paddock server that ran on the data. It is the zero Place if that is
	// unknown: Apache's server leaves no ServerNote, and the note in a copy names the original's logs.
	Noted Place
}

// FindLogs decides where the logs of dataDir are, for the server, the container and the tools. named are the
// directories that a setting, an argument or an image suggests, in order of preference.
// The first rule that applies wins:
//
//  1. A named directory has logs.
//  2. There are logs beside the snapshots. No server starts like that with a separate log directory.
//  3. The last server logged beside the snapshots, or no directory is named: the noted directory.
//  4. The first named directory, or else dataDir.
//
// Tools read the result. A server never leaves its configured directory, and refuses to start if that hides logs.
func FindLogs(fsys vfs.FS, dataDir string, named ...string) LogLocation {
	var places []Place
	for _, dir := range append(slices.Clone(named), dataDir) {
		places = append(places, InspectPlace(fsys, dir))
	}
	found := LogLocation{Place: places[0], Noted: inspectNotedLogs(fsys, dataDir)}
	hasLogs := func(p Place) bool { return len(p.Logs) > 0 }
	switch i := slices.IndexFunc(places, hasLogs); {
	case i >= 0:
		found.Place = places[i]
	case found.Noted.Dir == dataDir, found.Noted.Dir != "" && len(named) == 0:
		found.Place = found.Noted
	}
	return found
}

func inspectNotedLogs(fsys vfs.FS, dataDir string) Place {
	switch note, ok := inspectServerNote(fsys, dataDir); {
	case !ok:
	case note.LogDir == note.DataDir: // that holds for a copy too
		return InspectPlace(fsys, dataDir)
	case samePath(note.DataDir, dataDir) || sameDir(note.DataDir, dataDir):
		return InspectPlace(fsys, note.LogDir)
	}
	return Place{}
}

// sameDir reports whether two paths lead to one directory, as through a link or a second mount.
func sameDir(a, b string) bool {
	first, errA := os.Stat(a)
	second, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(first, second)
}
