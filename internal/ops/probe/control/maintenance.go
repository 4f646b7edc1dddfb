// SPDX-License-Identifier: Apache-2.0

package control

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"time"

	"paddock/internal/config"
)

// snapshotTimeout allows for a large tree on a slow disk.
const snapshotTimeout = 10 * time.Minute

// SetLogLevel changes the log level of all servers until they restart.
func (a Admin) SetLogLevel(ctx context.Context, level slog.Level) ([]Settings, error) {
	return a.each(ctx, answerTime, func(ctx context.Context, a Admin, u *url.URL, s *Settings) error {
		_, err := a.proofPlace(ctx, u) // unlike Stats, this identifies paddock even without a quorum
		if err != nil {
			return err
		}
		route := url.URL{Scheme: u.Scheme, Host: u.Host, Path: "/loglevel"}
		req, err := http.NewRequestWithContext(ctx, http.MethodPut, route.String(), strings.NewReader(level.String()))
		if err != nil {
			return err
		}
		req.Header.Set("Authorization", a.Authorization)
		s.Settings = []config.Setting{{Key: "log.level", Value: level.String(), Origin: "PUT /loglevel"}}
		if !a.AsOwner {
			return a.do(req, plainText, nil)
		}
		return a.doAsOwner(u, req, plainText, nil)
	})
}

// Snapshot makes all servers write a snapshot to their data directories. The results name those that succeeded.
func (a Admin) Snapshot(ctx context.Context) ([]Settings, error) {
	return a.each(ctx, snapshotTimeout, func(ctx context.Context, a Admin, u *url.URL, _ *Settings) error {
		_, err := a.Stats(ctx, u)
		if err != nil {
			return err
		}
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, u.JoinPath("snapshot").String()+"?streaming=false", nil)
		if err != nil {
			return err
		}
		req.Header.Set("Authorization", a.Authorization)
		err = a.Do(req, "snapshot", nil)
		r, refused := errors.AsType[*Refusal](err)
		switch {
		case refused && r.Status == http.StatusTooManyRequests:
			return fmt.Errorf("%w: a snapshot is in progress, or admin.rateLimiterIntervalInMS has not passed since the last one", err)
		case refused && r.Status == http.StatusServiceUnavailable && r.Text == "":
			return errors.New("admin.snapshot.enabled is false")
		}
		return err
	})
}
