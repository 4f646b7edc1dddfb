// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"os"
	"regexp"
	"strings"

	"paddock/internal/ops/probe/words"
	"paddock/internal/sys/textfile"
)

// jvmOptions collects the options of running JVMs from their command lines, environments and option files.
type jvmOptions struct {
	options []string // in Java's order, in which a later option overrides an earlier one
	unread  []string // the sources that could not be read
}

// addProcess adds the options of the process with this directory in /proc. args precede its main class.
func (j *jvmOptions) addProcess(process string, args []string) {
	environ, err := os.ReadFile(process + "/environ")
	if err != nil {
		j.unread = append(j.unread, "JAVA_TOOL_OPTIONS, JDK_JAVA_OPTIONS and _JAVA_OPTIONS")
	}
	env := words.Pairs(string(environ), "\x00", "=")
	all := splitJavaOptions(env["JAVA_TOOL_OPTIONS"])
	all = append(all, splitJavaOptions(env["JDK_JAVA_OPTIONS"])...)
	all = append(all, args...)
	all = append(all, splitJavaOptions(env["_JAVA_OPTIONS"])...)
	all = j.expandFiles(process, all, "@")
	all = j.expandFiles(process, all, "-XX:VMOptionsFile=")
	j.options = append(j.options, all...)
}

// expandFiles replaces each argument that consists of prefix and a file name by the options in that file.
func (j *jvmOptions) expandFiles(process string, args []string, prefix string) (expanded []string) {
	for _, arg := range args {
		name, isFile := strings.CutPrefix(arg, prefix)
		if !isFile {
			expanded = append(expanded, arg)
			continue
		}
		text, ok := readOptionFile(pathSeenBy(process, name))
		if !ok {
			j.unread = append(j.unread, name)
		}
		expanded = append(expanded, splitJavaOptions(text)...)
	}
	return expanded
}

func readOptionFile(path string) (text string, ok bool) {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() { // reading a pipe could block forever
		return "", false
	}
	data, err := textfile.Read(path)
	return string(data), err == nil
}

var (
	javaQuoted = regexp.MustCompile(`"([^"]*)"|'([^']*)'`)
	// javaToken matches a comment, or an option in which quotes protect white space.
	javaToken = regexp.MustCompile(`#.*|(?:` + javaQuoted.String() + `|\S)+`)
)

// splitJavaOptions splits the text of a variable or an option file. It does not interpret backslashes.
func splitJavaOptions(text string) (options []string) {
	for _, token := range javaToken.FindAllString(text, -1) {
		if token[0] != '#' {
			options = append(options, javaQuoted.ReplaceAllString(token, "$1$2"))
		}
	}
	return options
}
