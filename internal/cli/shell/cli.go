// SPDX-License-Identifier: Apache-2.0

// Package shell is the shell. It runs one command, or the lines of standard input in one
// session, with a line editor on a terminal. The commands and their output match ZooKeeper's
// zkCli, so that scripts can read either. Where zkCli would crash or guess, the shell reports
// an error.
//
// Data and lists go to stdout; "Created", errors and warnings to stderr. The exit status is 0
// on success, 1 if the command failed, 2 if it was not understood and 127 if it does not
// exist; lock and elect pass on the status of their program, and diff has the statuses of diff(1). With several
// commands the last one sets the status.
package shell

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"io"
	"slices"
	"strings"
	"time"

	"paddock/internal/cli/terminal"
	"paddock/internal/ops/probe/words"
	"paddock/internal/ops/target"
	"paddock/internal/ops/znodes/dial"
	"paddock/zk"
)

// Exit statuses.
const (
	exitOK      = 0
	exitFailed  = 1
	exitUsage   = 2
	exitUnknown = 127

	// diff has those of diff(1).
	exitDifferent = 1
	exitTrouble   = 2

	// lock and elect also have these, and the statuses of their program.
	exitBusy      = 124 // as timeout(1)
	exitLost      = 125
	exitCannotRun = 126 // as sh
)

// Run runs the command line "[options] CMD [arguments]" and returns the exit status. Without
// CMD it reads commands from stdin. It returns early if ctx is done.
func Run(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	return RunWith(ctx, nil, args, stdin, stdout, stderr)
}

// RunWith is Run with the function that opens the connections. nil means TCP.
func RunWith(ctx context.Context, dialer zk.Dialer, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	s := &shell{in: stdin, out: newOutput(stdout), err: newOutput(stderr)}
	s.login.Dialer = dialer
	words, err := s.options(args)
	defer s.login.Close()
	defer s.close()
	switch {
	case errors.Is(err, flag.ErrHelp):
		Usage(stdout)
		return exitOK
	case err != nil:
		s.printError(badf("%v", err))
		return exitUsage
	case len(words) == 0:
		return s.runLines(ctx)
	}
	s.typed = terminal.StartedAtPrompt(stdin)
	return s.do(ctx, words)
}

// do runs one command, prints its error and returns its status.
func (s *shell) do(ctx context.Context, words []string) int {
	defer func(before bool) { s.json = before }(s.json)
	err := s.execute(ctx, words)
	if err = cmp.Or(err, s.out.err); err == nil {
		return exitOK
	}
	if e, ok := errors.AsType[statusError](err); ok {
		if e.err != nil {
			s.printError(e.err)
		}
		return e.status
	}
	s.printFailure(err)
	if errors.Is(err, errNoCommand) {
		return exitUnknown
	}
	if errors.As(err, new(troubleError)) {
		return exitTrouble
	}
	return exitFailed
}

var (
	errNoCommand    = badf("Command not found")
	errNotConnected = badf("Not connected")
)

// execute finds and runs the command words[0].
func (s *shell) execute(ctx context.Context, words []string) error {
	args, asJSON := cutJSON(words[1:])
	s.json = s.json || asJSON
	name, args := s.currentName(words[0], args)
	cmd := find(name)
	if cmd == nil {
		return s.unknownCommand(name)
	}
	if slices.Equal(args, []string{"-?"}) {
		return s.explain(cmd)
	}
	err := cmd.explainUsage(s.run(ctx, cmd, args))
	if err != nil && cmd.compares {
		return troubleError{err}
	}
	return err
}

// A troubleError is the error of a command whose status 1 reports a difference.
type troubleError struct{ error }

func (e troubleError) Unwrap() error { return e.error }

// explainUsage replaces errUsage with the syntax of c. It returns other errors unchanged.
func (c *command) explainUsage(err error) error {
	if errors.Is(err, errUsage) {
		general := helpHint(c)
		return hintError{badf("%s", c.usage()), cmp.Or(hintOf(err), general)}
	}
	return err
}

// shell is one run: where to connect and where to print.
type shell struct {
	login    target.Resolver
	strict   bool // stop at the first command that fails
	typed    bool // a person has typed the single command, and can answer a question
	in       io.Reader
	out, err *output
	json     bool // print JSON, for all commands or for the one that runs

	c    *zk.Client // nil before the first command that needs it
	base string     // the chroot, which a wholeTree command prepends to its paths

	session // state shared by the commands from stdin
}

// options parses the options before the command, reads the files that they name, and
// returns the remaining words.
func (s *shell) options(args []string) ([]string, error) {
	fs := s.flags()
	if err := fs.Parse(args); err != nil {
		return nil, s.explainFlag(s.login.FlagError(err), fs, args)
	}
	given := map[string]bool{}
	fs.Visit(func(f *flag.Flag) { given[f.Name] = true })
	s.login.Stderr, s.login.Given = s.err, func(name string) bool { return given[name] }
	return fs.Args(), s.login.Explain(s.login.LoadShell())
}

