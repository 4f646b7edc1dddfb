// SPDX-License-Identifier: Apache-2.0

// Package recovery starts an ensemble again that has lost a majority for good. It records the operator's request
// in a survivor's files, and package descent does the rest (docs/internals/decisions/0025-a-successor-replaces-a-lineage.md).
//
// For a server that does not run, the command calls Stopped. A container runs its server all the time, so there the
// command calls Ask. The server calls Serve, and Prepare at its next start. They talk through a datadir.Mailbox.
//
// A recovery gives up writes. So a running server obeys only while the command runs, and only after syncLimit without a leader.
package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"paddock/internal/config"
	"paddock/internal/data/datadir"
	"paddock/internal/server/ensemble"
	"paddock/internal/sys/vfs"
)

const (
	// pollEvery is how often both sides look at the mailbox.
	pollEvery = 200 * time.Millisecond
	// waitLasts is longer than the restart and the election of a recovery for which all servers run.
	waitLasts = 10 * time.Second
)

// Ask posts a request, and waits until the server has answered or the timeout has passed. It returns the text for
// the operator. restore is that of datadir.Mailbox.Post. tell gets the server's reason for a wait that lasts.
func Ask(ctx context.Context, box datadir.Mailbox, r datadir.Request, restore func(dataDir string) error,
	timeout time.Duration, tell func(why string)) (string, error) {
	if restore != nil { // the server may refuse, so it is asked before the backup is downloaded
		trial := datadir.Request{Gone: r.Gone, DryRun: true}
		noBackup := func(string) error { return nil }
		if _, err := exchange(ctx, box, trial, noBackup, timeout, tell); err != nil {
			return "", err
		}
	}
	return exchange(ctx, box, r, restore, timeout, tell)
}

func exchange(ctx context.Context, box datadir.Mailbox, r datadir.Request, restore func(dataDir string) error,
	timeout time.Duration, tell func(why string)) (string, error) {
	if err := box.Post(r, restore); err != nil {
		return "", err
	}
	defer box.Withdraw()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var told string
	quietSince := time.Now()
	answered := poll(ctx, func() bool {
		box.Touch()
		mail := box.Read()
		switch {
		case mail.Waits == "":
			quietSince = time.Now()
		case mail.Waits != told && time.Since(quietSince) >= waitLasts:
			told = mail.Waits
			quietSince = time.Now()
			tell(told)
		}
		return !mail.Open
	})
	mail := box.Read()
	if !answered && mail.Taken && r.TakeBack {
		return "", fmt.Errorf("the server has not confirmed --take-back after %v: run the command again", timeout)
	}
	if !answered && mail.Taken {
		why := cmp.Or(mail.Waits, "see the server logs for the reason")
		return "", fmt.Errorf("the ensemble is not serving after %v, and this server is still waiting: %s", timeout, why)
	}
	if !answered && mail.Waits != "" {
		return "", fmt.Errorf("nothing was changed: %s", mail.Waits)
	}
	if !answered {
		return "", errors.New(`no "paddock container" server is running on this volume, or it has only just lost its leader: nothing was changed`)
	}
	refusal, plan, err := box.Result()
	switch {
	case err != nil:
		return "", fmt.Errorf("the result is unknown, "+
			"because another run of this command has replaced this request: %w", err)
	case refusal != "":
		return "", fmt.Errorf("nothing was changed: %s", refusal)
	}
	return cmp.Or(plan, "recovered: the ensemble serves"), nil
}

// Serve answers requests while the server of cfg runs. It returns false when ctx ends. It returns true if it has
// taken a request. The server must then stop and start again.
func Serve(ctx context.Context, box datadir.Mailbox, cfg *config.Config, health func() ensemble.Health, dial Dial) bool {
	served := time.Now()
	return poll(ctx, func() bool {
		h := health()
		if h.Serving {
			served = time.Now()
		}
		leaderless := time.Since(served) > cfg.SyncLimit()
		mail := box.Read()
		r := judge(mail, cfg, h, leaderless)
		givesVotersUp := !mail.TakeBack && (r.step == plan || r.step == take)
		if givesVotersUp {
			gone := slices.DeleteFunc(h.Membership.Voters(), isIn(listOf(cfg)))
			if err := checkSilent(ctx, dial, h.Membership, gone); err != nil {
				r = reply{answer, err.Error()}
			}
		}
		// After a failure to write, the next poll tries again.
		switch r.step {
		case answer:
			_ = box.Answer(r.text)
		case plan:
			if box.WritePlan(r.text) == nil {
				_ = box.Answer("")
			}
		case explain:
			_ = box.WriteWaits(r.text)
		case take:
			if !box.Read().Awaited { // the command was ended during the probes
				return false
			}
			return box.MarkTaken() == nil // a server that cannot mark the request must not stop
		}
		return false
	})
}

// Prepare changes the volume for a request that is taken, before the server starts. The configuration must then
// be loaded again, since it has the members. Prepare may be repeated.
func Prepare(box datadir.Mailbox, cfg *config.Config) error {
	mail := box.Read()
	if !mail.Taken { // the command has withdrawn it meanwhile, and its kind is no longer known
		return nil
	}
	if mail.TakeBack {
		_, err := forgetSuccessor(cfg, false, vfs.OS)
		return err
	}
	if mail.Backup {
		return box.InstallBackup(cfg.DataDir, cfg.DataLogDir)
	}
	if cfg.Ensemble.DesiredMembers == nil || mail.Forced { // a later start may have another list
		return nil
	}
	s, err := readSurvivor(cfg)
	if err != nil {
		return err
	}
	if err := s.request(vfs.OS, cmp.Or(s.former, cfg.Ensemble.Members)); err != nil {
		return err
	}
	return box.MarkForced()
}

// poll reports whether done held before ctx ended.
func poll(ctx context.Context, done func() bool) bool {
	for tick := time.Tick(pollEvery); !done(); {
		select {
		case <-ctx.Done():
			return false
		case <-tick:
		}
	}
	return true
}
