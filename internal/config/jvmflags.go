// SPDX-License-Identifier: Apache-2.0

package config

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// jvmFlags holds the parsed options of a Java server.
type jvmFlags struct {
	props    []jvmProperty // in order; of a name given twice, the last counts, as in a JVM
	ignored  []string      // names of flags that mean nothing outside a JVM, without repetition
	argFile  bool          // a variable names an @file
	jmxAgent bool          // a flag loads jmx_exporter
	xmx      string        // the size in the last -Xmx
	unread   []jvmProperty // without values: only a shell could tell those
	findings
}

var jmxAgent = regexp.MustCompile(`(?i)^-javaagent:[^=]*(jmx|prometheus)`)

// jvmProperty is one -Dname=value.
type jvmProperty struct {
	name, value string
	origin      Origin
}

// readJVMFlags returns the options that Apache's server would get with a configuration file in dir, or with none if
// dir is "". Its scripts first source zookeeper-env.sh and java.env there. If two variables set a property, the one
// read later below wins. ZOO_DATADIR_AUTOCREATE_DISABLE is the scripts' spelling of
// -Dzookeeper.datadir.autocreate=false.
func readJVMFlags(env func(string) string, shell func(*Script), dir string) jvmFlags {
	if env == nil {
		env = func(string) string { return "" }
	}
	v := &shellVars{env: env, shell: shell, set: map[string]shellVar{"ZOOCFGDIR": {value: dir}}}
	var f jvmFlags
	f.oldStart(v, dir)
	if dir != "" && !SameFile(dir, env("PADDOCK_SOURCED_DIR")) { // bin/zkEnv.sh has run those of that directory
		v.source(filepath.Join(dir, "zookeeper-env.sh"))
		v.source(filepath.Join(dir, "java.env"))
	}
	f.take(v)
	for _, name := range commandLine {
		if off := v.get("ZOO_DATADIR_AUTOCREATE_DISABLE"); name == flagVars[0] && off.value != "" {
			f.props = append(f.props, jvmProperty{"zookeeper.datadir.autocreate", "false", off.origin})
		}
		if slices.Contains(flagVars, name) {
			f.add(v.get(name))
		} else {
			f.javaOptions(v.get(name))
		}
	}

	for _, name := range flagVars {
		f.warnUnused(shellVar{value: env(name), origin: Origin{File: name}},
			fmt.Sprintf("%s overwrites this environment variable", v.get(name).origin))
	}
	return f
}

// take adds what the reader of scripts has found.
func (f *jvmFlags) take(v *shellVars) {
	f.warnings = append(f.warnings, v.warnings...)
	f.problems = append(f.problems, v.problems...)
	f.unread = append(f.unread, v.unread...)
}

