// SPDX-License-Identifier: Apache-2.0

package image

import (
	"context"
	"strings"
	"time"

	"paddock/internal/config"
	"paddock/internal/data/datadir"
	"paddock/internal/sys/duration"
)

// servedRecords says what an operator must remove to end the record datadir.Served. It returns "" if there is no record.
func (s *Setup) servedRecords() string {
	files := strings.Join(datadir.Served.Find(s.confDir(), s.recordDir()), " and ")
	switch {
	case files == "":
		return ""
	case s.configMap() != "":
		return "the key " + datadir.Served.Key + " of the ConfigMap " + s.configMap() + ", and then delete the pod"
	case s.recordDir() != "":
		return files + ", or remove the container together with the volume that has that file"
	}
	return files + ", or remove the container together with the volume that has that file"
}

// RecordServed writes the record as soon as the standalone server of cfg has something to lose. It looks
// a last time when ctx ends. The server can do without a record, so failures are ignored.
func (s *Setup) RecordServed(ctx context.Context, cfg *config.Config) {
	if cfg.Distributed() || s.IsTemporary(cfg.DataDir) {
		return
	}
	for ended := false; !datadir.Inspect(s.disk(), cfg.DataDir, cfg.DataLogDir).HasWrites(); {
		if ended {
			return
		}
		ended = !duration.Sleep(ctx, 50*time.Millisecond)
	}
	recorded := s.inRecordDir(datadir.Served)
	// In Docker, a mount at /conf may be shared by servers that are thrown away. So the volume is the only place.
	if s.recordDir() != "" && s.configMap() == "" {
		if !recorded {
			_ = datadir.Served.WriteIn(s.recordDir())
		}
		if s.inRecordDir(datadir.Served) {
			return
		}
	}
	_ = datadir.Served.WriteBeside(s.confDir())
	if s.configMap() != "" && !recorded {
		_ = s.writeToConfigMap(context.WithoutCancel(ctx), datadir.Served)
	}
}
