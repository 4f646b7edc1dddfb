// SPDX-License-Identifier: Apache-2.0

package image

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"paddock/internal/data/datadir"
)

// confDir returns the directory of zoo.cfg, which is one of the two places of a datadir.Record.
func (s *Setup) confDir() string { return filepath.Dir(ConfigFile(s.Get)) }

// configMap returns the name of the record's ConfigMap. Outside a cluster there is none.
func (s *Setup) configMap() string {
	if s.vars["KUBERNETES_SERVICE_HOST"] == "" {
		return ""
	}
	return s.vars["ZOO_FOUNDED_CONFIGMAP"]
}

// recordDir returns the other place of a record, or "" if that place does not outlast the container. It is a volume
// of its own, or has the ConfigMap with the files of a service account. In a pod, the image's volume does not last.
func (s *Setup) recordDir() string {
	onVolume := s.vars["KUBERNETES_SERVICE_HOST"] == "" && s.mounted(path.Clean(datadir.RecordDir))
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

// probeRecord returns an error if the start of an ensemble could not be recorded. The ConfigMap may
// turn out to have the record, since the kubelet's copy can be old.
func (s *Setup) probeRecord(ctx context.Context) (bootstrapped bool, err error) {
	switch {
	case s.configMap() != "":
		return s.patchConfigMap(ctx, `{}`)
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
			if !sleep(ctx, pollEvery) {
				return
			}
		}
		err := s.writeFounded(ctx)
		if err == nil || ctx.Err() != nil {
			return
		}
		if pause == firstPause {
			log.Warn("there is no record yet that this ensemble has served: remove the cause, or set members.found=false", "err", err)
		}
		if !sleep(ctx, pause) {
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
	_, err := s.patchConfigMap(ctx, fmt.Sprintf(`{"data": {%q: "true"}}`, r.Key))
	return err
}

// patchConfigMap sends a merge patch, and reports whether the ConfigMap then has the record.
func (s *Setup) patchConfigMap(ctx context.Context, patch string) (founded bool, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("the ConfigMap %s: %w", s.configMap(), err)
		}
	}()
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	token, err1 := os.ReadFile(s.recordDir() + "token")
	ca, err2 := os.ReadFile(s.recordDir() + "ca.crt")
	namespace, err3 := os.ReadFile(s.recordDir() + "namespace")
	url := fmt.Sprintf("https://%s/api/v1/namespaces/%s/configmaps/%s",
		net.JoinHostPort(s.vars["KUBERNETES_SERVICE_HOST"], s.vars["KUBERNETES_SERVICE_PORT"]), namespace, s.configMap())
	req, err4 := http.NewRequestWithContext(ctx, http.MethodPatch, url, strings.NewReader(patch))
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		return false, err
	}
	req.Header = http.Header{"Authorization": {"Bearer " + string(token)}, "Content-Type": {"application/merge-patch+json"}}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	res, err := (&http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}).RoundTrip(req)
	if err != nil {
		return false, err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(res.Body, 500))
		return false, fmt.Errorf("%s: %s", res.Status, text)
	}
	var object struct{ Data map[string]string }
	err = json.NewDecoder(res.Body).Decode(&object)
	_, founded = object.Data[datadir.Founded.Key]
	return founded, err
}
