// SPDX-License-Identifier: Apache-2.0

// Package history implements `paddock history`, `paddock diff` and `paddock get`
// (docs/data/history.md#history). They only read files, and print one record a line.
package history

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"paddock/internal/ops/inspect"
	"paddock/internal/ops/past"
	"paddock/internal/ops/progress"
)

// Errors for a command that has done its work and has a finding. Diff returns inspect.ErrDifferent.
var (
	ErrIncomplete = errors.New("the logs lack a part of this history: try another member or a backup")
	ErrNoNode     = errors.New("no such znode")
)

// Options are the flags and arguments of all commands.
type Options struct {
	past.Query // Diff compares Since with Until, and Get reads at Until

	JSON    bool
	Data    bool     // print data, not only its length
	Clients []string // further logs that name the clients of sessions
	Stat    bool     // Get prints a record
	Raw     bool     // Get adds no newline
}

// A Command is a method of Tool, such as (*Tool).Diff.
type Command func(*Tool, context.Context) error

// A Tool is one run of a command.
type Tool struct {
	Options
	files   *past.Files
	out     *bufio.Writer
	printer inspect.Printer
}

// Run runs a command. files.Warn must be set.
func Run(ctx context.Context, command Command, files *past.Files, opt Options, stdout io.Writer) error {
	out := bufio.NewWriter(stdout)
	err := command(&Tool{opt, files, out, inspect.NewPrinter(out, opt.JSON)}, ctx)
	return cmp.Or(out.Flush(), err)
}

func (t *Tool) print(fields ...any) error {
	if progress.Or(t.files.Progress) == progress.None {
		return t.printer(fields...)
	}
	t.files.Progress.Clear() // it may share the terminal
	return cmp.Or(t.printer(fields...), t.out.Flush())
}

func (t *Tool) withData(fields []any, key string, data []byte) []any {
	if fields = append(fields, key+"Length", len(data)); t.Data {
		fields = append(fields, key, data)
	}
	return fields
}

// Get prints a znode as it was.
func (t *Tool) Get(ctx context.Context) error {
	s, err := t.files.Tree(ctx, t.Until)
	if err != nil {
		return err
	}
	defer s.Close()
	v := s.Tree.View(0)
	defer v.Close()
	r := v.Find(t.Path)
	if r == 0 {
		return fmt.Errorf("%s: %w at %s", t.Path, ErrNoNode, s.Point)
	}
	if t.Data = true; t.Stat || t.JSON {
		fields := append([]any{"at", s.Zxid.String(), "path", t.Path}, inspect.ZnodeFields(v, r)...)
		return t.print(t.withData(fields, "data", v.Data(r))...)
	}
	if t.out.Write(v.Data(r)); !t.Raw { // Run reports a failed write
		t.out.WriteByte('\n')
	}
	return nil
}
