// SPDX-License-Identifier: Apache-2.0

package config

import (
	"cmp"
	"log/slog"
	"math"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"paddock/internal/observe/logging"
)

// Logs holds the settings of the server's log and of the audit log. The zero value is text on standard error.
type Logs struct {
	Level  slog.Level
	Format logging.Format
	File   logging.Rotation // without a Path: standard error

	Audit       bool
	AuditFormat logging.Format
	AuditFile   logging.Rotation // without a Path: the server's log
}

// logKeys holds the values from which resolveLogs makes Logs.
type logKeys struct {
	level, consoleLevel, fileLevel    string
	toFile                            bool
	dir, file, format, size           string
	auditFile, auditFormat, auditSize string
}

func logsSection() section {
	formats := []string{string(logging.Text), string(logging.JSON)}
	return section{title: "Logs", rows: []row{
		{key: "log.level", kind: text, check: parsedBy(logging.ParseLevel), bind: func(c *Config) any { return &c.logKeys.level },
			doc: "paddock only. ERROR, WARN, INFO or DEBUG (TRACE means DEBUG). It overrides the two thresholds."},
		{key: "console.threshold", kind: text, def: "INFO", empty: "is empty: the default applies",
			bind: func(c *Config) any { return &c.logKeys.consoleLevel }, doc: "Log level for standard error."},
		{key: "log.threshold", kind: text, def: "INFO", empty: "is empty: the default applies",
			bind: func(c *Config) any { return &c.logKeys.fileLevel }, doc: "Log level for the log file."},
		{key: "log.format", kind: text, def: "text", oneOf: formats, bind: func(c *Config) any { return &c.logKeys.format },
			doc: "paddock only. Format of the [log](../operate/logging.md)."},
		{key: "log.toFile", kind: boolean, def: "false", bind: func(c *Config) any { return &c.logKeys.toFile },
			doc: "paddock only. Log to `log.file` instead of standard error."},
		{key: "log.dir", kind: text, def: ".", empty: "is empty: the default applies",
			bind: func(c *Config) any { return &c.logKeys.dir }, doc: "The directory of `log.file` and `auditlog.file`, unless they are absolute."},
		{key: "log.file", kind: text, def: "zookeeper.log", empty: "is empty: the default applies",
			bind: func(c *Config) any { return &c.logKeys.file }, doc: "Log file name, if `log.toFile` is true."},
		{key: "log.maxfilesize", kind: text, def: "256MB", check: checkFileSize,
			bind: func(c *Config) any { return &c.logKeys.size },
			doc:  "Log rotation size: bytes, or a number with KB, MB or GB. 0 is never."},
		{key: "log.maxbackupindex", kind: number, def: "20", lo: 1, raise: true,
			bind: func(c *Config) any { return &c.Logs.File.Backups }, doc: "Rotated files to keep."},
		{key: "audit.enable", kind: boolean, def: "false", bind: func(c *Config) any { return &c.Logs.Audit },
			doc: "Write the [audit log](../operate/logging.md#the-audit-log)."},
		{key: "auditlog.file", kind: text, bind: func(c *Config) any { return &c.logKeys.auditFile },
			doc: "Audit log file. Default: the server log."},
		{key: "auditlog.format", kind: text, oneOf: formats, bind: func(c *Config) any { return &c.logKeys.auditFormat },
			doc: "paddock only. Audit log format. Default: `log.format`."},
		{key: "auditlog.maxfilesize", kind: text, def: "10MB", check: checkFileSize,
			bind: func(c *Config) any { return &c.logKeys.auditSize },
			doc:  "paddock only. Like `log.maxfilesize`."},
		{key: "auditlog.maxbackupindex", kind: number, def: "10", lo: 1, raise: true,
			bind: func(c *Config) any { return &c.Logs.AuditFile.Backups }, doc: "paddock only. Like `log.maxbackupindex`."},
		{key: "clientlog.enable", kind: boolean, def: "true", bind: func(c *Config) any { return &c.ClientLog },
			doc: "paddock only. Write the [client log](../operate/logging.md#the-client-log), which `paddock history` uses to identify users."},
	}}
}

func checkFileSize(s string) string {
	if fileSize(s) < 0 {
		return "must be a number of bytes, or a number followed by KB, MB or GB"
	}
	return ""
}

// fileSize reads a size as logback.xml has it. It returns -1 if s is none.
func fileSize(s string) int64 {
	digits := strings.TrimRight(s, " KMGBkmgb")
	shift, ok := map[string]int{"": 0, "KB": 10, "MB": 20, "GB": 30}[strings.ToUpper(strings.TrimSpace(s[len(digits):]))]
	n, err := strconv.ParseInt(digits, 10, 64)
	if !ok || err != nil || n < 0 || n > math.MaxInt64>>shift {
		return -1
	}
	return n << shift
}

// resolveLogs finds the files and the level. Apache's scripts always pass log.dir and log.file,
// and only logback.xml makes its server use them. Here log.toFile does.
func (l *loader) resolveLogs() {
	c, k := &l.cfg.Logs, l.cfg.logKeys
	inDir := func(name string) string {
		if name == "" || filepath.IsAbs(name) {
			return name
		}
		return filepath.Join(k.dir, name)
	}
	key, threshold := "console.threshold", k.consoleLevel
	if k.toFile {
		key, threshold = "log.threshold", k.fileLevel
		defaultFile := find("log.file").def
		c.File.Path = inDir(cmp.Or(k.file, defaultFile))
	}
	c.AuditFile.Path = inDir(k.auditFile)
	l.checkLogPath(c.File.Path, "log.file")
	if c.Audit {
		l.checkLogPath(c.AuditFile.Path, "auditlog.file")
		l.warnOfLogback()
	}
	c.File.MaxSize, c.AuditFile.MaxSize = fileSize(k.size), fileSize(k.auditSize)
	c.Format, c.AuditFormat = logging.Format(k.format), logging.Format(cmp.Or(k.auditFormat, k.format))
	var err error
	if c.Level, err = logging.ParseLevel(cmp.Or(k.level, threshold, "INFO")); err != nil {
		l.warn("%s %v: the level is INFO", key, err)
	}
}

var xmlComment = regexp.MustCompile(`(?s)<!--.*?-->`)

// warnOfLogback warns if the audit events go elsewhere than Apache's server would have put them.
func (l *loader) warnOfLogback() {
	if l.src.File == "" || l.cfg.Logs.AuditFile.Path != "" {
		return
	}
	file := filepath.Join(filepath.Dir(l.src.File), "logback.xml")
	text, _ := readFile(file) // most installations have none
	if strings.Contains(xmlComment.ReplaceAllString(string(text), ""), "org.apache.zookeeper.audit") {
		l.warn("%s is not read, so audit events go into the server's log; set auditlog.file for a file of their own", file)
	}
}
