// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"runtime/debug"
	"time"

	"github.com/spf13/cobra"

	"paddock/internal/cli/output"
	"paddock/internal/observe/logging"
	"paddock/internal/ops/history/backup"
	"paddock/internal/ops/history/chains"
	"paddock/internal/ops/history/store"
	"paddock/internal/sys/duration"
	"paddock/internal/sys/userdir"
	"paddock/internal/web/exporter"
)

// scheduleFlags are the flags of paddock backup that repeat backups and expire them.
type scheduleFlags struct {
	every, keepFor time.Duration
	metrics        string
	dryRun         bool
	mount          *chains.Mount // nil without --every
}

func (s *scheduleFlags) define(cmd *cobra.Command) {
	f := cmd.Flags()
	f.Func("every", "keep running, and back up at this `INTERVAL`, such as 1h", atLeastASecond(&s.every))
	f.Func("keep-for", "delete backup chains older than this `DURATION`, such as 7d (default: none)", atLeastASecond(&s.keepFor))
	f.BoolVarP(&s.dryRun, "dry-run", "n", false, "with --keep-for: only print the chains that would be deleted")
	f.StringVar(&s.metrics, "metrics", "", "with --every: serve backup age as a Prometheus metric on `HOST:PORT`")
}

func atLeastASecond(d *time.Duration) func(string) error {
	return func(text string) (err error) {
		if *d, err = duration.Parse(text); err != nil || *d < time.Second {
			return errors.New("want at least 1s, such as 90m or 7d")
		}
		return nil
	}
}

func (s *scheduleFlags) given() bool { return s.every > 0 || s.keepFor > 0 }

func (s *scheduleFlags) check(from, to string) error {
	switch {
	case s.given() && to == "-":
		return errors.New("--every and --keep-for need a directory or s3://BUCKET/PREFIX")
	case s.every > 0 && from == "-":
		return errors.New("--every cannot be combined with --from -, because standard input can be read only once")
	case s.every == 0 && s.metrics != "":
		return errors.New("--metrics needs --every")
	case s.dryRun && s.keepFor == 0:
		return errors.New("--dry-run needs --keep-for: without it a backup removes nothing")
	case s.keepFor > 0 && s.keepFor < s.every:
		return errors.New("--keep-for is shorter than --every")
	}
	return nil
}

// toChains makes one run, or keeps running.
func (b *backupFlags) toChains(ctx context.Context, to string) error {
	target, err := store.Open(ctx, to)
	if err != nil {
		return err
	}
	if b.schedule.dryRun {
		limit := time.Now().Add(-b.schedule.keepFor)
		old, err := chains.Expired(ctx, target, limit, func() (backup.Options, error) {
			err := b.openServer(ctx)
			return b.Options, err
		})
		if err != nil {
			return err
		}
		return output.Expired(os.Stdout, b.json, to, limit, old)
	}
	if b.schedule.every == 0 {
		r, err := b.runChains(ctx, to)
		for _, text := range r.Warnings {
			printWarning(text)
		}
		if len(r.Added) > 0 && ctx.Err() != nil {
			err = errors.New("interrupted after the backup was made")
		}
		printErr := output.Chains(os.Stdout, b.json, r) // a run that fails may have added or removed something
		return cmp.Or(err, printErr)
	}
	// Failed runs are repeated, since the server and the store may start later. These faults would stay.
	if err := load(b.conn); err != nil {
		return err
	}
	schedule := chains.Schedule{Interval: b.schedule.every}
	b.schedule.mount = new(chains.Mount)
	log := slog.New(slog.NewTextHandler(logging.Stderr(), nil))
	if b.schedule.metrics != "" {
		port, err := exporter.ServeBackups(b.schedule.metrics, schedule.Status, log)
		if err != nil {
			return fmt.Errorf("--metrics: %w", err)
		}
		defer port.Close()
		log.Info("exporting metrics", "url", "http://"+port.Addr().String()+"/metrics")
	}
	schedule.Recall(ctx, target)
	run := func() (chains.Report, error) { return b.runChains(ctx, to) }
	schedule.Repeat(ctx, run, func(r chains.Report, err error) {
		for _, text := range r.Warnings {
			log.Warn(text)
		}
		printErr := output.Chains(os.Stdout, b.json, r)
		if err := cmp.Or(err, printErr); err != nil {
			age := "unknown"
			if last := schedule.Status().LastSuccess; !last.IsZero() {
				age = time.Since(last).Round(time.Second).String()
			}
			log.Error("backup failed; will retry", "err", b.conn.Explain(userdir.Explain(err)), "last_success_age", age)
		}
		debug.FreeOSMemory() // the process idles beside the server
	})
	return nil
}

// runChains reads all settings anew, since keys and certificates are replaced while a schedule runs.
func (b *backupFlags) runChains(ctx context.Context, to string) (chains.Report, error) {
	target, err := store.Open(ctx, to)
	if err != nil {
		return chains.Report{}, err
	}
	run := *b
	err = run.openServer(ctx)
	b.source = run.source
	if err != nil {
		return chains.Report{}, err
	}
	announceNewDestination(to)
	run.KeepFor = b.schedule.keepFor
	opt := chains.Options{Options: run.Options, Unattended: b.schedule.given(), Mount: b.schedule.mount}
	return chains.Run(ctx, target, opt)
}

// verifyChains goes on after a chain that fails: the others may be what is left.
func verifyChains(ctx context.Context, from string, json bool) error {
	source := chains.Source{Name: from, Warn: printWarning}
	backups, all := source.Backups(ctx)
	for i, b := range backups {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := output.Chain(os.Stdout, json, b.Path); err != nil {
			return err
		}
		if err := verifyBackup(ctx, b.Path, json); err != nil && i < len(backups)-1 && source.Gone(ctx, b.Path) {
			printWarning(b.Path + " was removed during the check")
		} else {
			all = errors.Join(all, cmp.Or(b.Lost, err))
		}
		runtime.GC() // closes the download, which frees its room
	}
	return all
}
