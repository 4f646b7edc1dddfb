// SPDX-License-Identifier: Apache-2.0

package chains

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"syscall"
	"time"

	"paddock/internal/ops/history/backup"
	"paddock/internal/ops/history/manifest"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/store"
	"paddock/internal/sys/dirlock"
	"paddock/internal/sys/duration"
)

// Options describe one run.
type Options struct {
	backup.Options
	// Unattended begins a new history if the server continues none in the target. Otherwise that is an error,
	// and a directory gets no chain because of its age.
	Unattended bool
	Mount      *Mount // shared by the runs of a schedule; may be nil
}

// A Report says what a run has done. It is valid after an error too.
type Report struct {
	Added    []Added
	Removed  []string // the paths of chains
	Warnings []string
	Others   int // the histories of other ensembles in the target; valid if something was added
}

// Added is what a run has added to a chain.
type Added struct {
	Chain string // its path
	Alone bool   // it is at the top of a directory without other chains, and the run is not unattended
	backup.Result
}

// A run is one call of Run.
type run struct {
	Options
	Report
	store  store.Store
	dir    bool   // the store is a directory, and this run holds its lock
	device string // of the directory, when the run began
	own    string // the name of a chain of the server; "" while none is known
}

// Run continues the server's last chain in s, begins a new one if that is due or needed, and removes its old ones.
func Run(ctx context.Context, s store.Store, opt Options) (Report, error) {
	r := &run{Options: opt, store: s}
	r.Mount = cmp.Or(r.Mount, new(Mount))
	if _, r.dir = s.(store.Dir); r.dir {
		if err := r.Mount.check(ctx, s); err != nil { // before the lock creates the directory
			return Report{}, err
		}
		unlock, err := lockDir(ctx, s.Path(""))
		if err != nil {
			return Report{}, err
		}
		defer unlock()
		r.device = nearestDevice(s.Path(""))
	}
	err := r.addPatiently(ctx)
	if len(r.Added) > 0 || r.dir && ctx.Err() == nil {
		// Old chains outlast a time of failures, unless they are its cause.
		expire := r.KeepFor > 0 && (len(r.Added) > 0 || errors.Is(err, syscall.ENOSPC))
		pruneErr := r.tidy(ctx, expire)
		if expire && errors.Is(pruneErr, store.ErrRefused) {
			pruneErr = fmt.Errorf("%w; to let the bucket expire them, leave out --keep-for", pruneErr)
		}
		if pruneErr != nil {
			err = errors.Join(err, fmt.Errorf("failed to delete old backup chains: %w", pruneErr))
		}
	}
	return r.Report, err
}

// lockDir waits for other runs, such as that of another ensemble which cron starts in the same minute.
func lockDir(ctx context.Context, dir string) (unlock func(), err error) {
	const patience, pause = 10 * time.Minute, 250 * time.Millisecond
	for began := time.Now(); ; {
		unlock, err = backup.Claim(dir)
		if !errors.Is(err, dirlock.ErrInUse) || time.Since(began) > patience {
			return unlock, err
		}
		if !duration.Sleep(ctx, pause) {
			return nil, ctx.Err()
		}
	}
}

// lag is how long a run waits for a member that may only be behind the one that the last run has copied.
const lag = time.Second

// addPatiently tries again if another run may be the cause of a failure.
func (r *run) addPatiently(ctx context.Context) error {
	const attempts = 5
	for i, waited := 1, false; ; i++ {
		err := r.add(ctx, waited)
		switch {
		case !waited && (errors.Is(err, backup.ErrOtherHistory) || errors.Is(err, backup.ErrLags)):
			if waited = true; !duration.Sleep(ctx, lag) {
				return ctx.Err()
			}
		case !errors.Is(err, store.ErrChanged) && !errors.Is(err, errVanished) || i >= attempts:
			return err
		}
	}
}

