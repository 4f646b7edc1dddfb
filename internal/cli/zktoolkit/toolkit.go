// SPDX-License-Identifier: Apache-2.0

// Package zktoolkit implements the commands behind Apache ZooKeeper's four toolkit scripts.
// Their arguments, output and exit statuses are those of 3.9.5, since scripts read them;
// docs/protocol/minor-differences.md#file-tools lists the exceptions.
package zktoolkit

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"paddock/internal/cli/terminal"
	"paddock/internal/sys/display"
)

// A Tool stands for one script.
type Tool struct {
	Name   string // of the subcommand
	Script string
	usage  string
	run    func(*console, []string) error
}

// Tools lists all tools.
var Tools = []Tool{
	{"txnlog", "zkTxnLogToolkit.sh", txnLogUsage, txnLog},
	{"snapshot", "zkSnapShotToolkit.sh", snapshotUsage, dumpSnapshot},
	{"compare", "zkSnapshotComparer.sh", compareUsage, compare},
	{"summary", "zkSnapshotRecursiveSummaryToolkit.sh", summaryUsage, summarize},
}

// Run runs the tool and returns its exit status.
func (t Tool) Run(args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	if len(args) == 1 && (args[0] == "--help" || args[0] == "-h") {
		fmt.Fprintln(stdout, strings.TrimSuffix(t.usage, "\n"))
		return 0
	}
	c := &console{bufio.NewScanner(stdin), bufio.NewWriter(stdout), terminal.Is(stdout)}
	err := t.run(c, args)
	if err = cmp.Or(c.out.Flush(), err); err == nil {
		return 0
	}
	if err.Error() != "" {
		fmt.Fprintln(stderr, err)
	}
	if e, ok := errors.AsType[exit](err); ok {
		return e.status
	}
	return 1
}

// exit ends a tool with a status, and a message on standard error.
type exit struct {
	status  int
	message string
}

func (e exit) Error() string { return e.message }

type console struct {
	in  *bufio.Scanner
	out *bufio.Writer // Run reports its error

	onTerminal bool
}

func (c *console) printf(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if c.onTerminal {
		text = display.Escape(text)
	}
	c.out.WriteString(text)
}

// ask prints a prompt and returns the answer.
func (c *console) ask(prompt string) (string, error) {
	c.out.WriteString(prompt)
	c.out.Flush()
	if !c.in.Scan() {
		return "", cmp.Or(c.in.Err(), errors.New("standard input has ended"))
	}
	return c.in.Text(), nil
}

// parse parses flags. A long name may have one dash, as in Java programs.
func parse(flags *pflag.FlagSet, args []string) error {
	flags.SetOutput(io.Discard)
	args = slices.Clone(args)
	for i, arg := range args {
		if name, _, _ := strings.Cut(arg, "="); strings.HasPrefix(name, "-") && flags.Lookup(name[1:]) != nil {
			args[i] = "-" + arg
		}
	}
	return flags.Parse(args)
}
