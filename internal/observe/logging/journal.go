// SPDX-License-Identifier: Apache-2.0

package logging

import (
	"bytes"
	"io"
	"os"
	"regexp"
)

// Stderr returns standard error. Under journald, each line gets its syslog priority as a prefix,
// which journald strips (sd-daemon(3)).
func Stderr() io.Writer {
	if isJournal(os.Stderr) {
		return journalWriter{os.Stderr}
	}
	return os.Stderr
}

// levelField matches the start of a text line, a JSON line or an audit event, up to its level.
var levelField = regexp.MustCompile(`^(?:time=\S+ level=|\{"time":"[^"]+","level":"|[\d-]+ [\d:,]+ )([A-Z]+)`)

var priorities = map[string]string{"ERROR": "<3>", "WARN": "<4>", "INFO": "<6>", "DEBUG": "<7>"}

// A journalWriter takes whole lines.
type journalWriter struct{ out io.Writer }

func (j journalWriter) Write(p []byte) (int, error) {
	var text []byte
	plain := "" // the priority of lines without a level
	for line := range bytes.Lines(p) {
		if bytes.HasPrefix(line, []byte("paddock: ")) { // the program's final error, which may span lines
			plain = priorities["ERROR"]
		}
		priority := plain
		if match := levelField.FindSubmatch(line); match != nil {
			priority = priorities[string(match[1])]
		}
		text = append(text, priority...)
		text = append(text, line...)
	}
	if _, err := j.out.Write(text); err != nil {
		return 0, err
	}
	return len(p), nil
}
