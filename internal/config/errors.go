// SPDX-License-Identifier: Apache-2.0

package config

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"paddock/internal/sys/display"
)

// Problem is one setting that is refused. It prints as
//
//	zoo.cfg:12: clientPort=70000: must be between 1 and 65535
type Problem struct {
	Origin
	Key    string // "" when the line or the file as a whole is at fault
	Value  string // "" when the key is missing; masked when the key is a secret
	Reason string
	Denied bool // this user may not read the file
}

func (p *Problem) Error() string {
	var b strings.Builder
	b.WriteString(p.Origin.String())
	if p.Key != "" {
		b.WriteString(": " + p.Key)
		if p.Value != "" {
			b.WriteString("=" + printable(p.Value))
		}
	}
	return b.String() + ": " + p.Reason
}

// Problems is every refused setting of one Load, in the order of the sources and lines; it is never empty.
type Problems []*Problem

func (p Problems) Error() string { return errors.Join(p.Unwrap()...).Error() }

// Unwrap lets errors.As find a single Problem.
func (p Problems) Unwrap() []error {
	errs := make([]error, len(p))
	for i, one := range p {
		errs[i] = one
	}
	return errs
}

// findings are what the reader of a source has to tell the operator.
type findings struct {
	warnings []string
	routine  []string // see Config.RoutineWarnings
	problems Problems
}

// refuse records a problem. It masks the value if the key is a secret.
func (f *findings) refuse(o Origin, key, value, reason string) {
	f.problems = append(f.problems, &Problem{Origin: o, Key: printable(key), Value: mask(key, value), Reason: reason})
}

// refuseFile records a problem with a file that cannot be used because of err.
func (f *findings) refuseFile(o Origin, reason string, err error) {
	f.problems = append(f.problems, &Problem{Origin: o, Reason: reason, Denied: errors.Is(err, fs.ErrPermission)})
}

// warnRoutinely records one of Config.RoutineWarnings.
func (f *findings) warnRoutinely(format string, args ...any) {
	f.warn(format, args...)
	f.routine = append(f.routine, fmt.Sprintf(format, args...))
}

func (f *findings) warn(format string, args ...any) {
	f.warnings = append(f.warnings, fmt.Sprintf(format, args...))
}

// String prints file:line, or the file alone where there are no lines.
func (o Origin) String() string {
	switch {
	case o.File == "":
		return "configuration"
	case o.Line > 0:
		return fmt.Sprintf("%s:%d", o.File, o.Line)
	}
	return o.File
}

// printable truncates s and escapes control characters, so that it fits on one line of the log.
func printable(s string) string {
	const most = 200
	ellipsis := ""
	if len(s) > most {
		s, ellipsis = s[:most], "..."
	}
	return display.EscapeLine(s) + ellipsis
}
