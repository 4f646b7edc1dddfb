// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"bytes"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
)

// blanks separate the words of a line.
const blanks = " \t\f"

var (
	escaped = regexp.MustCompile(`\\(.?)`)
	word    = regexp.MustCompile(`"[^"]*"|'[^']*'|[^\s"']\S*`)
)

// splitLine splits a line into words as zkCli does, whose users put JSON in single quotes.
// First it removes each backslash and keeps the next character. Quotes then group a whole
// word; inside a word, or unmatched, they have no special meaning. A line that begins with
// '#' is a comment.
func splitLine(text string) []string {
	words := word.FindAllString(escaped.ReplaceAllString(text, "$1"), -1)
	if len(words) > 0 && words[0][0] == '#' {
		return nil
	}
	for i, w := range words {
		words[i] = unquote(w)
	}
	return words
}

func unquote(w string) string {
	if w[0] == '"' || w[0] == '\'' {
		return w[1 : len(w)-1]
	}
	return w
}

// checkJSON rejects a line of the named command if splitLine would turn its value from a valid JSON object
// or array into invalid JSON. Up to 3.9.3, zkCli stored such a value as typed.
func checkJSON(name, line string) error {
	if cmd := find(name); cmd == nil || !cmd.value || !strings.Contains(line, `\`) {
		return nil
	}
	for _, w := range word.FindAllString(line, -1) {
		typed := bytes.TrimSpace([]byte(unquote(w)))
		if json.Valid(typed) && (typed[0] == '{' || typed[0] == '[') && !json.Valid(escaped.ReplaceAll(typed, []byte("$1"))) {
			return badf("The value is not stored: backslashes are escape characters, and dropping them would make this JSON invalid. " +
				"Double each backslash, or use `set -f FILE PATH` or `create -f FILE PATH`.")
		}
	}
	return nil
}

// losesBackslashes reports whether splitLine drops a backslash outside the first path. In a path,
// Tab writes the backslashes, and a mistake shows at once.
func losesBackslashes(text string) bool {
	if !strings.Contains(text, `\`) { // spares most lines of a long script the search
		return false
	}
	words := word.FindAllString(text, -1)
	if i := slices.IndexFunc(words, isPath); i >= 0 {
		words = slices.Delete(words, i, i+1)
	}
	return strings.Contains(strings.Join(words, " "), `\`)
}

func isPath(word string) bool { return strings.HasPrefix(strings.TrimLeft(word, `"'`), "/") }

// deliberateEscapes removes the backslashes that scripts for zkCli write on purpose.
var deliberateEscapes = strings.NewReplacer(`\\`, "", `\"`, "", `\'`, "")

// splitCommands splits text at the line ends outside quotes. It reads quotes as splitLine does,
// and returns the one that is still open, or 0.
func splitCommands(text string) (commands []string, quote byte) {
	var start int
	var begun, inWord, comment bool // of the command from start
	for i := 0; i < len(text); i++ {
		if text[i] == '\\' && i+1 < len(text) {
			i++
		}
		switch c := text[i]; {
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '\n' || c == '\r':
			commands = append(commands, text[start:i])
			start, begun, inWord, comment = i+1, false, false, false
		case comment || strings.IndexByte(blanks, c) >= 0:
			inWord = false
		case !inWord && (c == '"' || c == '\''):
			quote, begun = c, true
		default:
			comment, begun, inWord = !begun && c == '#', true, true
		}
	}
	return append(commands, text[start:]), quote
}

func openQuote(text string) byte {
	_, quote := splitCommands(text)
	return quote
}

func hasOpenQuote(text string) bool { return openQuote(text) != 0 }

func lastCommand(text string) string {
	commands, _ := splitCommands(text)
	return commands[len(commands)-1]
}

// checkEnd returns an error if it is unclear where a command ends. zkCli would store a part of the value.
func checkEnd(command string) error {
	if hasOpenQuote(command) {
		return badf("A quote is not closed.")
	}
	if strings.Contains(command, "\n") && closesInsideWord(command) {
		return badf("A quote is not closed: the next quote is on a later line, " +
			"and is not followed by a space or the end of the line.")
	}
	unpaired := strings.ReplaceAll(command, `\\`, "")
	if strings.HasSuffix(strings.TrimRight(unpaired, blanks), `\`) {
		return badf("A backslash does not continue a line. Quote a value of several lines, and write \\\\ for a backslash.")
	}
	return nil
}

// closesInsideWord reports whether a value of several lines has more text right after its last quote.
// That is how a missing quote looks: the quote that begins a later command's value seems to close it.
func closesInsideWord(command string) bool {
	text := escaped.ReplaceAllString(command, "$1") + " "
	return slices.ContainsFunc(word.FindAllStringIndex(text, -1), func(at []int) bool {
		return strings.Contains(text[at[0]:at[1]], "\n") && strings.IndexByte(blanks, text[at[1]]) < 0
	})
}

// quotedCommand returns the name of the first command that stands on a later line of command, and so
// inside a value. It may be a line of that value, or the sign of two missing quotes.
func quotedCommand(command string) string {
	for _, line := range strings.Split(command, "\n")[1:] {
		words := strings.Fields(line)
		if len(words) == 0 {
			continue
		}
		cmd := find(words[0])
		if cmd == nil {
			continue
		}
		// Prose can begin with "set" or "version" too, so the rest of the line must fit the command.
		hasPath := slices.ContainsFunc(words, isPath)
		args, err := parseArgs(cmd.options, words[1:])
		needsNoPath := cmd.min == 0 && err == nil && len(args.words) <= cmd.max
		if hasPath || needsNoPath || slices.Contains([]string{"addauth", "reconfig", "import"}, cmd.name) {
			return cmd.name
		}
	}
	return ""
}
