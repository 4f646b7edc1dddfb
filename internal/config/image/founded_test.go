// SPDX-License-Identifier: Apache-2.0

package image

import (
	"encoding/pem"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestFoundingIsRecordedInTheConfigMap(t *testing.T) {
	root := t.TempDir()
	put := func(name, text string) {
		if err := write(root+recordDir+name, text, 0o600); err != nil {
			t.Error(err)
		}
	}
	api := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if r.Header.Get("Authorization") != "Bearer right" {
			http.Error(w, "no such account", http.StatusForbidden)
		} else if r.Method+r.URL.Path+string(body) == `PATCH/api/v1/namespaces/shop/configmaps/zk{"data": {"founded": "true"}}` {
			put("founded", "true")
		}
	}))
	defer api.Close()
	put("ca.crt", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: api.Certificate().Raw})))
	put("namespace", "shop")
	host, port, _ := net.SplitHostPort(api.Listener.Addr().String())
	newPod := func() *Setup {
		s, err := read([]string{"ZOO_FOUNDED_CONFIGMAP=zk", "KUBERNETES_SERVICE_HOST=" + host, "KUBERNETES_SERVICE_PORT=" + port,
			"ZOO_CONF_DIR=" + t.TempDir()}, root)
		if err != nil || s.Warnings != nil {
			t.Fatal(err, s)
		}
		return s
	}
	put("token", "wrong")
	if err := newPod().RecordFounded(t.Context()); err == nil || !strings.Contains(err.Error(), "no such account") || newPod().Founded() {
		t.Errorf("with a wrong token: %v", err)
	}
	put("token", "right")
	if err := newPod().RecordFounded(t.Context()); err != nil || !newPod().Founded() {
		t.Errorf("there is no record: %v", err)
	}
}
