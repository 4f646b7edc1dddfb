// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"regexp"
	"strings"

	"paddock/internal/data/lineage"
	"paddock/internal/sys/display"
)

// commandWithPlaceholder matches a suggested command up to the path that stands for the server's zoo.cfg.
var commandWithPlaceholder = regexp.MustCompile(`"paddock [^"]* ` + regexp.QuoteMeta(lineage.UsualConfig))

// fillInConfigFiles makes the suggested commands name the files that the doctor was given, because the placeholder
// may be another server's file. It must run after the checks, which compare advice to merge findings.
func (e *exam) fillInConfigFiles() {
	if s := e.localContainer(); s != nil {
		for i, f := range e.report.Findings {
			e.report.Findings[i].Advice = lineage.ForContainer(f.Advice, display.ShellQuote(s.name))
		}
	}
	for _, s := range e.servers {
		for i, f := range e.report.Findings {
			if f.Server == s.name && f.kind != serverMayBeLost { // that command is for a survivor
				e.report.Findings[i].Advice = s.withConfigFile(f.Advice)
			}
		}
	}
}

// localContainer returns the server for which the doctor was given a container's zoo.cfg, or nil.
func (e *exam) localContainer() *server {
	for _, s := range e.servers {
		if s.container != nil {
			return s
		}
	}
	return nil
}

// withConfigFile puts the configuration file of s, if it is known, into the commands in advice.
func (s *server) withConfigFile(advice string) string {
	if s.cfg == nil {
		return advice
	}
	return commandWithPlaceholder.ReplaceAllStringFunc(advice, func(command string) string {
		return strings.TrimSuffix(command, lineage.UsualConfig) + display.ShellQuote(s.name)
	})
}
