// SPDX-License-Identifier: Apache-2.0

package logging

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
)

// Format is the form of a log's lines. The zero value means Text.
type Format string

// The formats.
const (
	Text Format = "text"
	JSON Format = "json"
)

// Logger returns a logger that writes the lines from level up to w.
func (f Format) Logger(w io.Writer, level slog.Leveler) *slog.Logger {
	if f == JSON {
		return slog.New(slog.NewJSONHandler(w, &slog.HandlerOptions{Level: level, ReplaceAttr: asInText}))
	}
	return slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{Level: level}))
}

// asInText gives a value the form that it has in a text log. Otherwise an address would be
// an object, and a zxid a number that many readers of JSON round.
func asInText(_ []string, a slog.Attr) slog.Attr {
	if kind := a.Value.Kind(); kind == slog.KindAny || kind == slog.KindDuration {
		a.Value = slog.StringValue(fmt.Sprintf("%+v", a.Value.Any()))
	}
	return a
}

// ParseLevel reads the name of a level, in any case. TRACE, which Apache's server has, is DEBUG.
func ParseLevel(name string) (slog.Level, error) {
	switch strings.ToUpper(name) {
	case "ERROR":
		return slog.LevelError, nil
	case "WARN":
		return slog.LevelWarn, nil
	case "INFO":
		return slog.LevelInfo, nil
	case "DEBUG", "TRACE":
		return slog.LevelDebug, nil
	}
	return slog.LevelInfo, errors.New("must be ERROR, WARN, INFO, DEBUG or TRACE")
}
