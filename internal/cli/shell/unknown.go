// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"paddock/internal/sys/typo"
)

// otherNames has the remedies for the commands that people know from file systems and other stores.
var otherNames = map[string]string{
	"rm":    "`delete PATH` deletes a znode, and `deleteall PATH` a subtree.",
	"rmdir": "`delete PATH` deletes a znode without children.",
	"del":   "`delete PATH` deletes a znode.",
	"cat":   "`get PATH` prints the data of a znode.",
	"mkdir": "`create PATH` creates a znode. Every znode can have children.",
	"touch": "`create PATH` creates a znode.",
	"put":   "`create PATH DATA` creates a znode, and `set PATH DATA` replaces its data.",
	"dir":   "`ls PATH` lists the children of a znode.",
	"list":  "`ls PATH` lists the children of a znode.",
	"chmod": "`setAcl PATH ACL` changes the permissions of a znode.",
	"undo":  "Run `paddock undo PATH --since TIME` outside the shell.",
	"cd":    "The shell has no current directory. Write whole paths, as in `ls /app`.",
}

// Commands returns the names of the shell's commands.
func Commands() (names []string) {
	for _, cmd := range commands {
		names = append(names, cmd.name)
	}
	return names
}

// commandAdvice names the command that name probably stands for, or is "".
func commandAdvice(name string) string {
	if advice := otherNames[name]; advice != "" {
		return advice
	}
	switch nearest := typo.Nearest(name, Commands()); {
	case nearest == "":
		return ""
	case strings.EqualFold(nearest, name):
		return fmt.Sprintf("The command is spelt `%s`.", nearest)
	default:
		return fmt.Sprintf("Did you mean `%s`?", nearest)
	}
}

// withAdvice gives an error a second line. Unlike a hintError's, a script gets it too. JSON does not.
func (s *shell) withAdvice(err error, advice string) error {
	if advice == "" || s.json {
		return err
	}
	return fmt.Errorf("%w\n%s", err, s.wrap(s.err, advice))
}

// unknownCommand returns the error for a name that is no command.
func (s *shell) unknownCommand(name string) error {
	err := fmt.Errorf("%w: %s", errNoCommand, name)
	if advice := commandAdvice(name); advice != "" {
		return s.withAdvice(err, advice)
	}
	if !s.json && !s.advises() { // scripts for zkCli expect a usage before the error
		fmt.Fprintln(s.err, usageLine, "(`help` lists the commands)")
	}
	return hintError{err, "`help` lists the commands."}
}

// answerOption answers an option that cmd does not take: with help if it asks for that, and otherwise
// with an error. alone says that the command has no other argument.
func (s *shell) answerOption(cmd *command, option unknownOption, alone bool) error {
	dashes := "Put -- before a value that begins with a hyphen."
	if cmd.name == "lock" || cmd.name == "elect" {
		dashes = programHint
	}
	if option.word == "--help" || alone && (option.word == "-h" || option.word == "-help") {
		err := s.printHelp(cmd)
		// The word may be a value, or the argument of a program. Then status 0 would report work that was not done.
		mayBeData := option.afterWord && (cmd.value || cmd.max == math.MaxInt)
		if mayBeData {
			return badf("The command has not run. %s", dashes)
		}
		return err
	}
	advice := optionAdvice(cmd, option.word)
	if advice == "" {
		return hintError{option, helpHint(cmd) + " " + dashes}
	}
	if cmd.value && option.afterWord {
		advice += " " + dashes
	}
	return s.withAdvice(option, advice)
}

// optionAdvice says what to write for an unknown option. It is "" for a letter that is like no option.
func optionAdvice(cmd *command, word string) string {
	name, _, joined := strings.Cut(word, "=")
	before := shellFlags()
	if len(name) > 2 && slices.Contains(before, "-"+strings.TrimLeft(name, "-")) {
		return fmt.Sprintf("Write %s before the command.", name)
	}
	known := append(cmd.optionNames(), "--help")
	switch nearest := typo.Nearest(name, known); {
	case joined && nearest == name:
		return fmt.Sprintf("Write %s without the equals sign.", name)
	case nearest != "":
		return fmt.Sprintf("Did you mean %s?", nearest)
	case strings.HasPrefix(name, "--"):
		return helpHint(cmd)
	}
	return ""
}

// optionNames returns the options of c, short and long.
func (c *command) optionNames() (names []string) {
	for _, letter := range strings.ReplaceAll(c.options, ":", "") {
		names = append(names, "-"+string(letter))
	}
	return slices.Concat(names, slices.Sorted(maps.Keys(c.long)), []string{"--json"})
}

// shellFlags returns the options that stand before the command.
func shellFlags() (names []string) {
	new(shell).flags().VisitAll(func(f *flag.Flag) { names = append(names, "-"+f.Name) })
	return names
}

// explainFlag adds the nearest option if fs has failed on one of args that it does not know. That is the last one
// that it has consumed.
func (s *shell) explainFlag(err error, fs *flag.FlagSet, args []string) error {
	consumed := args[:len(args)-fs.NArg()]
	if len(consumed) == 0 || errors.Is(err, flag.ErrHelp) {
		return err
	}
	word, _, _ := strings.Cut(consumed[len(consumed)-1], "=")
	name := "-" + strings.TrimLeft(word, "-")
	if !strings.HasPrefix(word, "-") || fs.Lookup(name[1:]) != nil {
		return err
	}
	if name == "-?" {
		return flag.ErrHelp
	}
	if name == "-endpoints" { // etcdctl's name for it
		return s.withAdvice(err, "Did you mean -server?")
	}
	if nearest := typo.Nearest(name, shellFlags()); nearest != "" {
		return s.withAdvice(err, fmt.Sprintf("Did you mean %s?", nearest))
	}
	return err
}
