// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"paddock/internal/data/datadir"
	"paddock/internal/sys/userdir"
	"paddock/internal/sys/vfs"
)

const (
	// These two are the alerts of docs/reference/metrics.md.
	spareRoom = 1 << 30 // bytes, beside two snapshots
	slowFlush = 100 * time.Millisecond

	snapshotsOfRoom = 16 // as docs/operate/sizing.md#disk advises

	leastRoom = 64 << 20 // bytes beside one snapshot: the default preAllocSize
	flushes   = 9        // in a measurement

	adviceSlowDisk = "Every write waits for an fsync. Give dataLogDir a faster disk, or one that nothing else uses."
)

// checkRoom checks the free space, as this machine or else the server reports it.
func (e *exam) checkRoom(s *server) {
	if s.cfg != nil {
		for _, dir := range slices.Compact([]string{s.cfg.DataDir, s.cfg.DataLogDir}) {
			if free, err := e.fs.Free(e.filesOf(dir)); err != nil {
				e.unchecked(s, "the free space is unknown: "+err.Error(), "disk")
			} else {
				e.judgeRoom(s, dir, free)
			}
		}
		return
	}
	for _, dir := range [][2]string{{"dataDir", "paddock_data_dir_free_bytes"}, {"dataLogDir", "paddock_log_dir_free_bytes"}} {
		free, ok := s.metrics[dir[1]]
		if !ok {
			e.unchecked(s, needsConfig, "disk")
			return
		}
		e.judgeRoom(s, dir[0], int64(free))
	}
}

// filesOf returns the directory whose disk gets the files of dataDir or dataLogDir. It may be a mount or a link.
func (e *exam) filesOf(dir string) string { return e.existing(datadir.Files(dir)) }

// existing returns dir, or the directory in which a new server would create it.
func (e *exam) existing(dir string) string {
	if _, err := e.fs.Stat(dir); errors.Is(err, fs.ErrNotExist) && filepath.Dir(dir) != dir {
		return e.existing(filepath.Dir(dir))
	}
	return dir
}

func (e *exam) judgeRoom(s *server, dir string, free int64) {
	snapshot := cmp.Or(s.snapshotSize, int64(s.metrics["approximate_data_size"]))
	level := warning
	if free < leastRoom+snapshot {
		level = failure
	}
	factor := int64(snapshotsOfRoom)
	if s.cfg != nil {
		factor = max(factor, 3*int64(s.cfg.SnapRetainCount)+1)
	}
	least := spareRoom + 2*snapshot
	want := max(least, factor*snapshot)
	switch {
	case free < least:
		e.find(level, "disk", s, "low disk space: the disk of %s is nearly full, with %d MiB free (at least %d MiB recommended)", dir, free>>20, want>>20).
			advise("Free up disk space, but do not delete transaction logs by hand. A server stops when its disk is full. " +
				adviceToFreeSpace(s))
	case free < want:
		e.find(note, "disk", s, "the disk of %s has %d MiB free, less than %d times a snapshot", dir, free>>20, factor).
			advise("Heavy writes can fill it before a purge frees space. See docs/operate/sizing.md#disk.")
	}
}

func adviceToFreeSpace(s *server) string {
	if s.cfg != nil && s.cfg.PurgeInterval == 0 {
		return "To remove old files automatically, set autopurge.purgeInterval."
	}
	return "Delete old* directories left by a wipe and backups that exist elsewhere, or grow the volume. " +
		"To shrink the log, restart the server, run paddock admin snapshot three times " +
		"with a write and a pause before each, and then paddock server cleanup zoo.cfg -n 3, which discards undo history."
}

// checkFlush measures the log's disk.
func (e *exam) checkFlush(s *server) {
	if e.skips("disk") {
		return
	}
	level := warning
	if s.state() == "down" {
		level = failure
	}
	dir := e.filesOf(s.cfg.DataLogDir)
	denied := e.reportDataAccess(s, level, s.cfg.DataDir) || e.reportDataAccess(s, level, s.cfg.DataLogDir)
	if denied {
		return
	}
	if free, err := e.fs.Free(dir); err == nil && free < leastRoom {
		e.unchecked(s, "fsync latency was not measured, because disk space is too low", "disk")
		return
	}
	mayBeServerUser := s.user().UID == os.Geteuid() || s.container != nil
	switch median, err := e.measureFlush(dir); {
	case errors.Is(err, fs.ErrPermission) && s.isStopped() && mayBeServerUser:
		advice := userdir.Describe(dir) + ". The server's user needs write access."
		if dir != datadir.Files(s.cfg.DataLogDir) { // creating version-2 could hide that the logs are missing
			advice = adviceUnmounted + advice
		}
		e.find(failure, "disk", s, "the server is down, and this user cannot write to %s", dir).advise(s.withCaveat(advice))
		e.unchecked(s, s.permissionHint(), "disk")
	case errors.Is(err, fs.ErrPermission):
		e.unchecked(s, "this user cannot write to "+dir+" (the server's user must): "+s.permissionHint(), "disk")
	case err != nil:
		e.find(failure, "disk", s, "a write in %s failed: %v", s.cfg.DataLogDir, err).
			advise("Free up disk space, remount the disk read-write, or replace it. Then start the server if it is down.")
	case median > slowFlush:
		e.find(warning, "disk", s, "the disk of %s is slow: a flush takes %v", s.cfg.DataLogDir, median.Round(time.Millisecond)).
			adviseAs(slowDisk, adviceSlowDisk)
	}
}

// measureFlush returns the median time to flush a page. Like a log, the file has its size beforehand.
func (e *exam) measureFlush(dir string) (time.Duration, error) {
	const page = 4096
	name := filepath.Join(dir, ".paddock-doctor-"+rand.Text())
	f, err := e.fs.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return 0, err
	}
	defer e.fs.Remove(name)
	defer f.Close()
	e.Progress.Start("measuring", flushes, "flushes")
	err = flush(f, flushes*page, 0)
	times := make([]time.Duration, flushes)
	for i := 0; i < flushes && err == nil; i++ {
		began := e.now()
		err = cmp.Or(flush(f, page, i*page), e.ctx.Err())
		times[i] = e.now().Sub(began)
		e.Progress.Add(1)
	}
	slices.Sort(times)
	return times[flushes/2], err
}

// flush writes random bytes, because some file systems do not store zeros.
func flush(f vfs.File, size, offset int) error {
	data := make([]byte, size)
	rand.Read(data)
	if _, err := f.WriteAt(data, int64(offset)); err != nil {
		return err
	}
	return f.Datasync()
}

// checkServerFlushes judges the server's own measurement. A long healthy past dilutes the mean,
// so it prefers the recent median, which needs the Prometheus provider.
func (e *exam) checkServerFlushes(s *server) {
	n := s.metrics["cnt_fsynctime"]
	ms, which := s.metrics["sum_fsynctime"]/n, fmt.Sprintf("%.0f", n)
	if median, ok := s.metrics[`fsynctime{quantile="0.5"}`]; ok && median >= 0 { // NaN on an idle server
		ms, which = median, "recent"
	}
	reported := s.cfg != nil && e.hasKind(slowDisk) // by checkFlush
	if n >= flushes && ms > float64(slowFlush.Milliseconds()) && !reported {
		e.find(warning, "disk", s, "the log's disk is slow: the server's %s flushes took %.0f ms on average", which, ms).
			adviseAs(slowDisk, adviceSlowDisk)
	}
}
