// SPDX-License-Identifier: Apache-2.0

package config

import (
	"bytes"
	"math"
	"os"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

// shellVars is the environment after the plain assignments of shell scripts. The scripts are parsed, never run.
// Values that need a shell are marked as unread.
type shellVars struct {
	env   func(string) string
	set   map[string]shellVar // by the scripts
	shell func(*Script)       // may be nil
	findings
}

type shellVar struct {
	value  string
	origin Origin
}

// Unread replaces a part of a value that only a shell could evaluate. No environment variable can contain it.
const Unread = "\x00"

func (v *shellVars) get(name string) shellVar {
	if s, ok := v.set[name]; ok {
		return s
	}
	return shellVar{v.env(name), Origin{File: name}}
}

// flagVars are the variables whose flags reach Apache's server by way of its scripts.
var flagVars = []string{"SERVER_JVMFLAGS", "JVMFLAGS"}

// optionVars are all variables that are searched for settings.
var optionVars = append([]string{"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS", "JAVA_OPTS", "KAFKA_OPTS",
	"ZOO_DATADIR_AUTOCREATE_DISABLE"}, flagVars...)

// source reads a script if there is one, as a shell's "." does. It warns of a statement that is not a plain
// assignment only if the statement may change one of optionVars.
func (v *shellVars) source(file string) {
	if !isFile(file) {
		if target, err := os.Readlink(file); err == nil && target != os.DevNull {
			v.warn("%s: is not read: it links to %s, which is not a readable file", file, printable(target))
		}
		return
	}
	data, err := readFile(file)
	if err != nil {
		v.warn("%s: cannot be read, so that the Java options in it are lost: %s", file, plainOS(err))
		return
	}
	if isUTF16(data) {
		v.warn("%s: %s; the Java options in it are lost", file, inUTF16)
		return
	}
	data = bytes.TrimPrefix(data, []byte(bom))
	if !utf8.Valid(data) { // the parser requires UTF-8, even in comments
		data = []byte(latin1(data))
	}
	if v.shell == nil { // the script may hold a security setting
		v.refuse(Origin{File: file}, "", "", "this program cannot read shell scripts")
		return
	}
	v.shell(&Script{Text: data, file: file, lines: bytes.SplitAfter(data, []byte("\n")), vars: v})
}

// A Script is a file such as java.env. Source.Shell reports its statements through these methods.
type Script struct {
	Text []byte // in UTF-8

	file  string
	lines [][]byte
	vars  *shellVars
}

// Get returns the value of a variable.
func (s *Script) Get(name string) string { return s.vars.get(name).value }

// Set applies an assignment in a line.
func (s *Script) Set(name, value string, line uint) {
	s.vars.set[name] = shellVar{value, Origin{s.file, int(line)}}
}

// MayChange notes that a skipped statement may change a variable, and reports whether that may be one of optionVars.
// Any other is marked as Unread, so that a flag made from it gets a warning.
func (s *Script) MayChange(name string) (hasOptions bool) {
	if slices.Contains(optionVars, name) || strings.Contains(name, Unread) {
		return true
	}
	v := s.vars.get(name)
	if strings.HasPrefix(strings.TrimSpace(v.value), "-") {
		v.value += " " // the flags that it has so far still count
	}
	v.value += Unread
	s.vars.set[name] = v
	return false
}

// WarnSkipped warns that the statement in these lines is not read.
func (s *Script) WarnSkipped(from, to uint) {
	s.vars.warn(`%s: is not read, because only plain assignments are, such as JVMFLAGS="-Dname=value"%s`,
		Origin{s.file, int(from)}, namesOfProperties(s.between(from, to)))
}

// WarnSyntax warns that a syntax error ends the script at a line, which is 0 if it is unknown.
func (s *Script) WarnSyntax(line uint, why string) {
	s.vars.warn("%s: is not read from here on: %s%s",
		Origin{s.file, int(line)}, printable(why), namesOfProperties(s.between(line, math.MaxUint)))
}

// between returns the text of these lines, counted from 1.
func (s *Script) between(from, to uint) []byte {
	to = min(to, uint(len(s.lines)))
	return bytes.Join(s.lines[min(max(from, 1)-1, to):to], nil)
}

var propertyName = regexp.MustCompile(`-D[\w.-]+`)

// namesOfProperties returns a message suffix with the names, never the values, of the properties in text.
func namesOfProperties(text []byte) string {
	var names []string
	for _, name := range propertyName.FindAllString(string(text), -1) {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if names == nil {
		return ""
	}
	return "; it has " + strings.Join(names, " ")
}
