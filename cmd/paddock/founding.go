// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"paddock/internal/config"
	"paddock/internal/sys/vfs"
)

// A record says whether an ensemble of a container's installation has served.
type record interface {
	MayFound(ctx context.Context, dataDir, logDir string) (bool, error)
	RecordFounded(context.Context) error
}

// settleMembers completes cfg with what only a start may find out. It reports whether r, which may be nil,
// has yet to be written.
func settleMembers(ctx context.Context, cfg *config.Config, r record, log *slog.Logger) (unrecorded bool, err error) {
	e := &cfg.Ensemble
	if unrecorded = r != nil && e.MayBootstrap && cfg.Distributed(); unrecorded {
		wait, cancel := context.WithTimeout(ctx, lookupTime) // a pod's rights may come after the pod
		defer cancel()
		var said string
		poll(wait, func() bool {
			if e.MayBootstrap, err = r.MayFound(ctx, cfg.DataDir, cfg.DataLogDir); err == nil {
				return true
			}
			err = fmt.Errorf("this server has no data, and could not record the start of a new ensemble: "+
				"remove the cause, or set members.found=false if the ensemble exists: %w", err)
			if err.Error() != said {
				said = err.Error()
				log.Warn(said)
			}
			return false
		})
		if err != nil {
			return false, err
		}
	}
	warning, err := cfg.SettleMembers(vfs.OS)
	if warning != "" {
		log.Warn(warning)
	}
	return unrecorded, err
}

// recordFounding writes the record once the ensemble serves, until that has worked.
func recordFounding(ctx context.Context, serves func() bool, r record, log *slog.Logger) {
	for pause, warned := time.Second, false; poll(ctx, serves); pause = min(2*pause, time.Minute) {
		err := r.RecordFounded(ctx)
		if err == nil || ctx.Err() != nil {
			return
		}
		if !warned {
			log.Warn("there is no record yet that this ensemble has served: remove the cause, or set members.found=false", "err", err)
		}
		warned = true
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
	}
}
