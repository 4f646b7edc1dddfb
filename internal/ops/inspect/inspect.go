// SPDX-License-Identifier: Apache-2.0

// Package inspect implements `paddock log` and `paddock snapshot` (docs/data/repair.md).
//
// No command changes or locks what it reads, so a server may be running. Chop and repair
// write new files and replace none. Output is one record a line, as key=value or as JSON.
package inspect

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"strings"
	"time"

	"paddock/internal/data/storage"
	"paddock/internal/sys/vfs"
)

// Errors for a command that has done its work and printed a finding.
var (
	ErrDamaged   = errors.New("the files are damaged")
	ErrDifferent = errors.New("the two differ")
)

// Options are the flags of all commands.
type Options struct {
	Filter
	JSON      bool
	Data      bool   // print data, not only its length
	At        Zxid   // the last transaction to apply or keep
	Overlap   bool   // compare only the range of zxids that both logs have
	Output    string // the file or directory to create
	Checksums bool   // repair accepts the content of entries with a wrong checksum
	Truncate  bool   // repair drops everything from the first damage on
}

// A Command is a method of Tool, such as (*Tool).PrintLog.
type Command func(t *Tool, args []string) error

// A Tool is one run of a command.
type Tool struct {
	Options
	print  Printer // Run reports a failed write too, so only long loops need to check the result
	stderr io.Writer
}

// Run runs a command.
func Run(command Command, opt Options, args []string, stdout, stderr io.Writer) error {
	buf := bufio.NewWriter(stdout)
	t := &Tool{Options: opt, print: NewPrinter(buf, opt.JSON), stderr: stderr}
	err := command(t, args)
	return cmp.Or(buf.Flush(), adviseOnKind(err))
}

// PrintRecord writes one record of keys and values, in the format of this package's commands.
func PrintRecord(w io.Writer, json bool, fields ...any) error {
	return Run(func(t *Tool, _ []string) error { return t.print(fields...) }, Options{JSON: json}, nil, w, nil)
}

// adviseOnKind replaces the advice to empty the directory if a file has the wrong magic number.
// Most often the file is intact, and the command is the wrong one.
func adviseOnKind(err error) error {
	if e, ok := errors.AsType[*storage.CorruptError](err); ok && strings.HasPrefix(e.What, "magic number") {
		e.Hint = "it may be another kind of file: paddock log reads logs, and paddock snapshot reads snapshots"
		return e // the text of a wrapper has the old advice
	}
	return err
}

// A Printer writes a record of keys and values as one line.
type Printer func(fields ...any) error

// NewPrinter returns a Printer of key=value pairs, or of JSON objects.
func NewPrinter(w io.Writer, json bool) Printer {
	bare := &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.LevelKey || a.Key == slog.MessageKey {
			return slog.Attr{}
		}
		return a
	}}
	var out slog.Handler = slog.NewTextHandler(w, bare)
	if json {
		out = slog.NewJSONHandler(w, bare)
	}
	return func(fields ...any) error {
		r := slog.NewRecord(time.Time{}, slog.LevelInfo, "", 0)
		r.Add(fields...)
		return out.Handle(context.Background(), r)
	}
}

func (t *Tool) warn(format string, args ...any) {
	fmt.Fprintf(t.stderr, "paddock: warning: "+format+"\n", args...)
}

// verdict prints the result of a check, and returns ErrDamaged if there is a problem.
func (t *Tool) verdict(problem error, fields ...any) error {
	if problem == nil {
		return t.print(append([]any{"status", "ok"}, fields...)...)
	}
	if _, unreadable := errors.AsType[*fs.PathError](problem); unreadable {
		return problem
	}
	t.print(append(append([]any{"status", "damaged"}, fields...), "error", adviseOnKind(problem).Error())...)
	return ErrDamaged
}

// open opens a file, a directory, or "dataDir,dataLogDir".
func open(name string) (*storage.Source, error) {
	src, err := storage.OpenSource(vfs.OS, name, "")
	if dataDir, logDir, ok := strings.Cut(name, ","); ok && err != nil {
		return storage.OpenSource(vfs.OS, dataDir, logDir)
	}
	return src, err
}

// checkOutput returns an error unless the name of the output is free.
func (t *Tool) checkOutput() error {
	if t.Output == "" {
		return errors.New("--output is required")
	}
	if _, err := os.Lstat(t.Output); !errors.Is(err, fs.ErrNotExist) {
		return cmp.Or(err, fmt.Errorf("%s exists already", t.Output))
	}
	return nil
}

var errNoAt = errors.New("--at is required")