// warnUnused warns of the settings in a variable that have no effect.
func (f *jvmFlags) warnUnused(from shellVar, why string) {
	var other jvmFlags
	other.add(from)
	f.jmxAgent = f.jmxAgent || other.jmxAgent
	var names []string
	for _, p := range other.props {
		found := slices.ContainsFunc(f.props, func(q jvmProperty) bool { return p.name == q.name })
		if name := "-D" + nameOnly(p.name); !found && isSetting(p.name) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if names != nil {
		f.warn("%s: no effect: %s (%s)", from.origin, strings.Join(names, " "), why)
	}
}

// isSetting reports whether a system property configures a ZooKeeper server.
func isSetting(property string) bool {
	key, prefixed := strings.CutPrefix(property, "zookeeper.")
	r := find(key)
	return r != nil && (prefixed || r.spell == bare || r.spell == bareAlso)
}

// javaOptions reads a variable that is meant for the JVM or for Kafka's scripts. Such a variable often applies to
// other programs too, so only its ZooKeeper settings are kept.
func (f *jvmFlags) javaOptions(from shellVar) {
	var other jvmFlags
	other.add(from)
	f.jmxAgent = f.jmxAgent || other.jmxAgent
	f.xmx = cmp.Or(other.xmx, f.xmx)
	if strings.Contains(from.value, Unread) {
		f.warnings = append(f.warnings, other.warnings...)
	} else if other.argFile {
		f.warnArgFile(from.origin)
	}
	f.unread = append(f.unread, other.unread...)
	for _, p := range other.props {
		if isSetting(p.name) {
			f.props = append(f.props, p)
		}
	}
}

// withArgument are the JVM's options whose value is the next word.
var withArgument = []string{"-cp", "-classpath", "--class-path", "-p", "--module-path", "--upgrade-module-path",
	"--add-modules", "--add-opens", "--add-exports", "--add-reads", "--patch-module", "--enable-native-access",
	"--source", "-jar", "-m", "--module"}

// variable matches a word that is just $NAME or ${NAME}.
var variable = regexp.MustCompile(`^\$(?:(\w+)|\{(\w+)\})$`)

// add reads the flags of a variable. No message repeats a value: it may be a password, or the rest of one.
func (f *jvmFlags) add(from shellVar) {
	for _, m := range propertyWithGap.FindAllStringSubmatch(from.marked, -1) {
		f.warn("%s: %s uses $%s, which is empty or not set", from.origin, m[1], m[2])
	}
	last := "" // the previous flag
	flags := splitFlags(from.value)
	for i := 0; i < len(flags); i++ {
		w := flags[i].text
		def, isProperty := strings.CutPrefix(w, "-D")
		ref := variable.FindStringSubmatch(w)
		switch {
		case w == "-D" && i+1 < len(flags):
			i++
			f.refuse(from.origin, "-D "+nameOnly(flags[i].text), "", "there must be no blank after -D")
		case isProperty && def != "":
			name, value, _ := strings.Cut(def, "=")
			last = "-D" + nameOnly(name)
			if strings.Contains(def, Unread) {
				f.warn("%s: %s is not read: only a shell can evaluate it", from.origin, last)
				f.unread = append(f.unread, jvmProperty{name: name, origin: from.origin})
				continue
			}
			if flags[i].quotes && isSetting(name) {
				f.warn("%s: %s: the quotes around its value are removed; "+
					"Apache ZooKeeper keeps them as part of the value", from.origin, last)
			}
			f.props = append(f.props, jvmProperty{name, value, from.origin})
		case maxHeap.MatchString(w):
			last = nameOnly(w)
			f.xmx = maxHeap.FindStringSubmatch(w)[1]
		case strings.HasPrefix(w, "-") && (strings.HasPrefix(w, "-X") || !IsSecret(strings.TrimPrefix(last, "-D"))):
			if slices.Contains(withArgument, w) {
				i++
			}
			last = nameOnly(w)
			f.jmxAgent = f.jmxAgent || jmxAgent.MatchString(w)
			if !slices.Contains(f.ignored, last) {
				f.ignored = append(f.ignored, last)
			}
		case w == "", ref != nil && slices.Contains(flagVars, ref[1]+ref[2]): // that one is read anyway
		case ref != nil:
			f.warn("%s: %s is not expanded, so the flags in that variable have no effect", from.origin, w)
		case strings.Contains(w, Unread):
			f.warn("%s: flags that only a shell can evaluate are not read", from.origin)
		case strings.HasPrefix(w, "@") && !IsSecret(strings.TrimPrefix(last, "-D")):
			f.argFile = true
			f.warnArgFile(from.origin)
		case last == "":
			f.warn("%s: does not begin with a flag; the text before the first flag is ignored", from.origin)
		default:
			f.warn("%s: %s ends at the first blank; what follows is ignored", from.origin, last)
		}
	}
}

func (f *jvmFlags) warnArgFile(origin Origin) {
	f.warn("%s: a file of flags (@file) is not read: write its flags into the variable", origin)
}

// nameOnly returns a flag or property without its value, for messages.
func nameOnly(flag string) string {
	name, _, _ := strings.Cut(flag, "=")
	if i := strings.IndexFunc(name, func(r rune) bool { return r == ':' || r <= ' ' }); i > 0 && !strings.HasPrefix(name, "-XX:") {
		name = name[:i]
	}
	return printable(name)
}

// jvmWord is one word of a variable of flags.
type jvmWord struct {
	text   string
	quotes bool // its value was in quotes
}

var (
	anotherFlag     = regexp.MustCompile(`\s-[A-Za-z-]`)
	anotherProperty = regexp.MustCompile(`\s-[DX]`)
)

// splitFlags splits s at white space. Apache's scripts treat a quote as an ordinary character. Here a quote groups a
// word if it begins a word or a value and closes before the next flag; Java would refuse such a word. Quotes around
// all flags, which env files leave, are removed. A backslash is an ordinary character.
func splitFlags(s string) []jvmWord {
	s = strings.TrimSpace(s)
	if n := len(s) - 1; n > 0 && isQuote(s[0]) && s[n] == s[0] && strings.Count(s, s[:1]) == 2 && anotherFlag.MatchString(s) {
		s = s[1:n]
	}
	var flags []jvmWord
	for i := 0; i < len(s); {
		if isSpace(s[i]) {
			i++
			continue
		}
		var one jvmWord
		from := i
		for i < len(s) && !isSpace(s[i]) {
			if isQuote(s[i]) && (i == from || s[i-1] == '=') {
				end := strings.IndexByte(s[i+1:], s[i])
				if end >= 0 && !anotherProperty.MatchString(s[i+1:i+1+end]) {
					one.text += s[i+1 : i+1+end]
					one.quotes = i > from
					i += end + 2
					continue
				}
				if i == from { // never closed
					i++
					continue
				}
			}
			one.text += s[i : i+1]
			i++
		}
		flags = append(flags, one)
	}
	return flags
}

func isQuote(c byte) bool { return c == '"' || c == '\'' }
func isSpace(c byte) bool { return c == ' ' || c == '\t' || c == '\n' || c == '\r' }
