// SPDX-License-Identifier: Apache-2.0

package adminhttp

import (
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"paddock/internal/server/admin"
	"paddock/internal/web/httpport"
	"paddock/proto"
)

// limiter admits one request at a time, and one in each interval.
type limiter struct {
	interval        time.Duration
	limited, failed *atomic.Int64 // count the requests

	busy sync.Mutex
	next time.Time
}

var errTooSoon = refusal{status: http.StatusTooManyRequests}

// do calls f, or returns errTooSoon. Meanwhile a full port does not close the connection of x.
func (l *limiter) do(x exchange, f func() error) error {
	if !l.busy.TryLock() {
		l.limited.Add(1)
		return errTooSoon
	}
	defer l.busy.Unlock()
	if wait := time.Until(l.next); wait > 0 {
		x.Header().Set("Retry-After", strconv.Itoa(int(wait/time.Second)+1))
		l.limited.Add(1)
		return errTooSoon
	}
	l.next = time.Now().Add(l.interval)
	defer httpport.Keep(x.req)()
	err := f()
	if err != nil {
		l.failed.Add(1)
	}
	return err
}

// checkEnabled returns a refusal if the configuration rules out snapshot or restore.
func (s *Server) checkEnabled(enabled bool) error {
	switch {
	case !enabled:
		return refusal{status: http.StatusServiceUnavailable}
	case !s.cfg.SerializeLastZxid:
		return refusal{http.StatusInternalServerError, "serializeLastProcessedZxid.enabled is false"}
	}
	return nil
}

// isSnapshotJob reports whether x may come from a backup job. A download always needs the header, so a request
// without it is an experiment, and gets Apache's error.
func (x exchange) isSnapshotJob() bool {
	return x.route == "snapshot" && x.req.Header.Get("Authorization") != ""
}

// refuseDownload is httpport.Options.Refuse.
func (s *Server) refuseDownload(w http.ResponseWriter, r *http.Request, why error) bool {
	x := exchange{ResponseWriter: w, req: r}
	if below(r.URL.Path, s.prefix) {
		x.resolveCommand(strings.TrimPrefix(r.URL.Path[len(s.prefix):], "/"))
	}
	if !x.isSnapshotJob() {
		return false
	}
	x.failDownload(http.StatusForbidden, why.Error())
	return true
}

// failDownload responds to a snapshot job with a status, the reason in a header, and a body that never arrives.
// Without --fail, curl would replace the job's last backup with any body, even an empty one, and exit with 0.
func (x exchange) failDownload(status int, reason string) {
	if reason == "" {
		reason = http.StatusText(status)
	}
	x.Header().Set("X-Error", reason)
	x.Header().Set("Content-Length", "1")
	x.WriteHeader(status)
}

func (s *Server) snapshot(x exchange) error {
	if err := s.checkEnabled(s.cfg.Admin.Snapshot); err != nil {
		return err
	}
	return s.snapshots.do(x, func() error { return s.sendSnapshot(x) })
}

func (s *Server) sendSnapshot(x exchange) error {
	file, zxid, acls, err := s.zk.Backup()
	if err != nil {
		return err
	}
	defer file.Close()
	if x.route != snapshotToDisk { // a client may have closed a znode since the request began
		if err := s.zk.Access().CheckSnapshot(x.caller, acls); err != nil {
			return s.forbid(x.req, err)
		}
	}
	size, err := file.Size()
	if err != nil {
		return err
	}
	h, length := x.Header(), strconv.FormatInt(size, 10)
	h["last_zxid"], h["snapshot_size"] = []string{zxid.String()}, []string{length} // Set would change their case
	if x.route == snapshotToDisk {
		x.reply(http.StatusOK, admin.Result("snapshot", nil, nil))
		return nil
	}
	h.Set("Content-Type", "application/octet-stream")
	h.Set("Content-Length", length)
	if _, err := io.Copy(x, file); err != nil { // the client sees that the body is short
		s.log.Warn("snapshot download interrupted", "peer", x.req.RemoteAddr, "err", err)
	}
	return nil
}

func (s *Server) restore(x exchange) error {
	if err := s.checkEnabled(s.cfg.Admin.Restore || x.caller.Owner && s.cfg.Admin.OwnerRestore); err != nil {
		return err
	}
	if x.req.ContentLength == 0 {
		return refusal{status: http.StatusBadRequest}
	}
	if err := s.zk.MayRestore(); err != nil {
		return err
	}
	return s.restores.do(x, func() error {
		began := time.Now()
		zxid, err := s.zk.Restore(x.req.Context(), x, func(configACL []proto.ACL) error { // the caller chooses how long its upload takes
			if err := s.zk.Access().CheckRestore(x.caller, configACL); err != nil {
				return s.forbid(x.req, err)
			}
			return nil
		})
		if err != nil {
			return err
		}
		s.zk.Meters().Admin.Restore.Took(time.Since(began))
		s.log.Warn("a backup has replaced the data", "its_zxid", zxid, "peer", x.req.RemoteAddr)
		x.reply(http.StatusOK, admin.Result("restore", admin.Object{{Key: "last_zxid", Value: int64(zxid)}, {Key: "kept", Value: s.zk.KeptSince(began)}}, nil))
		return nil
	})
}
