// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"cmp"
	"context"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"paddock/zk"
)

// Limits of the completion of a path. A key must not freeze the shell or load the server.
const (
	completeTime     = 2 * time.Second
	completeChildren = 10_000
)

// lastWord splits the start of a line into its finished words and the rest.
var lastWord = regexp.MustCompile(`(?s)^(\s*(?:(?:` + word.String() + `)\s+)*)(.*)$`)

// complete is a terminal.Completer. c is nil without a session.
func complete(ctx context.Context, c *zk.Client, text string) (begun string, endings []string) {
	return completeAmong(ctx, c, Commands(), text)
}

// completeAmong completes a command that has one of the given names.
func completeAmong(ctx context.Context, c *zk.Client, names []string, text string) (begun string, endings []string) {
	parts := lastWord.FindStringSubmatch(lastCommand(text))
	before, begun, quote := splitLine(parts[1]), parts[2], ""
	if strings.IndexAny(begun, `"'`) == 0 {
		quote, begun = begun[:1], begun[1:]
	}
	if len(before) > 0 && before[0] == "multi" && quote != "" {
		return completeAmong(ctx, c, slices.Collect(maps.Keys(operations)), begun)
	}
	if len(before) > 0 && strings.HasPrefix(begun, "/") && c != nil {
		return completePath(ctx, c, escaped.ReplaceAllString(begun, "$1"), quote)
	}
	for _, candidate := range sorted(candidates(names, before, begun)) {
		if ending, ok := strings.CutPrefix(candidate, begun); ok {
			endings = append(endings, ending+quote+" ")
		}
	}
	return begun, endings
}

// CompleteCommand returns the commands that start with prefix, each as "name\tsummary", for completion in the user's
// login shell. ok is false if no command name can follow args, the words after "paddock cli".
func CompleteCommand(args []string, prefix string) (matches []string, ok bool) {
	flags := new(shell).flags()
	err := flags.Parse(args)
	wantsName := flags.NArg() == 0 || slices.Equal(flags.Args(), []string{"help"})
	if err != nil || !wantsName || strings.HasPrefix(prefix, "-") {
		return nil, false
	}
	for _, group := range commandGroups {
		for _, c := range group.commands {
			if strings.HasPrefix(c.name, prefix) {
				matches = append(matches, c.name+"\t"+c.text)
			}
		}
	}
	return matches, true
}

// candidates returns the words, other than paths, that can follow before.
func candidates(names, before []string, begun string) []string {
	if len(before) == 0 || before[0] == "help" {
		return names
	}
	cmd := find(before[0])
	if cmd == nil {
		return nil
	}
	if !strings.HasPrefix(begun, "-") {
		return strings.Fields(cmd.after[before[len(before)-1]])
	}
	return cmd.optionNames()
}

// completePath completes the last name of path. It ends the word at a znode without
// children. At any other a second Tab adds the slash, since no path may end with one.
func completePath(ctx context.Context, c *zk.Client, path, quote string) (begun string, endings []string) {
	ctx, cancel := context.WithTimeout(ctx, completeTime)
	defer cancel()
	slash := strings.LastIndexByte(path, '/')
	parent, begun := cmp.Or(path[:slash], "/"), path[slash+1:]
	if stat, ok, _ := c.Exists(ctx, parent); !ok || stat.NumChildren > completeChildren {
		return begun, nil
	}
	names, _ := c.Children(ctx, parent) // an error only means that there is nothing to offer
	untypable := func(r rune) bool { return string(r) == cmp.Or(quote, " ") || !strconv.IsPrint(r) }
	var match string
	for _, name := range sorted(names) {
		if ending, ok := strings.CutPrefix(name, begun); ok && !strings.ContainsFunc(ending, untypable) {
			match, endings = path+ending, append(endings, strings.ReplaceAll(ending, `\`, `\\`))
		}
	}
	if len(endings) == 1 {
		if stat, _, _ := c.Exists(ctx, match); stat.NumChildren == 0 {
			endings[0] += quote + " "
		} else if match == path {
			endings[0] = "/"
		}
	}
	return begun, endings
}
