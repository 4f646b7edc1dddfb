// SPDX-License-Identifier: Apache-2.0

package image

import (
	"context"
	"encoding/pem"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"paddock/internal/config"
	"paddock/internal/consensus/quorum"
	"paddock/internal/data/datadir"
)

// mayFound returns what becomes of members.found at the start of a member. The first warning ends its wait.
func mayFound(t *testing.T, s *Setup, dataDir string) (bool, error) {
	put(t, s.root+"/datalog/version-2/.x", "") // otherwise the disk of the logs would be missing
	cfg := &config.Config{DataDir: dataDir, DataLogDir: "/datalog", Given: map[string]config.Given{}}
	cfg.Ensemble.MayBootstrap = true
	cfg.Ensemble.Members, _ = quorum.Parse("server.1=a:1:2")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	d := datadir.Decide(s.AwaitFacts(ctx, cfg, slog.New(slog.NewTextHandler(onWrite(cancel), nil))), cfg.Start())
	cfg.Obey(d)
	return cfg.Ensemble.MayBootstrap, d.LaunchErr()
}

type onWrite func()

func (f onWrite) Write(b []byte) (int, error) {
	f()
	return len(b), nil
}

// A longer list does not bring the data of a standalone server back.
func TestRecordedServerGrowsOnlyWithItsData(t *testing.T) {
	root := withMounts(t, "/record")
	put(t, root+"/record/served", "")
	put(t, root+"/old/version-2/snapshot.5", "")
	s, _ := standalone(t, root, "")
	for dir, want := range map[string]bool{"/old": true, "/data": false} {
		if may, err := mayFound(t, s, dir); err != nil || may != want {
			t.Errorf("%s: %t, %v", dir, may, err)
		}
	}
}

func TestFoundingIsRecordedInTheConfigMap(t *testing.T) {
	root := t.TempDir()
	put := func(name, text string) {
		if err := write(root+datadir.RecordDir+name, text, 0o600); err != nil {
			t.Error(err)
		}
	}
	var founded atomic.Bool
	api := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if r.Header.Get("Authorization") != "Bearer right" {
			http.Error(w, "no such account", http.StatusForbidden)
			return
		}
		if r.Method+r.URL.Path+string(body) == `PATCH/api/v1/namespaces/shop/configmaps/zk{"data":{"founded":"true"}}` {
			founded.Store(true)
		}
		if string(body) == `{"data":{"served":"true"}}` {
			put("served", "true")
		}
		fmt.Fprint(w, map[bool]string{false: `{"kind": "ConfigMap"}`, true: `{"data": {"founded": "true"}}`}[founded.Load()])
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
	put("../data/version-2/snapshot.0", "") // the server has waited before
	put("token", "wrong")
	if err := newPod().writeFounded(t.Context()); err == nil || !strings.Contains(err.Error(), "no such account") || newPod().Bootstrapped() {
		t.Errorf("with a wrong token: %v", err)
	}
	if _, err := mayFound(t, newPod(), "/data"); err == nil || !strings.Contains(err.Error(), "no such account") {
		t.Errorf("a first start with a wrong token: %v", err)
	}
	put("../old/version-2/snapshot.a0", "")
	if _, err := mayFound(t, newPod(), "/old"); err != nil {
		t.Errorf("a start with data depends on the API server: %v", err)
	}
	put("token", "right")
	if may, err := mayFound(t, newPod(), "/data"); err != nil || !may {
		t.Errorf("the first start: %v, %v", may, err)
	}
	if err := newPod().writeFounded(t.Context()); err != nil {
		t.Error(err)
	}
	if may, err := mayFound(t, newPod(), "/data"); err != nil || may {
		t.Errorf("before the kubelet has brought the record: %v, %v", may, err)
	}
	if put("founded", "true"); !newPod().Bootstrapped() {
		t.Error("there is no record")
	}
	dirs := &config.Config{DataDir: "/old", DataLogDir: "/old", Ensemble: config.Ensemble{Members: &quorum.Config{}}}
	newPod().RecordServed(t.Context(), dirs)
	if newPod().servedRecords() == "" {
		t.Error("there is no record of a standalone server")
	}
}

// Compose creates its containers anew for each change of the file.
func TestFoundingIsRecordedOnAVolume(t *testing.T) {
	root := t.TempDir()
	if err := write(root+"/proc/self/mountinfo", "1 1 8:1 /volumes/record /record rw\n", 0o600); err != nil {
		t.Fatal(err)
	}
	newContainer := func() *Setup {
		s, err := read([]string{"ZOO_CONF_DIR=" + t.TempDir()}, root)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	if _, err := mayFound(t, newContainer(), "/data"); err == nil {
		t.Error("an ensemble may begin although its record cannot be written")
	}
	if err := os.Mkdir(root+datadir.RecordDir, 0o700); err != nil {
		t.Fatal(err)
	}
	if may, err := mayFound(t, newContainer(), "/data"); err != nil || !may || newContainer().Bootstrapped() {
		t.Errorf("the first start: %v, %v", may, err)
	}
	if err := newContainer().writeFounded(t.Context()); err != nil || !newContainer().Bootstrapped() {
		t.Errorf("there is no record: %v", err)
	}
}
