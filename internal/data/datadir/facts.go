// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"encoding/json"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"paddock/internal/sys/dirlock"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// Facts are all that Decide knows about a server's directories. A part with the zero value has not been
// looked at, and causes no refusal. So a caller that knows only some facts can already ask.
type Facts struct {
	Data, Logs Place // dataDir and dataLogDir
	// FormerLogs is the dataLogDir of the last server that ran on this dataDir, if its ServerNote names another one.
	FormerLogs Place

	// Empty says that there is neither a snapshot nor a log. Inspect goes by the names of the files. The server
	// knows better once it has read them, since a crash can leave files without content.
	Empty      bool
	Initialize bool // the file of InitializePath exists
	Joined     bool // currentEpoch shows that the server has led or joined a leader

	Subtrees []string // see ReadSubtrees

	Members   MembersFacts
	MyIDFixed error // the result of ProbeMyID, which only a start calls

	Container Container // Inspect leaves it to package image, which knows where images keep their files
}

// Inspect looks at a server's directories. It changes nothing, and reads no snapshot and no log.
func Inspect(fsys vfs.FS, dataDir, logDir string) Facts {
	f := Facts{Data: InspectPlace(fsys, dataDir), Logs: InspectPlace(fsys, logDir), Members: InspectMembers(fsys, dataDir)}
	if noted := FindLogs(fsys, dataDir, logDir).Noted; noted.Dir != "" && !samePath(noted.Dir, logDir) {
		f.FormerLogs = noted
	}
	f.Subtrees, _ = ReadSubtrees(fsys, Files(dataDir)) // a corrupt record says nothing
	f.Empty = !f.Data.HasSnapshot && !f.Logs.HasLog
	f.Initialize, _ = vfs.Exists(fsys, InitializePath(logDir))                                    // the loading reports a failure
	if text, err := vfs.ReadFile(fsys, filepath.Join(Files(dataDir), CurrentEpoch)); err == nil { // as above
		f.Joined = strings.TrimSpace(string(text)) != "0"
	}
	return f
}

func samePath(a, b string) bool {
	a, _ = filepath.Abs(a) // as ServerNote.Post does
	b, _ = filepath.Abs(b)
	return a == b
}

func inspectServerNote(fsys vfs.FS, dataDir string) (note ServerNote, ok bool) {
	text, _ := vfs.ReadFile(fsys, ServerNotePath(dataDir)) // a note that cannot be read says nothing
	err := json.Unmarshal(text, &note)
	return note, err == nil && note.LogDir != ""
}

// HasWrites reports whether the directories have more than an empty tree, which is snapshot.0.
func (f Facts) HasWrites() bool {
	later := func(name string) bool { return !strings.HasPrefix(name, SnapshotPrefix+".0") }
	return len(f.Logs.Logs) > 0 || slices.ContainsFunc(f.Data.Snapshots, later)
}

// Unused reports whether the server has neither data nor ever had a leader.
func (f Facts) Unused() bool { return !f.HasWrites() && !f.Joined }

// A Place is a directory that has a Version2, or may have one.
type Place struct {
	Dir      string
	Missing  error // is not nil if there is no Version2
	Unlisted error // is not nil if Version2 cannot be listed for another reason

	Snapshots, Logs     []string   // the names that begin like those of such files
	HasSnapshot, HasLog bool       // a server would read one of those files
	NewestLog           proto.Zxid // with which the name of the newest log ends
}

// InspectPlace lists the Version2 of dir.
func InspectPlace(fsys vfs.FS, dir string) Place {
	p := Place{Dir: dir}
	if _, err := fsys.Stat(Files(dir)); errors.Is(err, fs.ErrNotExist) {
		p.Missing = err
		return p
	}
	var files []vfs.Info
	files, p.Unlisted = fsys.ReadDir(Files(dir))
	for _, f := range files {
		kind, _, dotted := strings.Cut(f.Name, ".")
		zxid, _, numbered := ZxidOf(f.Name, kind)
		read := numbered && !f.Dir
		switch {
		case dotted && kind == SnapshotPrefix:
			p.Snapshots = append(p.Snapshots, f.Name)
			p.HasSnapshot = p.HasSnapshot || read
		case dotted && kind == LogPrefix:
			p.Logs = append(p.Logs, f.Name)
			if read {
				p.HasLog = true
				p.NewestLog = max(p.NewestLog, zxid)
			}
		}
	}
	return p
}

