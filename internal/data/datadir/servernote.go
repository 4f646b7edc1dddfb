// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"encoding/json"
	"os"
	"path/filepath"

	"paddock/internal/sys/dirlock"
	"paddock/internal/sys/userdir"
	"paddock/internal/sys/vfs"
)

// ServerNotePath returns the file in which a server tells tools what only its configuration says.
func ServerNotePath(dataDir string) string { return filepath.Join(dataDir, serverNoteName) }

// A ServerNote says where the server of a data directory keeps its logs, and where it listens.
type ServerNote struct {
	DataDir    string `json:"dataDir"`
	LogDir     string `json:"dataLogDir"`
	Addr       string `json:"addr,omitempty"`
	SecureAddr string `json:"secureAddr,omitempty"`
}

// Post writes the note, and locks it until withdraw is called or the process ends. The lock shows
// that the addresses are still this server's. Tools can do without the note, so Post ignores failures.
func (n ServerNote) Post() (withdraw func()) {
	n.DataDir, _ = filepath.Abs(n.DataDir)
	n.LogDir, _ = filepath.Abs(n.LogDir)
	text, _ := json.Marshal(n)
	path := ServerNotePath(n.DataDir)
	if err := userdir.WriteFile(path, append(text, '\n'), 0o644); err != nil {
		return func() {}
	}
	return dirlock.Hold(path)
}

// ReadServerNote returns the note in a data directory, or the zero note. It has addresses only while its server runs.
// here is false if the paths do not hold for dir, because that is a copy or is mounted elsewhere.
func ReadServerNote(dir string) (n ServerNote, here bool) {
	f, err := os.Open(ServerNotePath(dir))
	if err != nil {
		return ServerNote{}, false
	}
	defer f.Close()
	if json.NewDecoder(f).Decode(&n) != nil {
		return ServerNote{}, false
	}
	here = sameDir(n.DataDir, dir)
	if !here || !dirlock.Held(f) {
		n.Addr, n.SecureAddr = "", ""
	}
	return n, here
}

// ForgetServerNote removes the note of a directory that gets other data. It names the logs of the earlier
// data, which a start would miss.
func ForgetServerNote(dataDir string) {
	_ = userdir.Remove(ServerNotePath(dataDir)) // a start that refuses says how to remove it
}

// GiveUpLogs removes the traces of lost logs, so that the next start goes on from the snapshots.
func GiveUpLogs(dataDir, logDir string) error {
	if err := userdir.MkdirAll(Files(logDir), 0o755); err != nil {
		return err
	}
	return removeIfThere(vfs.OS, ServerNotePath(dataDir))
}
