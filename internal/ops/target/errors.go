// SPDX-License-Identifier: Apache-2.0

package target

import (
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"paddock/internal/ops/local"
	"paddock/internal/sys/display"
)

// A sourceError adds advice about --from to its cause. They are separate so that explainLookup can replace the advice.
type sourceError struct {
	cause  error
	advice string
}

func (e *sourceError) Error() string { return e.cause.Error() + e.advice }
func (e *sourceError) Unwrap() error { return e.cause }

// BadSource adds advice to the error from opening a value of --from.
func BadSource(err error) error {
	return &sourceError{err, " (--from names the server's zoo.cfg, its data directory or a backup)"}
}

// explainLookup returns the error of a command that can use neither its defaults nor a local server.
// defaultErr may be nil. The advice is shown only if no server was found; otherwise lookupErr lists the choices.
func explainLookup(defaultErr, lookupErr error, advice string) error {
	if e, ok := errors.AsType[*sourceError](defaultErr); ok {
		defaultErr = e.cause
		if errors.Is(e, fs.ErrNotExist) { // normal for anyone who uses a zoo.cfg
			defaultErr = nil
		}
	}
	notFound, ok := errors.AsType[*local.NotFoundError](lookupErr)
	if !ok {
		return errors.Join(defaultErr, lookupErr)
	}
	summary := "cannot find the data directory of a running server"
	if notFound.Denied { // naming that server's configuration file would fail too
		summary = "cannot read the files of the local server"
		advice = "To use a different server, pass --from."
	}
	lines := append([]string{summary}, notFound.Details...)
	problem := strings.Join(lines, "\n  ")
	if defaultErr != nil {
		return fmt.Errorf("%s\n  %w\n%s", problem, defaultErr, advice)
	}
	return fmt.Errorf("%s\n%s", problem, advice)
}

// fromAdvice shows how to repeat the current command with --from.
func (r *Resolver) fromAdvice() string {
	return "Specify the server's configuration file, for example:\n  " +
		exampleCommand(r.Args, "--from", "zoo.cfg")
}

// fromAndServerAdvice is like fromAdvice, for a command that also needs --server.
func (r *Resolver) fromAndServerAdvice(addr string) string {
	return "Specify the server's configuration file and address, for example:\n  " +
		exampleCommand(r.Args, "--from", "zoo.cfg", "--server", addr)
}

// exampleCommand returns a command line with args and the added flags. It keeps the user's flags, so that a dry run
// stays a dry run, but hides credentials, because errors end up in logs and mail.
func exampleCommand(args []string, flags ...string) string {
	words := QuoteArgs(args)
	end := slices.Index(words, "--")
	if end < 0 {
		end = len(words)
	}
	words = slices.Insert(words, end, flags...)
	return "paddock " + strings.Join(words, " ")
}

// QuoteArgs quotes arguments for a shell, with placeholders for any credentials.
func QuoteArgs(args []string) (words []string) {
	for i, arg := range args {
		switch {
		case i > 0 && args[i-1] == "--auth":
			arg = "SCHEME:DATA"
		case strings.HasPrefix(arg, "--auth="):
			arg = "--auth=SCHEME:DATA"
		}
		arg = urlCredentials.ReplaceAllString(arg, "://USER:PASSWORD@")
		words = append(words, display.ShellQuote(arg))
	}
	return words
}

var urlCredentials = regexp.MustCompile(`://[^/]*:[^/]*@`)
