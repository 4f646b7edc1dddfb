// SPDX-License-Identifier: Apache-2.0

package kube

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/testutil"
)

// script is an API server. Each reply is a status with an optional Retry-After, or "down". The last one is repeated.
type script struct {
	replies []string
	began   time.Time
	asked   []time.Duration
}

func (s *script) RoundTrip(*http.Request) (*http.Response, error) {
	reply := s.replies[min(len(s.asked), len(s.replies)-1)]
	s.asked = append(s.asked, time.Since(s.began))
	status, retryAfter, _ := strings.Cut(reply, " ")
	code, err := strconv.Atoi(status)
	if err != nil {
		return nil, errors.New("connection refused")
	}
	header := http.Header{"Retry-After": {retryAfter}}
	return &http.Response{StatusCode: code, Status: status, Header: header, Body: io.NopCloser(strings.NewReader("{}"))}, nil
}

func clientOf(t *testing.T, replies string) (*Client, *script) {
	dir := t.TempDir()
	for _, name := range []string{"token", "namespace", "ca.crt"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	api := &script{replies: strings.Split(replies, "|"), began: time.Now()}
	return &Client{dir: dir, address: "api:443", transport: api}, api
}

func TestRequestIsRepeatedUntilItHasAnAnswer(t *testing.T) {
	for name, c := range map[string]struct{ replies, asked, err string }{
		"an answer":         {"200", "[0s]", "<nil>"},
		"a refusal":         {"403", "[0s]", "403: {}"},
		"no such object":    {"404", "[0s]", "404 Not Found: {}"},
		"failures":          {"down|500|429|200", "[0s 250ms 750ms 1.75s]", "<nil>"},
		"Retry-After":       {"429 1|503 3|200", "[0s 1s 4s]", "<nil>"},
		"a date":            {"429 Sat, 01 Jan 2000 00:00:05 GMT|200", "[0s 5s]", "<nil>"},
		"a senseless pause": {"429 -1|200", "[0s 250ms]", "<nil>"},
		"never an answer":   {"429 4", "[0s 4s 8s]", "the API server does not respond: 429: {}"},
	} {
		t.Run(name, func(t *testing.T) {
			testutil.VirtualTime(t, func(t *testing.T) {
				client, api := clientOf(t, c.replies)
				err := client.Do(t.Context(), http.MethodGet, Pods, "zk-0", nil, nil)
				if fmt.Sprint(err) != c.err || fmt.Sprint(api.asked) != c.asked {
					t.Errorf("%v after requests at %v, want %s after %s", err, api.asked, c.err, c.asked)
				}
			})
		})
	}
}

func TestRetryAfterHoldsForTheNextRequest(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		client, api := clientOf(t, "429 25|200")
		for _, want := range []error{ErrNoAnswer, ErrNoAnswer, nil} {
			if err := client.Do(t.Context(), http.MethodGet, Pods, "zk-0", nil, nil); !errors.Is(err, want) {
				t.Errorf("%v, want %v", err, want)
			}
		}
		if got := fmt.Sprint(api.asked); got != "[0s 25s]" {
			t.Errorf("the requests came at %s", got)
		}
	})
}
