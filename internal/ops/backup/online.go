// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"

	"paddock/internal/ops/control"
	"paddock/internal/ops/past"
	"paddock/internal/ops/progress"
	"paddock/internal/sys/vfs"
)

// RestoreOnline replaces the data of running servers by the tree at a moment. It tries them until one leads.
func RestoreOnline(ctx context.Context, from *past.Files, at past.Moment, to control.Admin) (past.Summary, error) {
	urls, err := to.URLs()
	if err != nil {
		return past.Summary{}, err
	}
	urls, failures := serving(ctx, to, urls)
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
		tryNext, err := post(ctx, to, from, u, path)
		if err == nil {
			return r, nil
		}
		if failures = errors.Join(failures, fmt.Errorf("%s: %w", u.Host, err)); !tryNext {
			break
		}
	}
	return r, failures
}

// serving returns the servers that serve, and the errors of the others. It returns none if one is
// Apache's: that would replace only its own tree, even as a follower, and report success.
func serving(ctx context.Context, a control.Admin, all []*url.URL) (urls []*url.URL, failures error) {
	for _, u := range all {
		switch err := a.Check(ctx, u); {
		case err == control.ErrNotPaddock:
			return nil, fmt.Errorf("%s is not paddock, so nothing was changed: stop the servers and use --to", u.Host)
		case err != nil:
			failures = errors.Join(failures, fmt.Errorf("%s: %w", u.Host, err))
		default:
			urls = append(urls, u)
		}
	}
	return urls, failures
}

// post sends a snapshot. tryNext reports that this server has restored nothing, and another may lead.
func post(ctx context.Context, a control.Admin, from *past.Files, u *url.URL, path string) (tryNext bool, err error) {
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
	err = a.Do(req, "restore", nil)
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "dial" {
		return true, err
	}
	switch r, refused := errors.AsType[*control.Refusal](err); {
	case err == nil:
		return false, nil
	case !refused:
		return false, fmt.Errorf("%v (the servers have either the old data or the restored data: repeat the command)", err)
	case r.Status == http.StatusOK, r.Status == http.StatusConflict: // it has no leader, or follows
		return true, r
	default:
		why := cmp.Or(advice[r.Status], r.Text)
		if r.RetryAfter != "" {
			why = "admin.rateLimiterIntervalInMS allows the next restore in " + r.RetryAfter + " s"
		}
		return false, fmt.Errorf("%d %s: %s", r.Status, http.StatusText(r.Status), why)
	}
}

var advice = map[int]string{
	http.StatusUnauthorized:       control.AdviceOnRights,
	http.StatusForbidden:          control.AdviceOnRights,
	http.StatusTooManyRequests:    "another restore is running, or Apache's server has had one within admin.rateLimiterIntervalInMS",
	http.StatusServiceUnavailable: "admin.restore.enabled is false",
}
