// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"paddock/internal/cli/terminal"
	"paddock/internal/security/acl"
	"paddock/zk"
)

// historyShown is how many lines the command history prints, as in zkCli.
const historyShown = 11

func historyFile() terminal.HistoryFile {
	path, set := os.LookupEnv("PADDOCK_HISTORY")
	if home, err := os.UserHomeDir(); !set && err == nil {
		path = filepath.Join(home, ".paddock_history")
	}
	return terminal.HistoryFile(path)
}

// private matches the lines that are not saved: those that begin with a space, and those
// that may hold a password or its hash.
var private = regexp.MustCompile(`(?i)^ |addauth|\bdigest[: ]|\bauth:[^:]`)

// plainEntry matches the ACL entries that cannot hold a password.
var plainEntry = regexp.MustCompile(`^(world:anyone(:.*)?|(ip|x509):.*|auth::.*|sasl:[^:]*:[^:]*|[^:]*(:[cdrwa]+)?)$`)

// hasUnknownID reports whether a command has an ACL entry whose scheme is misspelled, omitted or custom.
// Its ID may be a password.
func hasUnknownID(words []string) bool {
	if len(words) == 0 {
		return false
	}
	var lists []string
	switch args := words[1:]; strings.ToLower(words[0]) {
	case "multi":
		return slices.ContainsFunc(args, func(op string) bool { return hasUnknownID(splitLine(op)) })
	case "setacl":
		lists = args
	case "create":
		lists = args
		a, err := parseArgs(find("create").options, args)
		if err == nil && !find("create").readsValue(a) {
			lists = a.words[min(2, len(a.words)):] // the data may have colons too
		}
	}
	return slices.ContainsFunc(lists, func(list string) bool {
		isUnknown := func(entry string) bool { return !plainEntry.MatchString(entry) }
		return !strings.HasPrefix(list, "/") && slices.ContainsFunc(strings.Split(list, ","), isUnknown)
	})
}

// remember adds a line to the history.
func (s *shell) remember(line string) {
	line = strings.TrimRight(line, "\r\n")
	s.history = append(s.history, line)
	if s.historyFile != "" && !private.MatchString(line) && !hasUnknownID(splitLine(line)) {
		s.checkHistory(s.historyFile.Append(line))
	}
}

// checkHistory reports the first error of the history file, and stops using the file.
func (s *shell) checkHistory(err error) {
	if err != nil {
		s.warn("warning: the history is not saved: %v", err)
		s.historyFile = ""
	}
}

func runHistory(_ context.Context, s *shell, _ *arguments) error {
	entries, lines := []object{}, []string(nil)
	for i := max(0, len(s.history)-historyShown); i < len(s.history); i++ {
		line := s.history[i]
		if s.interactive { // a script gets what zkCli prints
			line = maskPasswords(line)
		}
		entries = append(entries, object{"number": i, "line": line})
		lines = append(lines, fmt.Sprintf("%d - %s", i, line))
	}
	return s.answer(object{"history": entries}, lines...)
}

var (
	digestEntry = regexp.MustCompile(`\bdigest:([^:,]*:[^,]*):`) // its group is the id
	authEntry   = regexp.MustCompile(`\b(auth:[^:,\s]+:)[^,]*:`)
	digestLogin = regexp.MustCompile(`(?s)^(\s*addauth\s+digest\s+['"]?[^:]*:).*`)
)

// maskPasswords replaces the password of addauth, and one in an ACL, with an x.
func maskPasswords(line string) string {
	line = digestLogin.ReplaceAllString(line, "${1}x")
	line = authEntry.ReplaceAllString(line, "${1}x:")
	return digestEntry.ReplaceAllStringFunc(line, func(text string) string {
		entry := zk.ACL{Scheme: acl.Digest, ID: digestEntry.FindStringSubmatch(text)[1]}
		return acl.EntryText(acl.MaskPasswords([]zk.ACL{entry})[0])
	})
}

// runRedo runs an earlier line, which replaces the redo in the history.
func runRedo(ctx context.Context, s *shell, a *arguments) error {
	if len(a.words) == 0 {
		return nil // as in zkCli
	}
	current := len(s.history) - 1
	i, err := strconv.Atoi(a.word(0))
	if err != nil {
		return errUsage
	}
	if i < 0 || i >= current {
		return hintError{badf("Command index out of range"), "`history` shows the numbers of the earlier commands."}
	}
	words := s.expand(splitLine(s.history[i]))
	if words[0] == "redo" {
		return badf("No redoing redos")
	}
	s.history[current] = s.history[i]
	if err := checkJSON(words[0], s.history[i]); err != nil {
		return err
	}
	return s.execute(ctx, words)
}

// expand turns the commands "!!" and "!N" into a redo. zkCli also expands them in data.
func (s *shell) expand(words []string) []string {
	number, ok := strings.CutPrefix(words[0], "!")
	if number == "!" {
		number = strconv.Itoa(len(s.history) - 2)
	}
	if _, err := strconv.Atoi(number); !ok || err != nil {
		return words
	}
	return append([]string{"redo", number}, words[1:]...)
}
