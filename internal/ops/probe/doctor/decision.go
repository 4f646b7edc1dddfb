// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"path/filepath"
	"strings"

	"paddock/internal/data/datadir"
)

// checkDecision reports what the next start would make of the server's directories, unless it would just start.
// It reports whether the start would refuse.
func (e *exam) checkDecision(s *server) (refuses bool) {
	c := s.cfg
	facts := datadir.Inspect(e.fs, c.DataDir, c.DataLogDir)
	elsewhere := facts.Empty && !filepath.IsAbs(c.DataDir)
	if elsewhere || facts.Data.Unlisted != nil || facts.Logs.Unlisted != nil {
		return false // the server may see other files than the doctor, as checkFiles says
	}
	if s.container != nil {
		facts.Container = s.container.Examine(c)
	}
	d := datadir.Decide(facts, c.Start())
	switch d.Action {
	case datadir.Refuse:
		e.find(failure, "logs", s, "%s", d.Problem).advise(s.unlessRenamed(adviceMounts + " " + remedy(d)))
	case datadir.Wait:
		e.find(note, "logs", s, "%s", d.Problem).advise(s.unlessRenamed(remedy(d)))
	}
	return d.Action == datadir.Refuse
}

// remedy returns the remedy of d as a sentence.
func remedy(d datadir.Decision) string {
	text := strings.ToUpper(d.Remedy[:1]) + d.Remedy[1:] + "."
	if d.File != "" {
		text += " The file's path is " + d.File + "."
	}
	return text
}
