// SPDX-License-Identifier: Apache-2.0

package vfs

import (
	"os"
	"path/filepath"
)

// Device identifies the file system that has path.
func Device(path string) (string, error) {
	if _, err := os.Stat(path); err != nil {
		return "", err
	}
	abs, err := filepath.Abs(path)
	return filepath.VolumeName(abs), err
}
