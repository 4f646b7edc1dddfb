// SPDX-License-Identifier: Apache-2.0

package store

import (
	"errors"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"paddock/internal/test/storetest"
	"paddock/internal/test/testnet"
)

// The stores here behave as public reports describe the real ones.
func TestOtherStores(t *testing.T) {
	conditional := func(r *http.Request) bool { return r.Header.Get("If-Match")+r.Header.Get("If-None-Match") != "" }
	for name, c := range map[string]struct {
		refuses func(*http.Request) bool
		status  int
		code    string
		blind   int32 // the uploads that arrive without a condition
	}{
		"Amazon":                      {func(*http.Request) bool { return false }, 0, "", 0},
		"Ceph":                        {func(r *http.Request) bool { return strings.Contains(r.Header.Get("If-Match"), `"`) }, 412, "PreconditionFailed", 0},
		"Aliyun":                      {conditional, 400, "NotImplemented", 2},
		"no conditions":               {conditional, 501, "NotImplemented", 2},
		"no condition holds":          {conditional, 412, "PreconditionFailed", 2},
		"Google's front end":          {func(r *http.Request) bool { return strings.Contains(r.Header.Get("Authorization"), "accept-encoding") }, 403, "SignatureDoesNotMatch", 0},
		"Google's query":              {func(r *http.Request) bool { return r.URL.Query().Has("x-id") }, 400, "InvalidArgument", 0},
		"a front end that compresses": {func(r *http.Request) bool { return r.Header.Get("Accept-Encoding") != "identity" }, 406, "NotAcceptable", 0},
	} {
		t.Run(name, func(t *testing.T) {
			var bucket storetest.Memory
			var blind atomic.Int32
			storetest.Mock(t, func(w http.ResponseWriter, r *http.Request) {
				if c.refuses(r) {
					storetest.Refuse(w, c.status, c.code)
					return
				}
				if r.Method == http.MethodPut && !conditional(r) {
					blind.Add(1)
				}
				bucket.ServeHTTP(w, r)
			})
			testConditions(t, open(t, storetest.Bucket))
			if blind.Load() != c.blind {
				t.Errorf("%d uploads had no condition, want %d", blind.Load(), c.blind)
			}
		})
	}
}

func TestWriteInFlightIsNotOverwritten(t *testing.T) {
	var bucket storetest.Memory
	storetest.Mock(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("If-None-Match") != "" {
			storetest.Refuse(w, http.StatusConflict, "ConditionalRequestConflict")
			return
		}
		bucket.ServeHTTP(w, r)
	})
	if _, err := open(t, storetest.Bucket).Put(t.Context(), "x", nil, Absent); !errors.Is(err, ErrChanged) {
		t.Errorf("got %v", err)
	}
}

func TestArchivedObject(t *testing.T) {
	storetest.Mock(t, func(w http.ResponseWriter, _ *http.Request) {
		storetest.Refuse(w, http.StatusForbidden, "InvalidObjectState")
	})
	if _, _, err := open(t, storetest.Bucket).Get(t.Context(), "x"); !errors.Is(err, ErrArchived) {
		t.Errorf("got %v", err)
	}
}

func TestRetries(t *testing.T) {
	for name, c := range map[string]struct {
		status             int
		code, limit        string
		failures, attempts int32
	}{
		"SlowDown":             {503, "SlowDown", "", 8, 9},
		"too many requests":    {429, "Busy", "", 8, 9},
		"SlowDown without end": {503, "SlowDown", "", 99, slowDownAttempts},
		"a broken store":       {500, "InternalError", "", 99, 3},
		"the user's limit":     {500, "InternalError", "5", 99, 5},
	} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				var attempts atomic.Int32
				storetest.Setenv(t, testnet.ServeHTTP(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
					if attempts.Add(1) <= c.failures {
						storetest.Refuse(w, c.status, c.code)
					}
				})))
				t.Setenv("AWS_MAX_ATTEMPTS", c.limit)
				s, err := openS3(t.Context(), storetest.Bucket, testnet.NetDial(t))
				must(t, err)
				began := time.Now()
				_, err = s.Put(t.Context(), "x", []byte("data"), Any)
				if c.failures < c.attempts {
					must(t, err)
				} else {
					wantError(t, err, "returned "+c.code)
				}
				if took := time.Since(began); attempts.Load() != c.attempts || took > 2*time.Minute {
					t.Errorf("%d attempts in %v, want %d", attempts.Load(), took, c.attempts)
				}
			})
		})
	}
}

func TestDownloadOfReplacedObject(t *testing.T) {
	storetest.Mock(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("ETag", `"`+r.Header.Get("Range")+`"`)
		http.ServeContent(cutWriter{w}, r, "", time.Time{}, strings.NewReader("0123456789"))
	})
	_, err := get(t, open(t, storetest.Bucket), "x")
	wantError(t, err, "has changed")
}

func TestAddressingStyle(t *testing.T) {
	const virtual = "s3 =\n  max_queue_size = 9\n\n  addressing_style = virtual # for OSS\r\n"
	for name, c := range map[string]struct {
		file, profile, variable string
		inPath                  bool
	}{
		"nothing":         {inPath: true},
		"default profile": {file: "[default]\n" + virtual},
		"named profile":   {file: "[profile zk]\n" + virtual + "[default]\ns3 =\n addressing_style = path", profile: "zk"},
		"another profile": {file: "[default]\n[profile zk]\n" + virtual, inPath: true},
		"another service": {file: "[default]\ns3 =\nsqs =\n addressing_style = virtual", inPath: true},
		"variable":        {variable: "virtual"},
		"variable wins":   {file: "[default]\n" + virtual, variable: "path", inPath: true},
	} {
		t.Run(name, func(t *testing.T) {
			storetest.Mock(t, http.NotFound)
			t.Setenv("AWS_CONFIG_FILE", filepath.Join(t.TempDir(), "config"))
			must(t, os.WriteFile(os.Getenv("AWS_CONFIG_FILE"), []byte(c.file), 0o600))
			t.Setenv("AWS_PROFILE", c.profile)
			t.Setenv(styleVariable, c.variable)
			if got := open(t, storetest.Bucket).(*bucket).client.Options().UsePathStyle; got != c.inPath {
				t.Errorf("the bucket is in the path: %v", got)
			}
		})
	}
}

func FuzzStyleOfProfile(f *testing.F) {
	f.Add("[default]\ns3 =\n addressing_style = path")
	f.Fuzz(func(t *testing.T, text string) {
		if style := styleOfProfile(text, "default"); !strings.Contains(text, style) {
			t.Errorf("got %q", style)
		}
	})
}

func TestWrongSettings(t *testing.T) {
	server := httptest.NewServer(new(storetest.Memory))
	defer server.Close()
	storetest.Setenv(t, server.Listener.Addr().String())
	_, err := Open(t.Context(), storetest.Bucket)
	wantError(t, err, "must be https://HOST")

	storetest.Setenv(t, server.URL+"/backups/")
	_, _, err = open(t, storetest.Bucket).List(t.Context(), "")
	wantError(t, err, "remove the bucket's name from the endpoint")
	if errors.Is(err, fs.ErrNotExist) {
		t.Error("a wrong endpoint passes for a missing object")
	}

	t.Setenv(styleVariable, "host")
	_, err = Open(t.Context(), storetest.Bucket)
	wantError(t, err, "want auto, path or virtual")
}
