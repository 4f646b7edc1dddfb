// SPDX-License-Identifier: Apache-2.0

package backupmodel

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"paddock/internal/config"
	"paddock/internal/ops/history/backup"
	"paddock/internal/ops/history/chains"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/probe/control"
	"paddock/internal/test/testnet"
	"paddock/internal/web/adminhttp"
)

// A request holds the flags of paddock restore.
type request struct {
	series string    // the name of a chain, or "" to name none
	at     time.Time // zero for the latest state
}

func (r request) String() string {
	return fmt.Sprintf("a restore of DEST@%s to %s", r.series, stamp(r.at))
}

// open does what paddock restore does with --from and --at.
func (w *world) open(r request) (files *past.Files, at past.Moment, err error) {
	from := w.destination
	if r.series != "" {
		from += "@" + r.series
	}
	if !r.at.IsZero() {
		at = past.AtTime(r.at)
	}
	if chains.In(from) {
		files, err = (&chains.Source{Name: from}).Open(w.Context(), at, at)
	} else {
		files, err = past.Open(from)
	}
	if err == nil {
		files.Memory.Available = plenty
	}
	return files, at, err
}

// rehearse makes a dry run, which builds the tree and reports its digest. It fails the test unless that is the
// digest of an allowed state, which it returns. An error is the restore's refusal.
func (w *world) rehearse(r request, allowed []outcome) (outcome, error) {
	w.Helper()
	files, at, err := w.open(r)
	var done backup.Restore
	if err == nil {
		opt := backup.RestoreOptions{DryRun: true, ExpireSessions: true}
		done, err = backup.RestoreDir(w.Context(), files, at, w.scratch, "", opt)
	}
	if errors.Is(err, chains.ErrSeveralHistories) {
		w.counts[askedName]++
		return outcome{}, err
	}
	if err != nil {
		w.counts[refused]++
		return outcome{}, err
	}
	i := slices.IndexFunc(allowed, func(o outcome) bool { return o.digest == done.Digest })
	if i < 0 {
		w.Fatalf("%s gives %s of %s, which is %s; want one of %v",
			r, done.Point, files, w.describe(done.Digest), allowed)
	}
	w.counts[allowed[i].kind]++
	return allowed[i], nil
}

func (w *world) describe(digest uint64) string {
	for _, c := range w.clusters() {
		if i := slices.IndexFunc(c.states, func(s state) bool { return s.digest == digest }); i >= 0 {
			return outcome{c.states[i], c, "first held"}.String()
		}
	}
	return "a tree that never existed"
}

// check tests the promise. Of an unchanged destination, it restores only the times that are new.
func (w *world) check() {
	if len(w.runs) == 0 {
		return
	}
	if w.changed {
		w.checkRuns()
		w.changed, w.checked = false, 0
	}
	for _, at := range w.times[w.checked:] {
		for _, c := range w.clusters() {
			if series, ok := w.seriesOf(c); ok {
				w.rehearse(request{series, at}, w.allowedAt(c, at)) // it may refuse
			}
		}
	}
	w.checked = len(w.times)
}

// seriesOf returns how the operator of c names its backups: not at all, while no other cluster has any.
func (w *world) seriesOf(c *cluster) (series string, ok bool) {
	if c == w.runs[0].cluster && !w.shared() {
		return "", true
	}
	if last := w.lastSuccess(c); last != nil {
		return last.chain, true
	}
	return "", false
}

// checkRuns restores what must be restorable: the first and the last run of each cluster that retention must keep.
func (w *world) checkRuns() {
	for _, c := range w.clusters() {
		kept := w.keptRuns(c)
		if len(kept) == 0 {
			continue
		}
		series, _ := w.seriesOf(c)
		w.mustRestore(request{series: series}, w.allowedLatest(c))
		for _, r := range slices.Compact([]*run{kept[0], kept[len(kept)-1]}) {
			// A time at which a new cluster was still empty is refused, because it is usually a typing error.
			if c.between(r.began, r.began)[0].znodes != nil {
				w.mustRestore(request{r.chain, r.began}, w.allowedAt(c, r.began))
			}
		}
	}
	if first := w.runs[0].cluster; w.shared() || !w.hasBackup(first) {
		w.rehearse(request{}, w.allowedLatest(first)) // it may refuse
	}
}

func (w *world) mustRestore(r request, allowed []outcome) {
	w.Helper()
	if _, err := w.rehearse(r, allowed); err != nil {
		w.Fatalf("%s is refused, although a backup succeeded then: %v", r, err)
	}
}

// A restorer replaces the data of a cluster.
type restorer func(*cluster, request)

// restore gives c the data of a backup of source: that of a recorded time if it has one, or else the latest.
func (w *world) restore(c, source *cluster, replace restorer) {
	r := request{series: w.lastSuccess(source).chain}
	want, err := w.rehearse(r, w.allowedLatest(source))
	w.must(err)
	if len(w.times) > 0 && w.oneIn(2) {
		earlier := request{r.series, pick(w, w.times)}
		if found, err := w.rehearse(earlier, w.allowedAt(source, earlier.at)); err == nil {
			r, want = earlier, found
		}
	}
	w.note("  %s: %s", r, want)
	replace(c, r)
	c.record(want.znodes)
	if got := c.states[len(c.states)-1]; got.digest != want.digest {
		w.Fatalf("after %s, the servers have %s, want %s", r, w.describe(got.digest), want)
	}
	c.gaps++
	w.related = w.related || c != source
	w.recordTime()
}

// offline wipes all servers and restores one, as the manual says.
func (w *world) offline(c *cluster, r request) {
	for _, s := range c.servers {
		c.wipe(s)
	}
	files, at, err := w.open(r)
	w.must(err)
	first := pick(w, c.servers)
	_, err = backup.RestoreDir(w.Context(), files, at, first.DataDir, "", backup.RestoreOptions{ExpireSessions: true})
	w.must(err)
	c.settle()
	w.must(first.Start())
	c.start()
}

func (w *world) online(c *cluster, r request) {
	leader := c.leader()
	cfg, err := config.Load(config.Source{File: leader.ConfigFile()})
	w.must(err)
	cfg.Admin.Port = testnet.Of(w.T).Port()
	silent := slog.New(slog.DiscardHandler)
	admin, err := adminhttp.StartOn(testnet.ListenFunc(w.T), leader.Local(), cfg, silent, new(slog.LevelVar))
	w.must(err)
	defer admin.Close()

	files, at, err := w.open(r)
	w.must(err)
	to := control.Admin{Dial: testnet.NetDial(w.T), Authorization: "ip"}
	to.Servers = []string{fmt.Sprint("127.0.0.1:", cfg.Admin.Port)}
	_, err = backup.RestoreOnline(w.Context(), files, at, to, backup.RestoreOptions{ExpireSessions: true})
	w.must(err)
	c.settle()
	c.leader()
}