// ZxidOf parses the zxid in a name such as snapshot.1f.gz. rest is the extension, with its dot.
func ZxidOf(name, prefix string) (z proto.Zxid, rest string, ok bool) {
	tail, ok := strings.CutPrefix(name, prefix+".")
	if !ok {
		return 0, "", false
	}
	hex, ext, dot := strings.Cut(tail, ".")
	if dot {
		rest = "." + ext
	}
	// The sign is refused: no server writes one, and Apache would sort such a
	// file before all others.
	v, err := strconv.ParseUint(hex, 16, 63)
	if err != nil {
		return 0, "", false
	}
	return proto.Zxid(v), rest, true
}

// Container has the facts that only a container knows. Its volumes may be lost, or mounted in the wrong place.
type Container struct {
	Candidates     []string  // the images' data directories that have snapshots, if no setting chooses one
	OtherSnapshots Elsewhere // the first of those directories that has snapshots
	OtherLogs      Elsewhere // the first directory on the volumes that has logs, which are no other tree's
	Stray          Elsewhere // the first that has a server's files, at a path of no image
	Anonymous      Anonymous
	LastStart      *LastStart

	Bootstrapped bool   // there is a record Founded
	Served       string // the records Served, as an operator would remove them; "" if there is none
	Unrecordable error  // why a new ensemble could not write the record Founded
}

// Elsewhere is a directory that the server could have been meant to use.
type Elsewhere struct {
	Dir     string // "" if there is none
	Setting string // the variable or key that would name Dir
	// Dismissal is the variable, with its value, that starts the server without those files; "" if there is none.
	Dismissal string
}

// Anonymous says whether the data is on anonymous volumes of Confluent's image, which the container lacks.
type Anonymous int

// The signs of anonymous volumes.
const (
	NoSign          Anonymous = iota
	OnlyVariables             // the container has that image's variables, as a first start may have too
	OnlyMountPoints           // a volume has the empty directories on which that image mounts them, and no NewVolumeMark
)

// LastStart has the traces of the last server that ran on a data directory.
type LastStart struct {
	LogDir      string // from the ServerNote; "" without one
	Here        bool   // the ServerNote names this path as the data directory
	NeverLogged bool   // LogDir is still there, and has no log
	Paddock     bool   // paddock's lock file is there
	UsualLogDir string // the separate place for logs of the data's image, if no setting names one

	// Code tells this start from all others. An operator repeats the code to give up lost logs, so a
	// variable that stays in a Compose file accepts no later loss.
	Code string
}

// InspectLastStart returns the traces in dataDir, without UsualLogDir and Code.
func InspectLastStart(fsys vfs.FS, dataDir string) *LastStart {
	var last LastStart
	last.Paddock, _ = vfs.Exists(fsys, filepath.Join(dataDir, dirlock.Name))
	note, ok := inspectServerNote(fsys, dataDir)
	if !ok {
		return &last
	}
	last.LogDir = note.LogDir
	last.Here = samePath(note.DataDir, dataDir)
	places := []string{note.LogDir}
	if step, err := filepath.Rel(note.DataDir, note.LogDir); err == nil {
		places = append(places, filepath.Join(dataDir, step)) // the volume of both may have another mount point now
	}
	last.NeverLogged = slices.ContainsFunc(places, func(dir string) bool {
		p := InspectPlace(fsys, dir)
		return p.Missing == nil && p.Unlisted == nil && len(p.Logs) == 0
	})
	return &last
}