// add begins no new line before the run has waited for a member that lags.
func (r *run) add(ctx context.Context, waited bool) error {
	t, err := survey(ctx, r.store)
	if err != nil {
		return err
	}
	if err := r.Mount.check(ctx, r.store); err != nil { // the volume may have gone during the last attempt
		return err
	}
	if t, err = r.adoptTop(ctx, t); err != nil {
		return err
	}
	switch {
	case len(t.lines) == 0 && r.isPlain():
		return r.beginTop(ctx, t)
	case len(t.lines) == 0:
		return r.beginChain(ctx, t, "", nil)
	}
	own, err := t.ownLine(ctx, r.Options.Options)
	if err != nil {
		return err
	}
	if own != nil {
		r.own = own.newest().name
		err = r.continueLine(ctx, t, own)
		if !errors.Is(err, backup.ErrOtherHistory) {
			return err
		}
	}
	if !waited {
		return backup.ErrOtherHistory
	}
	return r.beginLine(ctx, t)
}

// isPlain reports whether the run keeps to one chain while it can. Nothing expires, so more would fill the disk.
func (r *run) isPlain() bool { return r.dir && !r.Unattended }

// continueLine adds to the last chain of own, and begins the next one if that is due or needed.
func (r *run) continueLine(ctx context.Context, t *target, own *line) error {
	superseded := t.historyOf(own).last() != own
	if superseded && r.isStopped() { // its next chain would be the newest, and a restore would give the old data
		return fmt.Errorf("the server is stopped, and another server has continued its backup series in %s: "+
			"stop this backup job, or give it another destination", t.top)
	}
	notes, err := t.notesOnOthers(ctx, r.Options.Options, own)
	if err != nil {
		return err
	}
	r.Alive = own.head.LastAlive()
	last := own.newest()
	err = last.load(ctx)
	if err == nil && !r.dir { // ToDir checks a directory, and pauses for the server
		err = last.checkRestorable(ctx)
	}
	if err == nil {
		// This comes before a new chain too, so that no moment falls between the two.
		err = r.extend(ctx, last)
	}
	if flaw, ok := errors.AsType[*manifest.Flaw](err); ok {
		err = damage{flaw}
	}
	badLogs := past.IsDamage(err) || errors.Is(err, past.ErrDigest)
	gap := errors.Is(err, backup.ErrGap) || r.Newest && badLogs
	switch {
	case isDamage(err) && last.gone(ctx):
		return fmt.Errorf("%s %w", last, errVanished)
	case isDamage(err), isArchived(err):
		r.warnf("starting a new chain with a full backup: %v", err)
	case gap && superseded:
		// A member that was away still has its logs from before a restore. Its data does not belong into that line.
		return backup.ErrOtherHistory
	case gap:
		r.warnf("starting a new chain with a full backup: %v", err)
		return r.crossGap(ctx, t, own, notes)
	case err != nil:
		return err
	case r.isPlain(), time.Since(last.begun).Abs() < r.span():
		return last.addNotes(ctx, notes)
	default:
		r.Since = last.begun // so any period of one span lies in one chain, as undo needs it
	}
	return r.beginChain(ctx, t, own.name, slices.Concat(notes, t.inherited(own), []string{follows + last.name}))
}

func (r *run) isStopped() bool {
	if r.Srvr == nil {
		return false
	}
	_, err := r.Srvr()
	return backup.IsStopped(err)
}

// crossGap begins a chain with these notes in own. But if the gap in the server's logs is a restore from another
// history in the target, it begins a line of that one. That is how a new cluster gets the data of a lost one.
func (r *run) crossGap(ctx context.Context, t *target, own *line, notes []string) error {
	if len(t.others(own)) > 0 {
		start, err := backup.StartOf(ctx, r.Options.Options)
		if err != nil {
			return err
		}
		claims, err := descent{start, r.Options.Options, own}.claims(ctx, t)
		if err != nil {
			return err
		}
		leavesOwn := func(c claim) bool { return c.kind == replaces && c.chain == own.newest().name }
		if _, hasParent := parentIn(claims); hasParent && slices.ContainsFunc(claims, leavesOwn) {
			return r.beginClaiming(ctx, t, claims)
		}
	}
	return r.beginChain(ctx, t, own.name, slices.Concat(notes, t.inherited(own)))
}

