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

	// LeastKey has the same secret, and only the policy of docs/recovery/schedule.md#minimal-iam-policy.
	LeastKey = "least-key"
)

// Environ returns the variables that make a process use the store at endpoint. They empty the other variables of Amazon's.
func Environ(endpoint string) (variables []string) {
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "AWS_") {
			variables = append(variables, name+"=")
		}
	}
	return append(variables, "AWS_ENDPOINT_URL="+endpoint, "AWS_ACCESS_KEY_ID="+Key, "AWS_SECRET_ACCESS_KEY="+Secret, "AWS_MAX_ATTEMPTS=1",
		"AWS_ENDPOINT_URL_STS="+endpoint,
		"AWS_EC2_METADATA_DISABLED=true", "AWS_CONFIG_FILE="+os.DevNull, "AWS_SHARED_CREDENTIALS_FILE="+os.DevNull)
}

// Setenv gives Environ to this process and its children, until the test ends.
func Setenv(t *testing.T, endpoint string) {
	for _, v := range Environ(endpoint) {
		name, value, _ := strings.Cut(v, "=")
		t.Setenv(name, value)
		if value == "" {
			os.Unsetenv(name)
		}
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
