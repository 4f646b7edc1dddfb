// SPDX-License-Identifier: Apache-2.0

package image

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"paddock/internal/config"
	"paddock/internal/sys/vfs"
)

// A standalone server has a record of its own, in the places that founded.go describes. That of an
// ensemble would make it an ensemble of one.
const servedText = "A standalone server has had data. It does not start without.\n"

func (s *Setup) servedFile() string {
	return filepath.Join(filepath.Dir(ConfigFile(s.Get)), ".paddock.served")
}

// servedRecords returns the files that say that a standalone server has had data.
func (s *Setup) servedRecords() []string {
	files := []string{s.servedFile()}
	if s.hasRecordDir() {
		files = append(files, s.root+recordDir+"served")
	}
	return slices.DeleteFunc(files, func(file string) bool { _, err := os.Stat(file); return err != nil })
}

// Bereft reports whether a standalone server of this installation has had data, and the server of cfg has none.
func (s *Setup) Bereft(cfg *config.Config) bool {
	return len(s.servedRecords()) > 0 && !s.hasWrites(cfg.DataDir, cfg.DataLogDir)
}

// checkServed returns an error if a standalone server has lost its data. An ensemble can wait for some.
func (s *Setup) checkServed(cfg *config.Config) error {
	if cfg.Distributed() || !s.Bereft(cfg) {
		return nil
	}
	records := strings.Join(s.servedRecords(), " and ")
	if s.configMap() != "" {
		records = "the key served of the ConfigMap " + s.configMap() + ", and the pod"
	} else if s.hasRecordDir() {
		records += ", or the container together with that volume"
	}
	return fmt.Errorf("%w: %s and %s have no writes; mount the volumes that had them, or fill these with "+
		"paddock restore --from BACKUP --to %[2]s,%[3]s; to begin anew with an empty tree, remove %[4]s", ErrLost, cfg.DataDir, cfg.DataLogDir, records)
}

// RecordServed writes the record as soon as the standalone server of cfg has something to lose. It looks
// a last time when ctx ends. The server can do without a record, so failures are ignored.
func (s *Setup) RecordServed(ctx context.Context, cfg *config.Config) {
	kind := s.fileSystem(cfg.DataDir)
	if cfg.Distributed() || kind == "tmpfs" || kind == "ramfs" || kind == "overlay" && s.hasRecordDir() { // such data is meant to be lost
		return
	}
	for tick := time.Tick(50 * time.Millisecond); ; {
		ended := ctx.Err() != nil
		if s.hasWrites(cfg.DataDir, cfg.DataLogDir) {
			break
		} else if ended {
			return
		}
		select {
		case <-ctx.Done():
		case <-tick:
		}
	}
	// In Docker, a mount at /conf may be shared by servers that are thrown away. So the volume is the only place.
	if s.hasRecordDir() && s.configMap() == "" &&
		(s.exists(recordDir+"served") || os.WriteFile(s.root+recordDir+"served", []byte(servedText), 0o644) == nil) {
		_ = vfs.OS.SyncDir(s.root + recordDir)
		return
	}
	_ = create(s.servedFile(), servedText, 0o644)
	if s.configMap() != "" && !s.exists(recordDir+"served") {
		_, _ = s.patchConfigMap(context.WithoutCancel(ctx), `{"data": {"served": "true"}}`)
	}
}
