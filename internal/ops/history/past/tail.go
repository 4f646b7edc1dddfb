// SPDX-License-Identifier: Apache-2.0

package past

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"paddock/internal/data/storage"
	"paddock/proto"
)

// ErrBehind means that the files do not have a committed transaction, or not yet.
var ErrBehind = errors.New("the transaction logs lack the server's last transaction")

// A Tail reads the committed changes from logs that grow. It reads each part of a log once.
type Tail struct {
	since    proto.Zxid // the changes up to it have been passed on
	previous proto.Zxid
	walker   walker
	reader   changeReader
}

// Tail returns a reader of the changes after a transaction. It ends with ctx.
func (f *Files) Tail(ctx context.Context, since proto.Zxid) *Tail {
	l := &listing{Files: f, ctx: ctx}
	return &Tail{since: since, walker: walker{listing: l}, reader: changeReader{listing: l}}
}

// Advance calls each with the changes of every transaction up to z, which a server has reported as
// committed. They are valid during the call. After ErrBehind the caller may try again. After
// ErrNotCovered, which means that changes are missing, or any other error, it may not.
func (t *Tail) Advance(z proto.Zxid, each func([]Change) error) error {
	w := &t.walker
	if z < t.since || z == w.at.Zxid {
		return nil
	}
	member, err := t.checkEpoch(z)
	if err != nil {
		return err
	}
	w.limit, w.each = z, func(s step) error { return t.step(s, each) }
	if w.log != "" {
		err = w.readLog(w.log)
	}
	if err == nil && w.at.Zxid < z {
		err = t.readNewLogs()
	}
	if err == nil && w.at.Zxid < z && z.Counter() != 0 {
		err = t.checkSnapshots(z)
	}
	switch {
	case err != nil && err != errStop:
		return cmp.Or(w.ctx.Err(), err)
	case w.at.Zxid == z:
	case member && z.Counter() == 0 && w.damaged == nil: // an epoch begins without a transaction
		if i := slices.IndexFunc(w.ahead, func(f storage.File) bool { return f.Zxid > w.at.Zxid && f.Zxid < z }); i >= 0 {
			return t.missing(w.ahead[i].Zxid)
		}
		return nil // t.since stays, so that the next transaction shows any gap
	case err == errStop: // they have later transactions
		return t.missing(z)
	default:
		return fmt.Errorf("%w, %s", ErrBehind, z)
	}
	t.since = z
	return nil
}

// Zxid returns the last transaction that Advance has read.
func (t *Tail) Zxid() proto.Zxid { return t.walker.at.Zxid }

// Previous returns the transaction before the last one whose changes Advance has passed on.
func (t *Tail) Previous() proto.Zxid { return t.previous }

// checkEpoch makes sure that the log has no proposals before z that the ensemble has dropped.
// A member drops them before it saves the epoch of a new leader.
func (t *Tail) checkEpoch(z proto.Zxid) (member bool, err error) {
	src, err := t.walker.Source(t.walker.ctx)
	if err != nil {
		return false, err
	}
	epoch, err := src.ReadEpoch(storage.CurrentEpoch)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err == nil && epoch < int64(z.Epoch()) {
		err = fmt.Errorf("%w, %s", ErrBehind, z)
	}
	return true, err
}

func (t *Tail) readNewLogs() error {
	w := &t.walker
	l, err := w.list(w.ctx)
	if err != nil {
		return err
	}
	*w.listing, w.ahead = *l, l.snapshots
	logs := l.logs
	if w.log == "" {
		logs = w.skipLogs(AtZxid(t.since))
	} else if i := slices.IndexFunc(logs, func(f storage.File) bool { return f.Path == w.log }); i >= 0 {
		logs = logs[i:] // it may have grown before the next one began
	}
	for _, f := range logs {
		if err := w.readLog(f.Path); err != nil {
			return err
		}
	}
	return nil
}

// checkSnapshots notices a member that has got z in a snapshot from its leader. Its logs will never
// have z, so the caller must not wait for them.
func (t *Tail) checkSnapshots(z proto.Zxid) error {
	w := &t.walker
	i := slices.IndexFunc(w.ahead, func(f storage.File) bool { return f.Zxid >= z })
	switch {
	case i < 0:
		return nil
	case w.ahead[i].Zxid == t.since: // no change is wanted yet
		return w.snapshotsBefore(Point{Zxid: z + 1})
	}
	return t.missing(z)
}

func (t *Tail) step(s step, each func([]Change) error) error {
	wanted := s.to.Zxid > t.since
	changes := t.reader.changes(s, wanted)
	switch {
	case !wanted:
	case s.gap, s.from.Zxid < t.since && t.since.Counter() != 0: // the second: no such transaction was committed
		return t.missing(s.to.Zxid)
	default:
		t.previous, t.since = s.from.Zxid, s.to.Zxid
		if err := each(changes); err != nil {
			return err
		}
	}
	if s.to.Zxid == t.walker.limit {
		return errStop // spares a look at the zeros after the last entry
	}
	return nil
}

func (t *Tail) missing(z proto.Zxid) error {
	return fmt.Errorf("%w the changes from %s to %s", ErrNotCovered, t.since, z)
}
