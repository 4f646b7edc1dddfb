// SPDX-License-Identifier: Apache-2.0

package store

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"paddock/internal/test/storetest"
	"paddock/internal/test/testnet"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got the error %v, want one with %q", err, text)
	}
}

func open(t *testing.T, name string) Store {
	t.Helper()
	s, err := Open(t.Context(), name)
	must(t, err)
	return s
}

func get(t *testing.T, s Store, name string) (string, error) {
	r, _, err := s.Get(t.Context(), name)
	if err != nil {
		return "", err
	}
	defer r.Close()
	data, err := io.ReadAll(r)
	return string(data), err
}

func TestDir(t *testing.T) { testObjects(t, open(t, filepath.Join(t.TempDir(), "new"))) }

func TestS3Objects(t *testing.T) { testObjects(t, open(t, storetest.Real(t, nil)+"/a b+ü//")) }

func testObjects(t *testing.T, s Store) {
	list := func(folder string) string {
		objects, names, err := s.List(t.Context(), folder)
		must(t, err)
		for _, o := range objects {
			names = append(names, fmt.Sprint(o.Name, ":", o.Size))
		}
		return fmt.Sprint(names)
	}
	if got := list(""); got != "[]" {
		t.Errorf("a new store has %s", got)
	}
	for _, name := range []string{"top", "a/x", "a/y", "ab/z"} {
		_, err := s.Put(t.Context(), name, []byte(name), Any)
		must(t, err)
	}
	for range 2 {
		must(t, s.Delete(t.Context(), "a/y"))
	}
	data, err := get(t, s, "ab/z")
	if got, want := fmt.Sprint(list(""), list("a"), data, err), "[a ab top:3][x:3]ab/z<nil>"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if _, err := get(t, s, "a/y"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a removed object: %v", err)
	}
}

func TestS3Conditions(t *testing.T) { testConditions(t, open(t, storetest.Real(t, nil))) }

func testConditions(t *testing.T, s Store) {
	first, err := s.Put(t.Context(), "x", []byte("1"), Absent)
	must(t, err)
	second, err := s.Put(t.Context(), "x", []byte("2"), first)
	must(t, err)
	if again, err := s.Put(t.Context(), "x", []byte("2"), first); again != second {
		t.Errorf("an upload that is repeated after a lost answer: %q, %v", again, err)
	}
	for _, c := range [][2]string{{"x", Absent}, {"x", first}, {"y", first}} {
		if _, err := s.Put(t.Context(), c[0], []byte("3"), c[1]); !errors.Is(err, ErrChanged) {
			t.Errorf("%s: %v", c, err)
		}
	}
	if objects, _, err := s.List(t.Context(), ""); len(objects) != 1 || objects[0].Tag != second {
		t.Errorf("got %v, %v; want the tag %s", objects, err, second)
	}
}

func TestS3Refusals(t *testing.T) {
	for _, c := range []struct{ name, variable, url, want string }{
		{"key", "AWS_ACCESS_KEY_ID", storetest.Bucket, "InvalidAccessKeyId"},
		{"secret", "AWS_SECRET_ACCESS_KEY", storetest.Bucket, "(check AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY"},
		{"bucket", "UNUSED", "s3://no-such-bucket", "NoSuchBucket"},
	} {
		t.Run(c.name, func(t *testing.T) {
			storetest.Real(t, nil)
			t.Setenv(c.variable, "wrong")
			_, _, err := open(t, c.url).List(t.Context(), "")
			wantError(t, err, c.want)
		})
	}
}

func TestURLs(t *testing.T) {
	storetest.Mock(t, http.NotFound)
	for _, url := range []string{"s3://", "s3:/b/p", "S3://b/p", "gs://b/p", "https://127.0.0.1/b", "s3://key:secret@b/p", "s3://b/../c"} {
		_, err := Open(t.Context(), url)
		wantError(t, err, "the URL of an object store is s3://BUCKET/PREFIX")
	}
	if i := slices.IndexFunc([]string{"s3", "./s3://b", `C:\backup`, "C://backup"}, IsURL); i >= 0 {
		t.Errorf("directory %d is taken for a URL", i)
	}
}

