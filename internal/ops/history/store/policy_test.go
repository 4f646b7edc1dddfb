// SPDX-License-Identifier: Apache-2.0

package store

import (
	"errors"
	"net/http"
	"testing"

	"paddock/internal/test/storetest"
)

// The stores here behave as their makers document it.
func TestStoresThatForbidOverwriting(t *testing.T) {
	for name, c := range map[string]struct {
		status         int
		code           string
		needsCondition bool
	}{
		"Amazon's policy with s3:if-none-match": {403, "AccessDenied", true},
		"a key without the right":               {403, "AccessDenied", false},
		"Aliyun's retention":                    {409, "FileImmutable", false},
		"Cloudflare's bucket lock":              {409, "ObjectLockedByBucketPolicy", false},
	} {
		t.Run(name, func(t *testing.T) {
			var bucket storetest.Memory
			written := map[string]bool{}
			storetest.Mock(t, func(w http.ResponseWriter, r *http.Request) {
				isPut := r.Method == http.MethodPut
				mayReplace := written[r.URL.Path]
				if c.needsCondition {
					mayReplace = r.Header.Get("If-None-Match") == ""
				}
				if r.Method == http.MethodDelete || (isPut && mayReplace) {
					storetest.Refuse(w, c.status, c.code)
					return
				}
				written[r.URL.Path] = written[r.URL.Path] || isPut
				bucket.ServeHTTP(w, r)
			})
			tag, err := open(t, storetest.Bucket).Put(t.Context(), "x", []byte("1"), Any)
			must(t, err)
			s := open(t, storetest.Bucket)
			if again, err := s.Put(t.Context(), "x", []byte("1"), Any); again != tag {
				t.Errorf("an upload that an interrupted run has made: %q, %v", again, err)
			}
			for _, replaces := range []string{Any, tag} {
				if _, err := s.Put(t.Context(), "x", []byte("2"), replaces); !errors.Is(err, ErrRefused) {
					t.Errorf("replacing %q: %v", replaces, err)
				}
			}
			if _, err := s.Put(t.Context(), "x", []byte("2"), Absent); !errors.Is(err, ErrChanged) {
				t.Errorf("the slower of two runs: %v", err)
			}
			if err := s.Delete(t.Context(), "x"); !errors.Is(err, ErrRefused) {
				t.Errorf("removing: %v", err)
			}
		})
	}
}

func TestEncryption(t *testing.T) {
	for name, c := range map[string]struct{ kind, key, sent, refusal string }{
		"none":             {refusal: "AWS_S3_SSE"},
		"the store's keys": {kind: "AES256", sent: "AES256 "},
		"KMS":              {kind: "aws:kms", sent: "aws:kms "},
		"a key":            {key: "alias/zk", sent: "aws:kms alias/zk"},
		"two layers":       {kind: "aws:kms:dsse", key: "alias/zk", sent: "aws:kms:dsse alias/zk"},
		"a useless key":    {kind: "AES256", key: "alias/zk", refusal: "needs AWS_S3_SSE=aws:kms"},
		"a slip":           {kind: "true", refusal: "want AES256"},
	} {
		t.Run(name, func(t *testing.T) {
			storetest.Mock(t, func(w http.ResponseWriter, r *http.Request) {
				const header = "X-Amz-Server-Side-Encryption"
				if r.Header.Get(header)+" "+r.Header.Get(header+"-Aws-Kms-Key-Id") != c.sent {
					storetest.Refuse(w, http.StatusForbidden, "AccessDenied")
				}
			})
			t.Setenv(encryptionVariable, c.kind)
			t.Setenv(kmsKeyVariable, c.key)
			s, err := Open(t.Context(), storetest.Bucket)
			if err == nil {
				_, err = s.Put(t.Context(), "x", []byte("1"), Any)
			}
			if c.refusal == "" {
				must(t, err)
			} else {
				wantError(t, err, c.refusal)
			}
		})
	}
}
