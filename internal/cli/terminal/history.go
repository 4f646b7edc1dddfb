// SPDX-License-Identifier: Apache-2.0

package terminal

import (
	"errors"
	"io/fs"
	"os"
	"strings"
)

// historyLines is how many lines of earlier runs an editor recalls.
const historyLines = 1000

// HistoryFile is the path of a file of entered lines, or "" for none. Several processes can
// append to it. Only its owner can read it.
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
		err = os.WriteFile(string(h), []byte(strings.Join(latest, "\n")+"\n"), 0o600)
	}
	return latest, err
}

// Append adds a line.
func (h HistoryFile) Append(line string) error {
	if h == "" {
		return nil
	}
	f, err := os.OpenFile(string(h), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString(line + "\n")
	return errors.Join(err, f.Close())
}

// recall is the library's history, oldest line first.
type recall []string

// Add ignores the line. ReadLine adds those that were not discarded.
func (r *recall) Add(string) {}

func (r *recall) Len() int          { return len(*r) }
func (r *recall) At(age int) string { return (*r)[len(*r)-1-age] }
