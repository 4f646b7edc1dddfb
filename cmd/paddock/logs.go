// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"slices"
	"time"

	"paddock/internal/config"
	"paddock/internal/observe/audit"
	"paddock/internal/observe/logging"
	"paddock/internal/sys/vfs"
)

// auditQueue is the number of bytes that may wait for the audit log's reader: about 200,000 events.
// One transaction can make tens of thousands.
const auditQueue = 32 << 20

// clientQueue is the same for the client log: about 25,000 connections that write at once.
const clientQueue = 4 << 20

// serverLogs is the output of a server.
type serverLogs struct {
	log   *slog.Logger
	level *slog.LevelVar
	audit *audit.Log // nil if it is off

	cfg      config.Logs
	dataDirs []string
	stderr   *logging.Writer
	files    []*logging.Writer
}

func openLogs(cfg config.Logs, stderr *logging.Writer, dataDirs ...string) (o *serverLogs, err error) {
	o = &serverLogs{level: new(slog.LevelVar), cfg: cfg, stderr: stderr, dataDirs: dataDirs}
	o.level.Set(cfg.Level)
	stderr.SetFormat(cfg.Format)
	w := stderr
	if cfg.File.Path != "" {
		if w, err = o.openFile(cfg.File, cfg.Format, cfg.Format.Logger(stderr, nil)); err != nil {
			return nil, fmt.Errorf("log.file: %w", err)
		}
	}
	o.log = cfg.Format.Logger(w, o.level)
	if !cfg.Audit {
		return o, nil
	}
	if cfg.AuditFile.Path != "" && !config.SameFile(cfg.AuditFile.Path, cfg.File.Path) {
		if w, err = o.openFile(cfg.AuditFile, cfg.AuditFormat, o.log); err != nil {
			return nil, fmt.Errorf("auditlog.file: %w", err)
		}
	}
	w.SetLimit(auditQueue)
	o.audit = audit.New(w, cfg.AuditFormat)
	return o, nil
}

// openFile returns a writer to a file whose later failures go to the log other.
func (o *serverLogs) openFile(r logging.Rotation, format logging.Format, other *slog.Logger) (*logging.Writer, error) {
	file, err := logging.NewFile(r, func(err error) { other.Error("a log file cannot be written or rotated", "err", err) })
	if err != nil {
		return nil, err
	}
	// A missing data directory is probably being moved. Recreating it would block the symlink that replaces it.
	isMissingParent := func(dir string) bool {
		rel, err := filepath.Rel(vfs.Abs(dir), vfs.Abs(r.Path))
		if err != nil || !filepath.IsLocal(rel) {
			return false
		}
		exists, _ := vfs.Exists(vfs.OS, dir)
		return !exists
	}
	file.MayCreateDir = func() bool { return !slices.ContainsFunc(o.dataDirs, isMissingParent) }
	w := logging.NewWriter(file)
	w.SetFormat(format)
	o.files = append(o.files, w)
	return w, nil
}

// clientLog returns the client log, or nil if it is off. The server does not depend on it, and
// must be the one that creates dataDir.
func (o *serverLogs) clientLog(cfg *config.Config, guard *vfs.DirGuard) *audit.ClientLog {
	if !cfg.ClientLog {
		return nil
	}
	warn := func(err error) {
		o.log.Warn("the client log cannot be written: paddock history will not name users", "err", err)
	}
	queue := func(file io.Writer) *logging.Writer {
		w := logging.NewWriter(guardedWriter{file, guard})
		w.SetFormat(logging.JSON)
		w.SetLimit(clientQueue)
		o.files = append(o.files, w)
		return w
	}
	main, busy := audit.ClientFiles(cfg.DataDir)
	return audit.NewClientLog(queue(logging.NewLazyFile(main, warn)), queue(pacedWriter{logging.NewLazyFile(busy, warn)}))
}

// A guardedWriter fails once the directory guard has tripped. A log file needs it, since each write reopens the file.
type guardedWriter struct {
	io.Writer
	guard *vfs.DirGuard
}

func (w guardedWriter) Write(p []byte) (int, error) {
	if err := w.guard.Check(); err != nil {
		return 0, err
	}
	return w.Writer.Write(p)
}

// A pacedWriter pauses after each write. Lines then gather in the queue before it, and share the
// system calls that open the file.
type pacedWriter struct{ io.Writer }

func (w pacedWriter) Write(p []byte) (int, error) {
	defer time.Sleep(20 * time.Millisecond)
	return w.Writer.Write(p)
}

// flushFiles waits for the queued lines of the files, but not for long.
func (o *serverLogs) flushFiles() {
	for _, w := range o.files {
		w.Flush(flushTime)
	}
}

// finish ends the logs of a server that has ended with err, and returns the error for main to print.
// A file gets the error too, and a stream of JSON gets it only as JSON.
func (o *serverLogs) finish(err error) error {
	defer o.flushFiles()
	if err == nil || o.cfg.File.Path == "" && o.cfg.Format != logging.JSON {
		return err
	}
	o.log.Error("the server has failed", "err", err)
	if o.cfg.File.Path != "" {
		return err
	}
	silent := &exitError{1, errors.New("")}
	if e, ok := errors.AsType[*exitError](err); ok {
		silent.code = e.code
	}
	return silent
}
