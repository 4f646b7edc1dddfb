// SPDX-License-Identifier: Apache-2.0

// Package kube sends requests about a pod's own namespace to the API server of Kubernetes. Every request has a
// bound in time. Kubernetes' own client is too large a dependency for a handful of requests.
package kube

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"paddock/internal/sys/duration"
)

const (
	requestTime = 10 * time.Second // for all attempts together
	firstPause  = 250 * time.Millisecond
	maxPause    = 2 * time.Second // unless the API server asks for a longer one
)

// A Resource is a kind of object.
type Resource struct{ api, plural string }

// The resources that paddock uses.
var (
	ConfigMaps   = Resource{"api/v1", "configmaps"}
	Pods         = Resource{"api/v1", "pods"}
	Secrets      = Resource{"api/v1", "secrets"}
	StatefulSets = Resource{"apis/apps/v1", "statefulsets"}
)

// ErrNotFound is wrapped by the error for an object that does not exist.
var ErrNotFound = errors.New("404 Not Found")

// ErrNoAnswer is wrapped by the error for a request that the API server has neither served nor refused: it
// could not be reached, was too busy, or has failed. A later request may succeed.
var ErrNoAnswer = errors.New("the API server does not respond")

// API is the method of Client, for callers whose tests have no API server.
type API interface {
	Do(ctx context.Context, method string, r Resource, name string, body, answer any) error
}

// A Client acts as a service account. It is safe for concurrent use.
type Client struct {
	dir, address string

	mu        sync.Mutex
	ca        []byte // from which transport was made
	transport http.RoundTripper
	notBefore time.Time // from the header Retry-After, which also holds for other requests
}

// New returns a client for the cluster that the variables of a pod name. dir has the files token, ca.crt and
// namespace. The kubelet renews those, so each request reads them again.
func New(dir string, env func(string) string) *Client {
	return &Client{dir: dir, address: net.JoinHostPort(env("KUBERNETES_SERVICE_HOST"), env("KUBERNETES_SERVICE_PORT"))}
}

// Do sends a request about the named object, or about the collection if name is empty. body and answer are
// the values of JSON, and may be nil. The body of a PATCH is a merge patch. While there is no answer, Do
// repeats the request with pauses. So a POST may be refused because an earlier attempt has created the object.
func (c *Client) Do(ctx context.Context, method string, r Resource, name string, body, answer any) error {
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	err := fmt.Errorf("%w: it is throttling requests (Retry-After)", ErrNoAnswer)
	var pause time.Duration
	for duration.Sleep(ctx, max(pause, c.askedPause())) {
		err = c.attempt(ctx, method, r, name, body, answer)
		if !errors.Is(err, ErrNoAnswer) {
			break
		}
		pause = min(max(2*pause, firstPause), maxPause)
	}
	return err
}

func (c *Client) attempt(ctx context.Context, method string, r Resource, name string, body, answer any) error {
	req, err := c.request(ctx, method, r, name, body)
	if err != nil {
		return err
	}
	transport, err := c.connect()
	if err != nil {
		return err
	}
	res, err := transport.RoundTrip(req)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNoAnswer, err)
	}
	defer res.Body.Close()
	text, err := io.ReadAll(io.LimitReader(res.Body, 8<<20)) // etcd stores 1.5 MiB at most
	switch {
	case err != nil:
		return fmt.Errorf("%w: %w", ErrNoAnswer, err)
	case res.StatusCode == http.StatusTooManyRequests || res.StatusCode >= 500:
		c.notePause(res.Header.Get("Retry-After"))
		return fmt.Errorf("%w: %s: %.500s", ErrNoAnswer, res.Status, text)
	case res.StatusCode == http.StatusNotFound:
		return fmt.Errorf("%w: %.500s", ErrNotFound, text)
	case res.StatusCode >= 300:
		return fmt.Errorf("%s: %.500s", res.Status, text)
	case answer == nil:
		return nil
	}
	return json.Unmarshal(text, answer)
}

// notePause records a header Retry-After. The API server gives seconds, and a proxy may give a date.
func (c *Client) notePause(retryAfter string) {
	until, _ := http.ParseTime(retryAfter) // anything else asks for no pause
	if seconds, err := strconv.ParseUint(retryAfter, 10, 16); err == nil {
		until = time.Now().Add(time.Duration(seconds) * time.Second)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if until.After(c.notBefore) {
		c.notBefore = until
	}
}

// askedPause returns what is left of the pause for which the API server has asked.
func (c *Client) askedPause() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Until(c.notBefore)
}

func (c *Client) request(ctx context.Context, method string, r Resource, name string, body any) (*http.Request, error) {
	token, err := os.ReadFile(filepath.Join(c.dir, "token"))
	if err != nil {
		return nil, err
	}
	namespace, err := os.ReadFile(filepath.Join(c.dir, "namespace"))
	if err != nil {
		return nil, err
	}
	var text []byte
	if body != nil {
		text, err = json.Marshal(body)
	}
	if err != nil {
		return nil, err
	}
	url := fmt.Sprintf("https://%s/%s/namespaces/%s/%s", c.address, r.api, namespace, r.plural)
	if name != "" {
		url += "/" + name
	}
	req, err := http.NewRequestWithContext(ctx, method, url, bytes.NewReader(text))
	if err != nil {
		return nil, err
	}
	req.Header = http.Header{"Authorization": {"Bearer " + string(token)}, "Content-Type": {"application/json"}}
	if method == http.MethodPatch {
		req.Header.Set("Content-Type", "application/merge-patch+json")
	}
	return req, nil
}

// connect returns a transport that trusts the cluster's present authority.
func (c *Client) connect() (http.RoundTripper, error) {
	ca, err := os.ReadFile(filepath.Join(c.dir, "ca.crt"))
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.transport == nil || !bytes.Equal(ca, c.ca) {
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(ca)
		c.ca = ca
		c.transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, IdleConnTimeout: requestTime}
	}
	return c.transport, nil
}
