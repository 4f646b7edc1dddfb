// SPDX-License-Identifier: Apache-2.0

package dirlock

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
)

// noteName is the file next to version-2 in which a server tells tools what only its configuration says.
const noteName = ".paddock.server"

// NoteFile returns the path of that file.
func NoteFile(dataDir string) string { return filepath.Join(dataDir, noteName) }

// A Note says where the server of a data directory keeps its logs, and where it listens.
type Note struct {
	DataDir    string `json:"dataDir"`
	LogDir     string `json:"dataLogDir"`
	Addr       string `json:"addr,omitempty"`
	SecureAddr string `json:"secureAddr,omitempty"`
}

// Post writes the note, and locks it until withdraw is called or the process ends. The lock shows
// that the addresses are still this server's. Tools can do without the note, so Post ignores failures.
func (n Note) Post() (withdraw func()) {
	n.DataDir, _ = filepath.Abs(n.DataDir)
	n.LogDir, _ = filepath.Abs(n.LogDir)
	text, _ := json.Marshal(n)
	var l fileLocks
	if path := NoteFile(n.DataDir); os.WriteFile(path, append(text, '\n'), 0o644) == nil {
		l.lock(path, os.O_RDWR, lockExclusive)
	}
	return l.release
}

// ReadNote returns the note in a data directory, or the zero Note. It has addresses only while its server runs.
// here is false if the paths do not hold for dir, because that is a copy or is mounted elsewhere.
func ReadNote(dir string) (n Note, here bool) {
	f, err := os.Open(filepath.Join(dir, noteName))
	if err != nil {
		return Note{}, false
	}
	defer f.Close()
	if json.NewDecoder(f).Decode(&n) != nil {
		return Note{}, false
	}
	named, err1 := os.Stat(n.DataDir)
	given, err2 := os.Stat(dir)
	if here = err1 == nil && err2 == nil && os.SameFile(named, given); !here || !errors.Is(tryLock(f, lockShared), errLocked) {
		n.Addr, n.SecureAddr = "", ""
	}
	return n, here
}
