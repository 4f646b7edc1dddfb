// SPDX-License-Identifier: Apache-2.0

// Package storetest points tests at an S3 store on loopback. It replaces all of Amazon's
// variables, so that a test uses nobody's keys and asks no metadata service.
package storetest

import (
	"crypto/rand"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"testing"
)

// The key and the bucket that .ci/s3 sets up.
const (
	Key    = "test-key"
	Secret = "test-secret"
	Bucket = "s3://backups"
)

// Setenv makes this process and its children use the store at endpoint, until the test ends.
func Setenv(t *testing.T, endpoint string) {
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
			os.Unsetenv(name)
		}
	}
	for name, value := range map[string]string{
		"ENDPOINT_URL": endpoint, "ACCESS_KEY_ID": Key, "SECRET_ACCESS_KEY": Secret, "EC2_METADATA_DISABLED": "true",
		"CONFIG_FILE": os.DevNull, "SHARED_CREDENTIALS_FILE": os.DevNull, "MAX_ATTEMPTS": "1",
	} {
		t.Setenv("AWS_"+name, value)
	}
}

// Mock is like Setenv, with h as the store.
func Mock(t *testing.T, h http.HandlerFunc) {
	s := httptest.NewServer(h)
	t.Cleanup(func() { s.CloseClientConnections(); s.Close() })
	Setenv(t, s.URL)
}

// Real is like Setenv, with the store of .ci/s3, and returns the URL of a new prefix. It skips the
// test if there is no store. If between is not nil, it gets each request, and may pass it on.
func Real(t *testing.T, between func(w http.ResponseWriter, r *http.Request, store http.Handler)) string {
	endpoint, err := url.Parse(os.Getenv("PADDOCK_S3_ENDPOINT"))
	if err != nil || endpoint.Hostname() != "127.0.0.1" {
		t.Skip("needs a store on 127.0.0.1: run .ci/run s3")
	}
	if Setenv(t, endpoint.String()); between != nil {
		store := httputil.NewSingleHostReverseProxy(endpoint)
		Mock(t, func(w http.ResponseWriter, r *http.Request) { between(w, r, store) })
	}
	return Bucket + "/" + rand.Text()
}
