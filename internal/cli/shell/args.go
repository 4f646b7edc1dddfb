// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// errUsage reports missing or extra arguments.
var errUsage = errors.New("wrong arguments")

// badf reports an invalid argument. Its text may be a sentence of zkCli, and is printed as it is.
func badf(format string, args ...any) error { return fmt.Errorf(format, args...) }

// An unknownOption is a word with a hyphen that the command does not take.
type unknownOption struct {
	word      string
	afterWord bool // it follows a word that is no option
}

func (e unknownOption) Error() string { return "Unrecognized option: " + e.word }

// arguments holds a command's positional words and its options.
type arguments struct {
	words  []string
	values map[byte]string   // options given; "" for those without a value
	all    map[byte][]string // each value of an option that is repeated

	beforeDashes int // words before "--"; 0 without it
}

// parseArgs extracts options from anywhere in args. spec has a letter for each option,
// followed by ':' if it takes a value. As in zkCli, options may be combined and a number may
// follow its letter: "-sR", "-v0". "--" ends the options; "-" and negative numbers are plain
// words.
func parseArgs(spec string, args []string) (*arguments, error) {
	a := &arguments{values: map[byte]string{}, all: map[byte][]string{}}
	for i := 0; i < len(args); i++ {
		w := args[i]
		if w == "--" {
			a.beforeDashes, a.words = len(a.words), append(a.words, args[i+1:]...)
			break
		}
		if len(w) < 2 || w[0] != '-' || w[1] >= '0' && w[1] <= '9' {
			a.words = append(a.words, w)
			continue
		}
		for at := 1; at < len(w); at++ {
			letter := w[at]
			known := strings.IndexByte(spec, letter)
			if known < 0 || letter == ':' {
				return nil, unknownOption{w, len(a.words) > 0}
			}
			if !strings.HasPrefix(spec[known+1:], ":") {
				a.values[letter] = ""
				continue
			}
			value := w[at+1:]
			if value == "" {
				if i++; i == len(args) {
					return nil, badf("Missing argument for option: %c", letter)
				}
				value = args[i]
			} else if !strings.ContainsRune("-0123456789", rune(value[0])) {
				return nil, unknownOption{w, len(a.words) > 0}
			}
			a.values[letter], a.all[letter] = value, append(a.all[letter], value)
			break
		}
	}
	return a, nil
}

func (a *arguments) has(option byte) bool {
	_, ok := a.values[option]
	return ok
}

// word returns the i-th word, or "".
func (a *arguments) word(i int) string {
	if i < len(a.words) {
		return a.words[i]
	}
	return ""
}

// path returns the first word if it is a path, or "".
func (a *arguments) path() string {
	if strings.HasPrefix(a.word(0), "/") {
		return a.word(0)
	}
	return ""
}

// number returns an option's 32-bit value, or missing if the option is absent.
func (a *arguments) number(option byte, missing int32) (int32, error) {
	v, ok := a.values[option]
	if !ok {
		return missing, nil
	}
	n, err := strconv.ParseInt(v, 10, 32)
	if err != nil {
		return 0, badf("-%c argument must be an int value", option)
	}
	return int32(n), nil
}