// beginLine begins a chain for a server whose logs continue none in the target.
func (r *run) beginLine(ctx context.Context, t *target) error {
	start, err := backup.StartOf(ctx, r.Options.Options)
	if err != nil {
		return err
	}
	d := descent{Start: start, server: r.Options.Options}
	if err := d.lags(t); err != nil {
		return err
	}
	claims, err := d.claims(ctx, t)
	if err != nil {
		return err
	}
	newest := t.all[len(t.all)-1]
	parent, hasParent := parentIn(claims)
	switch {
	case hasParent:
		r.warnf("starting a new chain with a full backup: "+
			"no transaction log follows on from %s (normal after a restore), so point-in-time restore may have a gap"+
			"; if the server has purged that log, back up more often",
			r.store.Path(parent))
	case len(claims) < len(t.unarchived()) && !r.Unattended:
		return fmt.Errorf("%w: no backup chain in %s can be extended (if the server was restored or wiped, "+
			"back up to a new destination, or use --keep-for)",
			backup.ErrOtherHistory, t.top)
	case isDamage(newest.load(ctx)) && !newest.unfinished(), newest.archived:
		r.warnf("starting a new chain with a full backup: %v", newest.load(ctx))
	default:
		r.warnf("starting a new chain with a full backup: the server's data matches no backup chain in %s; "+
			"the server was restored or wiped, or belongs to another ensemble", t.top)
	}
	return r.beginClaiming(ctx, t, claims)
}

// beginClaiming begins a line with these claims.
func (r *run) beginClaiming(ctx context.Context, t *target, claims []claim) error {
	notes := notesOf(claims)
	if parent, ok := parentIn(claims); ok {
		notes = append(notes, t.inherited(lineOf(t.lines, parent))...)
	}
	return r.beginChain(ctx, t, "", notes)
}

// beginChain begins a chain with these notes in a line. The line "" is a new one.
func (r *run) beginChain(ctx context.Context, t *target, line string, notes []string) error {
	next := &chain{store: r.store, number: 1}
	if n := len(t.all); n > 0 {
		next.number += t.all[n-1].number
	}
	next.name = fmt.Sprintf("%06d-%s-%04x", next.number, time.Now().UTC().Format(timeLayout), rand.N(1<<16))
	notes = append(notes, historyNote+cmp.Or(line, next.name))
	next.planned = slices.Compact(slices.Sorted(slices.Values(notes)))
	return r.extend(ctx, next)
}

func (r *run) warnf(format string, args ...any) {
	r.Warnings = append(r.Warnings, fmt.Sprintf(format, args...))
}

// span returns the age at which a chain gets a successor. Chains are removed whole, so it is also how
// much longer than KeepFor a moment may be kept.
func (r *run) span() time.Duration {
	const day, chains = 24 * time.Hour, 7
	if r.KeepFor == 0 {
		return day
	}
	return min(day, r.KeepFor/chains)
}

func (r *run) extend(ctx context.Context, c *chain) (err error) {
	added, opt := Added{Chain: c.String()}, r.Options.Options
	added.Alone = r.isPlain() && c.name == topName && !c.beside
	opt.Newest = opt.Newest && c.Manifest == nil // an increment skips no log
	if !r.dir {
		added.Result, err = c.upload(ctx, opt)
	} else if c.Manifest != nil {
		added.Result, err = backup.ToDir(ctx, opt, r.store.Path(c.folder()))
	} else if err = c.begin(ctx); err == nil {
		added.Result, err = backup.ToDir(ctx, opt, r.store.Path(c.folder()))
	}
	if err != nil {
		return err
	}
	// Beside a manifest the marker means nothing. A later run tries again, unless its key may lack the right.
	mayDelete := r.dir || r.KeepFor > 0
	if c.Manifest == nil || (c.has(marker) && mayDelete) {
		r.store.Delete(ctx, c.key(marker))
	}
	r.own = c.name
	if r.dir {
		*r.Mount = Mount{c.name, r.device}
	}
	r.Added, r.Warnings = append(r.Added, added), append(r.Warnings, added.Warnings...)
	return nil
}
