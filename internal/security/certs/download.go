// SPDX-License-Identifier: Apache-2.0

package certs

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"sync"
	"time"
)

const (
	keepAnswer  = 30 * time.Second // the longest that a revocation goes unnoticed
	keepFailure = time.Second
)

// A question is a request for a revocation list or, with a serial number, to an OCSP responder.
type question struct {
	url, issuer, serial string
	scope               string // what a list must cover
}

type answer struct {
	ready   chan struct{} // closed when revoked and err are set
	revoked serials
	err     error
	expires time.Time // guarded by cache.mu; zero while the request runs
}

func (a *answer) expired(now time.Time) bool { return !a.expires.IsZero() && now.After(a.expires) }

// A cache keeps recent answers, so that many handshakes make one request.
type cache struct {
	mu      sync.Mutex
	answers map[question]*answer
}

// get returns the answer to q. The first caller runs ask, and the others wait for it.
func (c *cache) get(ctx context.Context, q question, ask func() (serials, error)) (serials, error) {
	a, isNew := c.find(q)
	if isNew {
		a.revoked, a.err = ask()
		keep := keepAnswer
		if a.err != nil {
			keep = keepFailure
		}
		c.mu.Lock()
		a.expires = time.Now().Add(keep)
		c.mu.Unlock()
		close(a.ready)
	}
	select {
	case <-a.ready:
		return a.revoked, a.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (c *cache) find(q question) (a *answer, isNew bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	if a := c.answers[q]; a != nil && !a.expired(now) {
		return a, false
	}
	if c.answers == nil {
		c.answers = map[question]*answer{}
	}
	maps.DeleteFunc(c.answers, func(_ question, a *answer) bool { return a.expired(now) })
	a = &answer{ready: make(chan struct{})}
	c.answers[q] = a
	return a, true
}

// web keeps no connection, since requests are rare.
var web = &http.Client{Timeout: checkTimeout, Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true}}

// download reads a file or http URL. If ocspRequest is not nil, it posts that.
func download(address string, ocspRequest []byte) ([]byte, error) {
	u, err := url.Parse(address)
	if err != nil {
		return nil, err
	}
	var response *http.Response
	switch {
	case ocspRequest != nil:
		response, err = web.Post(address, "application/ocsp-request", bytes.NewReader(ocspRequest))
	case u.Scheme == "file":
		return readFile(u.Path)
	default:
		response, err = web.Get(address)
	}
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("HTTP status %d", response.StatusCode)
	}
	return readBounded(response.Body)
}
