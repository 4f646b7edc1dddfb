// SPDX-License-Identifier: Apache-2.0

package config

import (
	"bytes"
	"cmp"
	"math"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"paddock/internal/sys/textfile"
)

// shellVars is the environment after the plain assignments of shell scripts. The scripts are parsed, never run.
// Values that need a shell are marked as unread.
type shellVars struct {
	env    func(string) string
	set    map[string]shellVar // by the scripts
	shell  func(*Script)       // may be nil
	unread []jvmProperty       // named in statements that were skipped
	findings
}

type shellVar struct {
	value  string
	origin Origin
	marked string // value with its gaps; get fills it in
}

// Unread replaces a part of a value that only a shell could evaluate. No environment variable can contain it.
const Unread = "\x00"

// A gap stands in a script's value where a variable was empty. It has the variable's name between two marks.
const gapMark = "\x01"

var (
	gap             = regexp.MustCompile(gapMark + `\w+` + gapMark)
	propertyWithGap = regexp.MustCompile(`(-D[\w.-]+)=[^\s` + gapMark + `]*` + gapMark + `(\w+)` + gapMark)
)

func (v *shellVars) get(name string) shellVar {
	if s, ok := v.set[name]; ok {
		return shellVar{gap.ReplaceAllString(s.value, ""), s.origin, s.value}
	}
	return shellVar{value: v.env(name), origin: Origin{File: name}}
}

// flagVars are the variables whose flags reach the server by way of the scripts of Debian, Kafka and Apache.
var flagVars = []string{"JAVA_OPTS", "KAFKA_OPTS", "SERVER_JVMFLAGS", "JVMFLAGS"}

// commandLine has flagVars, the JVM's own variables and the others of Kafka's scripts, in the order in which Java gets them.
var commandLine = []string{"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "KAFKA_HEAP_OPTS", "KAFKA_JVM_PERFORMANCE_OPTS",
	"KAFKA_GC_LOG_OPTS", "KAFKA_JMX_OPTS", "KAFKA_LOG4J_OPTS", "JAVA_OPTS", "KAFKA_OPTS", "EXTRA_ARGS", "SERVER_JVMFLAGS",
	"JVMFLAGS", "_JAVA_OPTIONS"}

// optionVars are all variables that are searched for settings.
var optionVars = append([]string{"ZOO_DATADIR_AUTOCREATE_DISABLE"}, commandLine...)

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
	if err := textfile.Check(data); err != nil {
		v.warn("%s: %s; the Java options in it are lost", file, err)
		return
	}
	data = bytes.TrimPrefix(data, []byte(textfile.BOM))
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

// Get returns the value of a variable, for use in Set, and reports whether it has any.
func (s *Script) Get(name string) (value string, ok bool) {
	v := s.vars.get(name)
	if _, assigned := s.vars.set[name]; !assigned && v.value == "" {
		if v.value = s.ofBash(name); v.value == "" && !slices.Contains(optionVars, name) {
			return gapMark + name + gapMark, false
		}
	}
	return cmp.Or(v.marked, v.value), v.value != ""
}

// bashVariable matches the names that bash, or zkEnv.sh, sets by itself.
var bashVariable = regexp.MustCompile(`^(\W|0|BASH\w*|S?RANDOM|PPID|GROUPS|SECONDS|EPOCH\w+|LINENO|(OS|HOST|MACH)TYPE|ZOOBINDIR|ZOOKEEPER_PREFIX)$`)

// ofBash returns the value that a variable would have in bash without being in the environment.
func (s *Script) ofBash(name string) (value string) {
	switch name {
	case "HOSTNAME":
		value, _ = os.Hostname()
	case "PWD":
		value, _ = os.Getwd()
	case "UID":
		value = strconv.Itoa(os.Getuid())
	case "EUID":
		value = strconv.Itoa(os.Geteuid())
	case "BASH_SOURCE":
		value = s.file
	default:
		if bashVariable.MatchString(name) {
			value = Unread
		}
	}
	return value
}

// Set applies an assignment in a line.
func (s *Script) Set(name, value string, line uint) {
	s.vars.set[name] = shellVar{value: value, origin: Origin{s.file, int(line)}}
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

// Skipped notes that the statement in these lines is not read. It warns if the statement sets options.
func (s *Script) Skipped(from, to uint, setsOptions bool) {
	names := s.passOver(from, to)
	if !setsOptions {
		return
	}
	s.vars.warn(`%s: is not read: only plain assignments are supported, such as JVMFLAGS="-Dname=value"%s`,
		Origin{s.file, int(from)}, names)
}

// WarnSyntax warns that a syntax error ends the script at a line, which is 0 if it is unknown.
func (s *Script) WarnSyntax(line uint, why string) {
	s.vars.warn("%s: is not read from here on: %s%s",
		Origin{s.file, int(line)}, printable(why), s.passOver(line, math.MaxUint))
}

// between returns the text of these lines, counted from 1.
func (s *Script) between(from, to uint) []byte {
	to = min(to, uint(len(s.lines)))
	return bytes.Join(s.lines[min(max(from, 1)-1, to):to], nil)
}

var (
	propertyName = regexp.MustCompile(`-D[\w.-]+`)
	commentLine  = regexp.MustCompile(`(?m)^\s*#.*`)
)

// passOver notes the properties in these lines as unread. It returns a message suffix with their names, never
// their values.
func (s *Script) passOver(from, to uint) string {
	var names []string
	for _, name := range propertyName.FindAllString(string(commentLine.ReplaceAll(s.between(from, to), nil)), -1) {
		if !slices.Contains(names, name) {
			names = append(names, name)
			s.vars.unread = append(s.vars.unread, jvmProperty{name: name[2:], origin: Origin{s.file, int(from)}})
		}
	}
	if names == nil {
		return ""
	}
	return "; it has " + strings.Join(names, " ")
}
