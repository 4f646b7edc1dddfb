// SPDX-License-Identifier: Apache-2.0

package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"paddock/internal/data/lineage"
	"paddock/internal/test/storetest"
)

const storedSamples = "../../compat/stored/"

// storedFiles returns the regular files of a sample's archive, by name.
func storedFiles(t *testing.T, archive string) map[string][]byte {
	t.Helper()
	packed, err := os.ReadFile(archive)
	must(t, err)
	unzipped, err := gzip.NewReader(bytes.NewReader(packed))
	must(t, err)
	files := map[string][]byte{}
	for entries := tar.NewReader(unzipped); ; {
		header, err := entries.Next()
		if err == io.EOF {
			return files
		}
		must(t, err)
		if header.Typeflag == tar.TypeReg {
			files[header.Name], err = io.ReadAll(entries)
			must(t, err)
		}
	}
}

// Only the last numbered manifest lists all files of the chain.
func TestStoredWriteOnceChain(t *testing.T) {
	const target = storetest.Bucket + "/zk"
	var bucket storetest.Memory
	for name, data := range storedFiles(t, storedSamples+"write-once-chain/bucket.tar.gz") {
		put := httptest.NewRequest(http.MethodPut, "/backups/"+name, bytes.NewReader(data))
		bucket.ServeHTTP(httptest.NewRecorder(), put)
	}
	store := httptest.NewServer(&bucket)
	defer store.Close()
	run := func(args ...string) string {
		t.Helper()
		var stderr bytes.Buffer
		cmd := paddock(args...)
		cmd.Env = append(os.Environ(), storetest.Environ(store.URL)...)
		cmd.Stderr = &stderr
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("paddock %v: %v\n%s%s", args, err, out, &stderr)
		}
		return string(out)
	}

	run("backup", "verify", target)
	restored := filepath.Join(t.TempDir(), "data")
	run("restore", "--from", target, "--to", restored)
	want, err := os.ReadFile(storedSamples + "write-once-chain/tree.json")
	must(t, err)
	if got := run("export", "/app", "--from", restored); got != string(want) {
		t.Errorf("restored\n%s\nwant\n%s", got, want)
	}

	// A server that has the files of the chain continues it.
	files := filepath.Join(t.TempDir(), "files")
	run("backup", "--from", target, files)
	if got := run("backup", "--from", files, target); !strings.HasPrefix(got, "backup=incremental") {
		t.Errorf("the next run prints %s", got)
	}
	run("backup", "verify", target)
}

// A server rewrites its lineage file, which would drop a field that it does not read.
func TestStoredLineageFiles(t *testing.T) {
	archives, err := filepath.Glob(storedSamples + "*/*.tar.gz")
	must(t, err)
	seen := map[string]bool{}
	for _, archive := range archives {
		for name, text := range storedFiles(t, archive) {
			if path.Base(name) != ".paddock.lineage" {
				continue
			}
			var read lineage.Lineage
			must(t, json.Unmarshal(text, &read))
			written, err := json.Marshal(read)
			must(t, err)
			var before, after map[string]any
			must(t, json.Unmarshal(text, &before))
			must(t, json.Unmarshal(written, &after))
			for field, value := range before {
				seen[field] = true
				if !reflect.DeepEqual(after[field], value) {
					t.Errorf("%s: %s: %s becomes %v, was %v", archive, name, field, after[field], value)
				}
			}
		}
	}
	for _, field := range []string{"content", "last_served", "no_oracle", "succession", "replaced_by", "unanswered"} {
		if !seen[field] {
			t.Errorf("no sample has the field %s", field)
		}
	}
}
