// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"

	"paddock/internal/config"
	"paddock/internal/container/image"
	"paddock/internal/ops/history/past"
	"paddock/internal/server/recovery"
)

// beginWithBackup obeys ZOO_RESTORE_FROM. It restores a standalone server at once. A member must first hear
// from the others that the ensemble is new, so for a member it returns the restore that may become due.
func (f serverFlags) beginWithBackup(ctx context.Context, cfg *config.Config, log *slog.Logger) (*recovery.FirstRestore, error) {
	if f.container == nil || f.container.Get(image.RestoreFrom) == "" {
		return nil, nil
	}
	from := f.container.Get(image.RestoreFrom)
	moment := cmp.Or(f.container.Get(image.RestoreAt), "now")
	var at past.Moment
	if err := at.Set(moment); err != nil {
		return nil, &exitError{2, fmt.Errorf("%s=%q: %w", image.RestoreAt, moment, err)}
	}
	if !f.container.MayBeFirstStart(cfg) {
		log.Info(image.RestoreFrom + " has no effect, since this is not the first start")
		return nil, nil
	}
	first := &recovery.FirstRestore{DataDir: cfg.DataDir, LogDir: cfg.DataLogDir, Log: log}
	first.Restore = func(ctx context.Context, dataDir string) error {
		restore := restoreFlags{from: &from, at: at, to: dataDir}
		return restore.run(ctx)
	}
	switch {
	case !cfg.Distributed():
		if err := first.BeforeStart(ctx); err != nil {
			return nil, &exitError{3, err}
		}
		return nil, nil
	case cfg.Ensemble.DesiredMembers == nil:
		return nil, &exitError{2, fmt.Errorf("%s needs members.managed, by which a member tells a new ensemble from a lost disk: "+
			"remove the variable, and use \"paddock restore --to\" if the ensemble is new", image.RestoreFrom)}
	}
	return first, nil
}
