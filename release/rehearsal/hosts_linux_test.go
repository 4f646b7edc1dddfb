// SPDX-License-Identifier: Apache-2.0

package rehearsal

import (
	"fmt"
	"net"
	"net/http"
	"net/http/cgi"
	"net/http/httputil"
	"net/url"
	"os"
	"path"
	"strings"
	"testing"
)

const (
	registryAddress = "127.0.0.1:5000"
	password        = "open sesame"
)

// A release holds the names of the renamed clone.
type release struct{ address, image, version string }

// readRelease also exports the names to the test's scripts.
func readRelease(t *testing.T) release {
	r := release{
		address: sh(t, clone, "go list -m"),
		image:   sh(t, clone, `sed -n 's/^  image: \(.*\):.*/\1/p' deploy/compose/compose.yaml`),
		version: sh(t, clone, `sed -n 's/^version: //p' deploy/helm/paddock/Chart.yaml`),
	}
	t.Setenv("ADDRESS", r.address)
	t.Setenv("IMAGE", r.image)
	t.Setenv("VERSION", r.version)
	t.Setenv("CHART", "oci://"+path.Dir(r.image)+"/charts/paddock")
	return r
}

// startHosts serves the tagged clone and an empty registry over HTTPS, under their public names.
func (r release) startHosts(t *testing.T) {
	dir := t.TempDir()
	sh(t, dir, `
		ip link set lo up
		echo "127.0.0.1 localhost ${ADDRESS%%/*} ${IMAGE%%/*}" >hosts
		mount --bind hosts /etc/hosts
		openssl req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem -subj /CN=rehearsal \
			-addext "subjectAltName=DNS:${ADDRESS%%/*},DNS:${IMAGE%%/*}"`)
	for name, value := range map[string]string{
		"SSL_CERT_FILE": dir + "/cert.pem", "GIT_SSL_CAINFO": dir + "/cert.pem", "NO_PROXY": "*", "no_proxy": "*",
		"GIT_CONFIG_GLOBAL": os.DevNull, "DOCKER_CONFIG": dir, "HELM_CONFIG_HOME": dir, "HELM_CACHE_HOME": dir,
	} {
		t.Setenv(name, value)
	}
	mux := http.NewServeMux()
	mux.Handle("/", r.codeHost(t))
	mux.Handle("/v2/", startRegistry(t))
	listener, err := net.Listen("tcp", "127.0.0.1:443")
	must(t, err)
	server := &http.Server{Handler: mux}
	go server.ServeTLS(listener, dir+"/cert.pem", dir+"/key.pem")
	t.Cleanup(func() { server.Close() })
}

func (r release) codeHost(t *testing.T) http.HandlerFunc {
	dir := t.TempDir()
	sh(t, dir, `
		git clone -q --bare "$1" "${ADDRESS#*/}.git"
		git -C "${ADDRESS#*/}.git" tag "v$VERSION"`, clone)
	git := &cgi.Handler{
		Path: sh(t, dir, "git --exec-path") + "/git-http-backend",
		Env:  []string{"GIT_PROJECT_ROOT=" + dir, "GIT_HTTP_EXPORT_ALL=1"},
	}
	return func(w http.ResponseWriter, req *http.Request) {
		if req.URL.Query().Has("go-get") {
			fmt.Fprintf(w, `<meta name="go-import" content="%s git https://%[1]s.git">`, r.address)
			return
		}
		git.ServeHTTP(w, req)
	}
}

// startRegistry returns a proxy that lets anyone pull, and requires the password to push.
func startRegistry(t *testing.T) http.HandlerFunc {
	dir := t.TempDir()
	config := fmt.Sprintf("{version: 0.1, storage: {filesystem: {rootdirectory: %q}}, http: {addr: %q, relativeurls: true}}", dir, registryAddress)
	must(t, os.WriteFile(dir+"/config.yml", []byte(config), 0o644))
	serve(t, command(dir, "exec docker-registry serve config.yml"), ": </dev/tcp/"+strings.Replace(registryAddress, ":", "/", 1))
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: registryAddress})
	return func(w http.ResponseWriter, req *http.Request) {
		_, given, _ := req.BasicAuth()
		if req.Method != http.MethodGet && req.Method != http.MethodHead && given != password {
			w.Header().Set("WWW-Authenticate", `Basic realm="rehearsal"`)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		proxy.ServeHTTP(w, req)
	}
}
