// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/ops/evidence"
	"paddock/internal/ops/probe/words"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

var errNotLogged = errors.New("the transaction logs lack the server's last transaction")

// ErrLags means that a member is behind a backup of its own ensemble.
var ErrLags = errors.New("this server is behind the server that the last backup was taken from")

// ErrNoAddress is the error of an Options.Srvr that does not know the server.
var ErrNoAddress = errors.New("specify the server's client address with --server")

// IsStopped reports whether an error of Options.Srvr shows that the server does not run. After any other error it may,
// and a restored copy must not take its place.
func IsStopped(err error) bool { return errors.Is(err, syscall.ECONNREFUSED) }

// A reach is how far the data of a server goes.
type reach struct {
	least    proto.Zxid // the files must have this transaction; none if no server has said so
	limit    proto.Zxid // later ones may not be committed; storage.Latest if all count
	reported proto.Zxid // by the server of the files; none if it has not said
}

// ask asks the server of the snapshots in dir. A member must answer, since its log may end in
// proposals, and no file says where they begin.
func (r *run) ask(dir string) (reach, error) {
	text, err := vfs.ReadFile(r.FS, filepath.Join(dir, storage.CurrentEpoch))
	hasPeers := err == nil
	member := hasPeers && !r.Uncommitted
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return reach{}, err
	}
	r.asked = time.Now()
	srvr, err := r.Srvr()
	r.current = r.asked
	if hasPeers && (err != nil || srvr.Mode == "read-only") {
		r.current = time.Time{}
	}
	if r.source != nil {
		r.current = r.source.Reached()
	}
	if IsStopped(err) {
		r.asked = time.Time{}
	}
	reported := srvr.Zxid
	if errors.Is(err, evidence.ErrOther) && !member { // a single server's files are copied to their end
		r.warn("%v", err)
		reported, err = none, nil
	}
	if srvr.Mode == "read-only" { // its tree may hold proposals
		err = errors.New("the server is read-only")
	}
	switch {
	case errors.Is(err, words.ErrNotServing) && member:
		return reach{}, fmt.Errorf("%w: back up another member (a leader with leaderServes=no never serves clients). "+
			"If the ensemble is down, --uncommitted copies the whole log", err)
	case err != nil && member:
		return reach{}, fmt.Errorf("only a member that serves knows which of its transactions are committed: %w "+
			"(if the ensemble is down, --uncommitted copies the whole log)", err)
	case err != nil:
		if !errors.Is(err, ErrNoAddress) && !r.Uncommitted {
			r.warn("cannot get the server's last zxid, so the backup ends at the last transaction in its files: %v",
				err)
		}
		return reach{none, storage.Latest, none}, nil
	}
	// The zxid is the last that it has applied. After an election it may be the new epoch with the counter 0.
	to := reach{srvr.Zxid, storage.Latest, reported}
	if srvr.Zxid.Counter() == 0 {
		to.least = none
	}
	if member {
		// A member saves an epoch after it has dropped the proposals that the new leader lacks.
		if epoch, _ := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); epoch < int64(srvr.Zxid.Epoch()) {
			return to, notLogged(srvr.Zxid)
		}
		to.limit = srvr.Zxid
	}
	return to, nil
}

func notLogged(z proto.Zxid) error {
	return fmt.Errorf("%w, %s: do they belong to another server? If this is an observer with syncEnabled=false, "+
		"back up a voter. If the logs are elsewhere, specify DATADIR,DATALOGDIR. If a log was removed, "+
		"save the data with the admin server's snapshot command", errNotLogged, z)
}

// syncLog makes what was read of a single server's log durable, which commits it. The server may not have got that far.
func syncLog(fsys vfs.FS, path string) error {
	f, err := vfs.Open(fsys, path)
	if err != nil {
		return err
	}
	defer f.Close()
	// Read-only media have nothing to sync, and Windows does not let a reader do it.
	if err = f.Datasync(); errors.Is(err, syscall.EROFS) || errors.Is(err, syscall.EINVAL) || errors.Is(err, fs.ErrPermission) {
		return nil
	}
	return err
}
