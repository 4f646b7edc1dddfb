// SPDX-License-Identifier: Apache-2.0

package image

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
)

// Servers that have lost all of their volumes look like new ones. So the fact that an ensemble has
// served is recorded in places that last as long as the installation: beside zoo.cfg, and in the
// ConfigMap that ZOO_FOUNDED_CONFIGMAP names. The kubelet brings that to recordDir, with the files of
// a service account. So a start never depends on the API server.
const recordDir = "/record/"

func (s *Setup) foundedFile() string {
	return filepath.Join(filepath.Dir(ConfigFile(s.Get)), ".paddock.founded")
}

// Founded reports whether an ensemble of this installation has served.
func (s *Setup) Founded() bool {
	_, err := os.Stat(s.foundedFile())
	return err == nil || s.inConfigMap()
}

func (s *Setup) inConfigMap() bool {
	return s.vars["ZOO_FOUNDED_CONFIGMAP"] != "" && s.exists(recordDir+"founded")
}

// RecordFounded makes Founded true for later starts. It may be repeated.
func (s *Setup) RecordFounded(ctx context.Context) error {
	err := create(s.foundedFile(), "An ensemble has served. Servers without data wait for a backup.\n", 0o644)
	if name := s.vars["ZOO_FOUNDED_CONFIGMAP"]; name != "" {
		if s.inConfigMap() {
			return nil
		}
		if err = s.patchConfigMap(ctx, name); err != nil {
			return fmt.Errorf("the ConfigMap %s: %w", name, err)
		}
	}
	return err
}

func (s *Setup) patchConfigMap(ctx context.Context, name string) error {
	token, err1 := os.ReadFile(s.root + recordDir + "token")
	ca, err2 := os.ReadFile(s.root + recordDir + "ca.crt")
	namespace, err3 := os.ReadFile(s.root + recordDir + "namespace")
	url := fmt.Sprintf("https://%s/api/v1/namespaces/%s/configmaps/%s",
		net.JoinHostPort(s.vars["KUBERNETES_SERVICE_HOST"], s.vars["KUBERNETES_SERVICE_PORT"]), namespace, name)
	req, err4 := http.NewRequestWithContext(ctx, http.MethodPatch, url, strings.NewReader(`{"data": {"founded": "true"}}`))
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		return err
	}
	req.Header = http.Header{"Authorization": {"Bearer " + string(token)}, "Content-Type": {"application/merge-patch+json"}}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	res, err := (&http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}).RoundTrip(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(res.Body, 500))
		return fmt.Errorf("%s: %s", res.Status, text)
	}
	return nil
}