func TestSettings(t *testing.T) {
	var got atomic.Value
	storetest.Mock(t, func(_ http.ResponseWriter, r *http.Request) { got.Store(r.URL.Path + r.Header.Get("Authorization")) })
	dir := t.TempDir()
	for variable, text := range map[string]string{
		"AWS_CONFIG_FILE":             "[profile zk]\nregion = north-7\nendpoint_url = " + os.Getenv("AWS_ENDPOINT_URL"),
		"AWS_SHARED_CREDENTIALS_FILE": "[zk]\naws_access_key_id = from-file\naws_secret_access_key = x",
	} {
		t.Setenv(variable, filepath.Join(dir, variable))
		must(t, os.WriteFile(os.Getenv(variable), []byte(text), 0o600))
	}
	t.Setenv("AWS_ACCESS_KEY_ID", "")
	_, err := get(t, open(t, "s3://bucket/p"), "x")
	wantError(t, err, "there are no keys: set AWS_ACCESS_KEY_ID")

	endpoint := os.Getenv("AWS_ENDPOINT_URL")
	os.Unsetenv("AWS_ENDPOINT_URL")
	t.Setenv("AWS_PROFILE", "zk")
	s := open(t, "s3://bucket/p") // this sends no request
	t.Setenv("AWS_ENDPOINT_URL", endpoint)
	if e := s.(*bucket).client.Options().BaseEndpoint; e == nil || *e != endpoint {
		t.Fatal("the endpoint of the profile is not used") // and no request may go to the default
	}
	_, err = get(t, s, "x")
	must(t, err)
	for _, want := range []string{"/bucket/p/x", "Credential=from-file/", "/north-7/s3/"} {
		if !strings.Contains(got.Load().(string), want) {
			t.Errorf("the request %s lacks %s", got.Load(), want)
		}
	}
	t.Setenv("AWS_PROFILE", "other")
	_, err = Open(t.Context(), "s3://bucket/p")
	wantError(t, err, "other")
}

func TestUnknownAuthority(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	storetest.Setenv(t, server.URL)
	_, err := get(t, open(t, storetest.Bucket), "x")
	wantError(t, err, "AWS_CA_BUNDLE")
}

// inMemory returns a store that h plays on the network of a Bubble.
func inMemory(t *testing.T, h http.HandlerFunc) Store {
	storetest.Setenv(t, testnet.ServeHTTP(t, h))
	s, err := openS3(t.Context(), storetest.Bucket, testnet.NetDial(t))
	must(t, err)
	return s
}

func TestSilentStore(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		end := make(chan struct{})
		defer close(end)
		s := inMemory(t, func(w http.ResponseWriter, r *http.Request) {
			if strings.HasSuffix(r.URL.Path, "half") && r.Header.Get("Range") == "" {
				w.Write([]byte("half"))
				w.(http.Flusher).Flush()
			}
			<-end
		})
		began := time.Now()
		_, _, err := s.List(t.Context(), "")
		if waited := time.Since(began); waited != silence {
			t.Errorf("the call has waited %v", waited)
		}
		wantError(t, err, "did not respond for 20s")
		_, err = s.Put(t.Context(), "x", make([]byte, 1<<20), Any)
		wantError(t, err, "writing s3://backups/x: the object store at http://127.0.0.1:")
		wantError(t, err, "did not respond")
		_, err = get(t, s, "half")
		wantError(t, err, "did not respond")
	})
}

// Only paddock's dialer detects a silent store.
func TestDefaultsModeKeepsTheDialer(t *testing.T) {
	storetest.Mock(t, new(storetest.Memory).ServeHTTP)
	t.Setenv("AWS_DEFAULTS_MODE", "standard")
	var dialed atomic.Bool
	s, err := openS3(t.Context(), storetest.Bucket, func(ctx context.Context, network, addr string) (net.Conn, error) {
		dialed.Store(true)
		return new(net.Dialer).DialContext(ctx, network, addr)
	})
	must(t, err)
	_, _, err = s.List(t.Context(), "")
	must(t, err)
	if !dialed.Load() {
		t.Error("the SDK has replaced the dialer")
	}
}

func TestSlowStoreIsNotSilent(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := inMemory(t, func(w http.ResponseWriter, _ *http.Request) {
			for range 30 {
				w.Write([]byte("x"))
				w.(http.Flusher).Flush()
				time.Sleep(silence - time.Second)
			}
		})
		if data, err := get(t, s, "x"); len(data) != 30 || err != nil {
			t.Errorf("got %q, %v", data, err)
		}
	})
}

// cutWriter breaks the connection after three bytes.
type cutWriter struct{ http.ResponseWriter }

func (w cutWriter) Write(b []byte) (int, error) {
	w.ResponseWriter.Write(b[:min(3, len(b))])
	w.ResponseWriter.(http.Flusher).Flush()
	panic(http.ErrAbortHandler)
}

func TestDownloadGoesOn(t *testing.T) {
	const text = "0123456789"
	storetest.Mock(t, func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "no-ranges") {
			r.Header.Del("Range")
		}
		http.ServeContent(cutWriter{w}, r, "", time.Time{}, strings.NewReader(text))
	})
	s := open(t, storetest.Bucket)
	if data, err := get(t, s, "x"); data != text || err != nil {
		t.Errorf("got %q, %v", data, err)
	}
	_, err := get(t, s, "no-ranges")
	wantError(t, err, "cannot resume")
}
