// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"paddock/internal/sys/userdir"
	"paddock/internal/sys/vfs"
)

// A Record says that an installation has had data. Servers that have lost all of their volumes look like new ones.
// So a record is kept in places that last as long as the installation: beside zoo.cfg, and in RecordDir.
type Record struct {
	Key  string // in a ConfigMap, and so the name of the file in RecordDir
	text string
}

// RecordDir is a container's volume for records. In a pod the kubelet mounts a ConfigMap there.
const RecordDir = "/record/"

// The records. A standalone server has one of its own, since Founded would make it an ensemble of one.
var (
	Founded = Record{"founded", "An ensemble has served. Servers without data wait for a backup.\n"}
	Served  = Record{"served", "A standalone server has had data. It does not start without.\n"}
)

// Beside returns the file of the record in the directory of zoo.cfg.
func (r Record) Beside(confDir string) string { return filepath.Join(confDir, ".paddock."+r.Key) }

// In returns the file of the record in recordDir, which is RecordDir outside tests.
func (r Record) In(recordDir string) string { return filepath.Join(recordDir, r.Key) }

// Find returns the files of the record that exist. recordDir is "" if it does not outlast the container.
func (r Record) Find(confDir, recordDir string) []string {
	files := []string{r.Beside(confDir)}
	if recordDir != "" {
		files = append(files, r.In(recordDir))
	}
	return slices.DeleteFunc(files, func(file string) bool {
		_, err := os.Stat(file)
		return err != nil
	})
}

// WriteBeside writes the file of Beside, unless it exists.
func (r Record) WriteBeside(confDir string) error {
	file := r.Beside(confDir)
	if there, err := vfs.Exists(vfs.OS, file); there || err != nil {
		return err
	}
	if err := vfs.WriteFileAtomic(vfs.OS, file, []byte(r.text)); err != nil {
		return fmt.Errorf("user %d cannot write %s: %w", os.Getuid(), file, err)
	}
	return nil
}

// WriteIn writes the file of In. Several servers may share the directory, so there is no temporary file.
func (r Record) WriteIn(recordDir string) error {
	if err := userdir.WriteFile(r.In(recordDir), []byte(r.text), 0o644); err != nil {
		return err
	}
	return vfs.OS.SyncDir(recordDir)
}

// ProbeRecordDir returns an error if WriteIn would fail.
func ProbeRecordDir(recordDir string) error {
	name := filepath.Join(recordDir, ".probe"+rand.Text())
	probe, err := userdir.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	closeErr := probe.Close()
	removeErr := userdir.Remove(probe.Name())
	return cmp.Or(closeErr, removeErr)
}
