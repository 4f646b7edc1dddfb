// SPDX-License-Identifier: Apache-2.0

package image

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"paddock/internal/sys/vfs"
)

// Servers that have lost all of their volumes look like new ones. So the fact that an ensemble has
// served is recorded in places that last as long as the installation: beside zoo.cfg, and in recordDir.
// That is a volume of its own, or has the ConfigMap that ZOO_FOUNDED_CONFIGMAP names. The kubelet brings
// that there, with the files of a service account. So a start with data never depends on the API server.
const recordDir = "/record/"

const foundedText = "An ensemble has served. Servers without data wait for a backup.\n"

func (s *Setup) foundedFile() string {
	return filepath.Join(filepath.Dir(ConfigFile(s.Get)), ".paddock.founded")
}

// configMap returns the name of the record's ConfigMap. Outside a cluster there is none.
func (s *Setup) configMap() string {
	if s.vars["KUBERNETES_SERVICE_HOST"] == "" {
		return ""
	}
	return s.vars["ZOO_FOUNDED_CONFIGMAP"]
}

// hasRecordDir reports whether recordDir outlasts the container. In a pod, the image's volume does not.
func (s *Setup) hasRecordDir() bool {
	return s.configMap() != "" || s.vars["KUBERNETES_SERVICE_HOST"] == "" && s.mounted(path.Clean(recordDir))
}

func (s *Setup) inRecordDir() bool { return s.hasRecordDir() && s.exists(recordDir+"founded") }

// Founded reports whether an ensemble of this installation has served.
func (s *Setup) Founded() bool {
	_, err := os.Stat(s.foundedFile())
	return err == nil || s.inRecordDir()
}

// MayFound reports whether the server of those directories may help to begin an ensemble. It returns an error
// if that could not be recorded, since the ensemble would then begin again after each loss.
func (s *Setup) MayFound(ctx context.Context, dataDir, logDir string) (bool, error) {
	switch {
	case s.hasWrites(dataDir, logDir) || !s.hasRecordDir():
		return true, nil
	case s.configMap() != "":
		founded, err := s.patchConfigMap(ctx, `{}`) // the kubelet's copy may be old
		return !founded, err
	}
	probe, err := os.CreateTemp(s.root+recordDir, ".probe")
	if err != nil {
		return false, err
	}
	closeErr := probe.Close()
	removeErr := os.Remove(probe.Name())
	return true, cmp.Or(closeErr, removeErr)
}

// RecordFounded makes Founded true for later starts. It may be repeated.
func (s *Setup) RecordFounded(ctx context.Context) error {
	err := create(s.foundedFile(), foundedText, 0o644)
	switch {
	case s.inRecordDir():
		return nil
	case s.configMap() != "":
		_, err = s.patchConfigMap(ctx, `{"data": {"founded": "true"}}`)
	case s.hasRecordDir(): // the servers may share it, so there is no temporary file
		if err := os.WriteFile(s.root+recordDir+"founded", []byte(foundedText), 0o644); err != nil {
			return err
		}
		return vfs.OS.SyncDir(s.root + recordDir)
	}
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
	token, err1 := os.ReadFile(s.root + recordDir + "token")
	ca, err2 := os.ReadFile(s.root + recordDir + "ca.crt")
	namespace, err3 := os.ReadFile(s.root + recordDir + "namespace")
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
	var object struct{ Data struct{ Founded *string } }
	err = json.NewDecoder(res.Body).Decode(&object)
	return object.Data.Founded != nil, err
}
