// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"paddock/internal/ops/past"
	"paddock/internal/ops/progress"
	"paddock/internal/sys/vfs"
)

const patience = 10 * time.Second

// Admin names the admin servers of one ensemble, or that of a single server.
type Admin struct {
	Servers       []string                      // HOST:PORT, or URLs, which may have the path of admin.commandURL
	Authorization string                        // the header
	TLS           func(host string) *tls.Config // may be nil
}

// RestoreOnline replaces the data of running servers by the tree at a moment. It tries them until one leads.
func RestoreOnline(ctx context.Context, from *past.Files, at past.Moment, to Admin) (past.Summary, error) {
	urls, err := to.urls()
	if err != nil {
		return past.Summary{}, err
	}
	urls, failures := to.serving(ctx, urls)
	if len(urls) == 0 {
		return past.Summary{}, failures
	}
	dir, err := os.MkdirTemp("", "paddock-restore-")
	if err != nil {
		return past.Summary{}, err
	}
	defer os.RemoveAll(dir)
	path, r, err := snapshotAt(ctx, from, at, dir)
	if err != nil {
		return r, err
	}
	defer progress.Or(from.Progress).Clear()
	for _, u := range urls {
		tryNext, err := to.post(ctx, from, u, path)
		if err == nil {
			return r, nil
		}
		if failures = errors.Join(failures, fmt.Errorf("%s: %w", u.Host, err)); !tryNext {
			break
		}
	}
	return r, failures
}

func (a Admin) urls() (urls []*url.URL, err error) {
	scheme := "http"
	if a.TLS != nil {
		scheme = "https"
	}
	for _, s := range a.Servers {
		if !strings.Contains(s, "://") {
			s = scheme + "://" + s
		}
		u, err := url.Parse(s)
		if err != nil || u.Host == "" || u.Scheme != scheme && u.Scheme != "https" {
			return nil, fmt.Errorf("%q is neither HOST:PORT nor an %s URL", s, scheme)
		}
		u.Path = cmp.Or(strings.TrimSuffix(u.Path, "/"), "/commands")
		urls = append(urls, u)
	}
	return urls, nil
}

// serving returns the servers that serve, and the errors of the others. It returns none if one is
// Apache's: that would replace only its own tree, even as a follower, and report success.
func (a Admin) serving(ctx context.Context, all []*url.URL) (urls []*url.URL, failures error) {
	for _, u := range all {
		switch version, err := a.version(ctx, u); {
		case err != nil:
			failures = errors.Join(failures, fmt.Errorf("%s: %w", u.Host, err))
		case !strings.Contains(version, "-paddock-"):
			return nil, fmt.Errorf("%s is not paddock, so nothing was changed: stop the servers and use --to", u.Host)
		default:
			urls = append(urls, u)
		}
	}
	return urls, failures
}

func (a Admin) version(ctx context.Context, u *url.URL) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, u.JoinPath("server_stats").String(), nil)
	if err != nil {
		return "", err
	}
	res, err := a.transport(u.Hostname()).RoundTrip(req)
	if err != nil {
		return "", err
	}
	defer res.Body.Close()
	answer, err := decodeAnswer(res, "server_stats")
	if err == nil && answer.Error != "" {
		err = errors.New(answer.Error)
	}
	return answer.Version, err
}

// post sends a snapshot. tryNext reports that this server has restored nothing, and another may lead.
func (a Admin) post(ctx context.Context, from *past.Files, u *url.URL, path string) (tryNext bool, err error) {
	f, err := vfs.Open(from.FS(ctx), path)
	if err != nil {
		return false, err
	}
	defer f.Close()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, u.JoinPath("restore").String(), f)
	if err != nil {
		return false, err
	}
	if req.ContentLength, err = f.Size(); err != nil {
		return false, err
	}
	// With Expect, a server refuses before the snapshot is sent.
	req.Header = http.Header{"Authorization": {a.Authorization}, "Content-Type": {"application/octet-stream"}, "Expect": {"100-continue"}}
	progress.Or(from.Progress).Start("sending", req.ContentLength, "bytes")
	res, err := a.transport(u.Hostname()).RoundTrip(req)
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "dial" {
		return true, err
	}
	if err != nil {
		return false, fmt.Errorf("%v (the servers have either the old data or the restored data: repeat the command)", err)
	}
	defer res.Body.Close()
	return readAnswer(res)
}

func (a Admin) transport(host string) *http.Transport {
	t := &http.Transport{
		DialContext: (&net.Dialer{Timeout: patience}).DialContext, DisableKeepAlives: true,
		TLSHandshakeTimeout: patience, ExpectContinueTimeout: patience,
	}
	if a.TLS != nil {
		t.TLSClientConfig = a.TLS(host)
	}
	return t
}

const adviceOnRights = "--auth must give an identity of admin.operators, or one that the client port allows everything"

var advice = map[int]string{
	http.StatusUnauthorized:       adviceOnRights,
	http.StatusForbidden:          adviceOnRights,
	http.StatusTooManyRequests:    "another restore is running, or Apache's server has had one within admin.rateLimiterIntervalInMS",
	http.StatusServiceUnavailable: "admin.restore.enabled is false",
}

type adminAnswer struct{ Command, Error, Version string }

func decodeAnswer(res *http.Response, command string) (a adminAnswer, err error) {
	if json.NewDecoder(io.LimitReader(res.Body, 64<<10)).Decode(&a) != nil || a.Command != command {
		err = fmt.Errorf("%s, but not from an admin server", res.Status)
		if res.StatusCode == http.StatusForbidden {
			err = fmt.Errorf("%w, or its admin.allowedHosts lacks this name", err)
		}
	}
	return a, err
}

func readAnswer(res *http.Response) (tryNext bool, err error) {
	answer, err := decodeAnswer(res, "restore")
	if err != nil {
		return false, err
	}
	switch code := res.StatusCode; {
	case code == http.StatusOK && answer.Error == "":
		return false, nil
	case code == http.StatusOK, code == http.StatusConflict: // it has no leader, or follows
		return true, errors.New(answer.Error)
	case code == http.StatusTooManyRequests && res.Header.Get("Retry-After") != "":
		return false, fmt.Errorf("%s: admin.rateLimiterIntervalInMS allows the next restore in %s s", res.Status, res.Header.Get("Retry-After"))
	default:
		return false, fmt.Errorf("%s: %s", res.Status, cmp.Or(advice[code], answer.Error))
	}
}