// flags defines the options before the command, and gives them their defaults.
func (s *shell) flags() *flag.FlagSet {
	fs := flag.NewFlagSet("cli", flag.ContinueOnError)
	fs.SetOutput(io.Discard)
	s.login.Define(fs, target.Session)
	fs.BoolVar(&s.login.ReadOnly, "r", false, "")
	fs.BoolVar(&s.login.Wait, "waitforconnection", false, "")
	fs.BoolVar(&s.strict, "stop-on-error", false, "")
	fs.BoolVar(&s.json, "json", false, "")
	return fs
}

// parse validates the arguments of cmd. It leaves a place for the value that -i or -f names.
func (s *shell) parse(cmd *command, words []string) (*arguments, error) {
	for i, w := range words {
		if w == "--" {
			break
		}
		if short, ok := cmd.long[w]; ok {
			words[i] = short
		}
	}
	a, err := parseArgs(cmd.options, words)
	if err != nil {
		return nil, hintError{err, helpHint(cmd)}
	}
	if cmd.watchWord {
		s.oldWatch(cmd, a)
	}
	readsValue := cmd.readsValue(a)
	if cmd.name == "set" && !readsValue {
		takeTrailingVersion(a)
	}
	if readsValue && len(a.words) > 0 {
		a.words = slices.Insert(a.words, 1, "") // the place of the value
	}
	if len(a.words) > cmd.max && strings.HasPrefix(a.words[cmd.max], "#") {
		return nil, s.withAdvice(badf("%s", cmd.usage()), commentAdvice)
	}
	if cmd.value && !readsValue && len(a.words) > cmd.max {
		return nil, hintError{errUsage, quoteHint}
	}
	if cmd.name == "history" && len(a.words) > 0 {
		return nil, hintError{errUsage, "To list the changes to a znode, run `paddock history PATH` outside the shell."}
	}
	if len(a.words) < cmd.min || len(a.words) > cmd.max {
		return nil, errUsage
	}
	if cmd.check != nil {
		if err := cmd.check(a); err != nil {
			return nil, err
		}
	}
	return a, nil
}

// run parses the arguments of cmd, connects if necessary and runs it.
func (s *shell) run(ctx context.Context, cmd *command, words []string) error {
	a, err := s.parse(cmd, words)
	if option, ok := errors.AsType[unknownOption](err); ok {
		return s.answerOption(cmd, option, len(words) == 1)
	}
	if err != nil {
		return err
	}
	if cmd.readsValue(a) {
		if err := s.takeValue(ctx, a); err != nil {
			return err
		}
	}
	if cmd.offline {
		return cmd.run(ctx, s, a)
	}
	if cmd.wholeTree {
		// The command needs znodes outside the chroot, and prints full paths.
		if servers, chroot, _ := zk.ParseServers(s.login.Servers); chroot != "" {
			whole := *s
			whole.login.Servers, whole.base, whole.c = strings.Join(servers, ","), chroot, nil
			whole.session = session{fromStdin: s.fromStdin, closed: s.closed, added: s.added}
			defer whole.close()
			s = &whole
		}
	}
	if err := s.connect(ctx); err != nil {
		if !s.json && errors.As(err, new(dial.Unreachable)) { // scripts for zkCli look for this line
			s.printError(&zk.Error{Code: zk.ErrConnectionLoss, Path: a.path()})
		}
		return err
	}
	return s.withHint(ctx, cmd, a, cmd.run(ctx, s, a))
}

// connect opens the session, unless there is one.
func (s *shell) connect(ctx context.Context) (err error) {
	switch {
	case s.closed, s.interactive && s.c != nil && s.c.State().Final():
		return errNotConnected
	case s.c != nil:
		return nil
	}
	s.c, err = s.dial(ctx)
	if err == nil && s.interactive {
		s.states = s.c.SessionEvents()
	}
	return err
}

// dialPatience is how long a person waits for a session without a word.
const dialPatience = 2 * time.Second

// dial opens a session. A port of another protocol, such as the admin server's, may accept the
// connection and stay silent for the whole timeout.
func (s *shell) dial(ctx context.Context) (*zk.Client, error) {
	if s.advises() {
		printed := make(chan struct{})
		notice := time.AfterFunc(dialPatience, func() {
			defer close(printed)
			s.warn("%s has not responded yet. Is that ZooKeeper's client port, usually 2181? The shell tries for up to %v.", s.login.Servers, s.login.Timeout)
		})
		defer func() {
			if !notice.Stop() {
				<-printed
			}
		}()
	}
	return s.login.Dial(ctx, s.added...)
}

// words returns a client for four-letter words.
func (s *shell) words() words.Client {
	ask := s.login.Words(target.ProbeTime)
	ask.Dial = s.login.NetDial()
	return ask
}

// close ends the session, if there is one.
func (s *shell) close() {
	if s.c != nil {
		s.c.Close()
		s.c = nil
	}
	if s.interactive {
		s.printEvents(&eventBatch{})
	}
}
