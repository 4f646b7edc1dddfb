// SPDX-License-Identifier: Apache-2.0

package terminal

import (
	"errors"
	"io/fs"
	"os"
	"strings"

	"paddock/internal/sys/userdir"
)

// historyLines is how many lines of earlier runs an editor recalls.
const historyLines = 1000

// HistoryFile is the path of a file of entered lines, or "" for none. Several processes can
// append to it. Only its owner can read it. A carriage return stands for a newline within an entry.
type HistoryFile string

// Load returns the latest lines. It shortens a file that has grown to twice their number.
func (h HistoryFile) Load() ([]string, error) {
	text, err := os.ReadFile(string(h))
	if h == "" || errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	lines := strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' })
	latest := lines[max(0, len(lines)-historyLines):]
	if err == nil && len(lines) >= 2*historyLines {
		err = userdir.WriteFile(string(h), []byte(strings.Join(latest, "\n")+"\n"), 0o600)
	}
	for i, entry := range latest {
		latest[i] = strings.ReplaceAll(entry, "\r", "\n")
	}
	return latest, err
}

// Append adds a line.
func (h HistoryFile) Append(line string) error {
	if h == "" {
		return nil
	}
	f, err := userdir.OpenFile(string(h), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString(strings.ReplaceAll(line, "\n", "\r") + "\n")
	return errors.Join(err, f.Close())
}
