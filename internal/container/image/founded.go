// SPDX-License-Identifier: Apache-2.0

package image

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"path"
	"path/filepath"
	"time"

	"paddock/internal/config"
	"paddock/internal/container/kube"
	"paddock/internal/data/datadir"
	"paddock/internal/sys/duration"
)

// confDir returns the directory of zoo.cfg, which is one of the two places of a datadir.Record.
func (s *Setup) confDir() string { return filepath.Dir(ConfigFile(s.Get)) }

// configMap returns the name of the record's ConfigMap. Outside a cluster there is none.
func (s *Setup) configMap() string {
	if !s.inPod() {
		return ""
	}
	return s.vars["ZOO_FOUNDED_CONFIGMAP"]
}

// recordDir returns the other place of a record, or "" if that place does not outlast the container. It is a volume
// of its own, or has the ConfigMap with the files of a service account. In a pod, the image's volume does not last.
func (s *Setup) recordDir() string {
	onVolume := !s.inPod() && s.mounted(path.Clean(datadir.RecordDir))
	if onVolume || s.configMap() != "" {
		return s.root + datadir.RecordDir
	}
	return ""
}

func (s *Setup) inRecordDir(r datadir.Record) bool {
	return s.recordDir() != "" && s.exists(r.In(datadir.RecordDir))
}

// Bootstrapped reports whether an ensemble of this installation has served.
func (s *Setup) Bootstrapped() bool { return len(datadir.Founded.Find(s.confDir(), s.recordDir())) > 0 }

// OwesRecord reports whether the server of cfg must call RecordBootstrap.
func (s *Setup) OwesRecord(cfg *config.Config) bool {
	return cfg.Ensemble.MayBootstrap && cfg.Distributed() && !s.Bootstrapped() && !s.IsTemporary(cfg.DataDir)
}

// probeRecord returns an error if the start of an ensemble could not be recorded. The ConfigMap may
// turn out to have the record, since the kubelet's copy can be old.
func (s *Setup) probeRecord(ctx context.Context) (bootstrapped bool, err error) {
	switch {
	case s.configMap() != "":
		return s.patchConfigMap(ctx, nil)
	case s.recordDir() != "":
		return false, datadir.ProbeRecordDir(s.recordDir())
	}
	return false, nil
}

// RecordBootstrap makes Bootstrapped true for later starts once the ensemble serves. It tries until that has worked or ctx ends.
func (s *Setup) RecordBootstrap(ctx context.Context, serves func() bool, log *slog.Logger) {
	const firstPause = time.Second
	for pause := firstPause; ; pause = min(2*pause, time.Minute) {
		for !serves() {
			if !duration.Sleep(ctx, pollEvery) {
				return
			}
		}
		err := s.writeFounded(ctx)
		if err == nil || ctx.Err() != nil {
			return
		}
		if pause == firstPause {
			log.Warn("cannot record that this ensemble has been bootstrapped; will retry: fix the error, "+
				"or set members.found=false to disable bootstrapping", "err", err)
		}
		if !duration.Sleep(ctx, pause) {
			return
		}
	}
}

// writeFounded returns the error of the place that lasts longest. It may be repeated.
func (s *Setup) writeFounded(ctx context.Context) error {
	err := datadir.Founded.WriteBeside(s.confDir())
	switch {
	case s.inRecordDir(datadir.Founded):
		return nil
	case s.configMap() != "":
		return s.writeToConfigMap(ctx, datadir.Founded)
	case s.recordDir() != "":
		return datadir.Founded.WriteIn(s.recordDir())
	}
	return err
}

func (s *Setup) writeToConfigMap(ctx context.Context, r datadir.Record) error {
	_, err := s.patchConfigMap(ctx, map[string]string{r.Key: "true"})
	return err
}

// patchConfigMap adds keys to the ConfigMap, and reports whether it then has the record.
func (s *Setup) patchConfigMap(ctx context.Context, keys map[string]string) (founded bool, err error) {
	var object struct {
		Data map[string]string `json:"data,omitempty"`
	}
	object.Data = keys
	if err := s.client().Do(ctx, http.MethodPatch, kube.ConfigMaps, s.configMap(), object, &object); err != nil {
		return false, fmt.Errorf("the ConfigMap %s: %w", s.configMap(), err)
	}
	_, founded = object.Data[datadir.Founded.Key]
	return founded, nil
}
