// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path/filepath"

	"paddock/internal/sys/vfs"
)

// ReadSubtrees returns the entries of acl.subtrees that the last server has recorded in a Version2. They are empty, but
// not nil, if it had none. The error is fs.ErrNotExist if there is no record.
func ReadSubtrees(fsys vfs.FS, dir string) (entries []string, err error) {
	path := filepath.Join(dir, subtreesName)
	text, err := vfs.ReadFile(fsys, path)
	if err != nil {
		return nil, err
	}
	if json.Unmarshal(text, &entries) != nil || entries == nil {
		return nil, fmt.Errorf("%s is corrupt", path)
	}
	return entries, nil
}

// RecordSubtrees durably replaces the record of acl.subtrees, unless it has these entries.
func (n *Notes) RecordSubtrees(entries []string) error {
	text, _ := json.Marshal(append([]string{}, entries...)) // strings cannot fail
	text = append(text, '\n')
	if old, _ := vfs.ReadFile(n.fs, n.path(subtreesName)); bytes.Equal(old, text) {
		return nil
	}
	return n.SaveMarker(subtreesName, text, n.replace)
}
