// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"fmt"
	"slices"
	"strings"

	"paddock/internal/sys/display"
)

// A Trial has the answers for a paddock that observes Apache's servers (docs/start/trial.md).
type Trial struct {
	Tree   string `json:"tree"` // same, differs or unknown
	Znodes int    `json:"znodes"`
	// DataBytes is the memory that counts for memory.dataLimit, without connections. LimitBytes is that limit.
	// Each may be 0.
	DataBytes  int64 `json:"data_bytes"`
	LimitBytes int64 `json:"limit_bytes"`
	// Obstacles are the checks with an error or a warning, on any member.
	Obstacles []string `json:"obstacles"`
}

// The values of Trial.Tree.
const (
	treeSame    = "same"
	treeDiffers = "differs"
	treeUnknown = "unknown"
)

// Answers returns a sentence each on the tree, the memory and the obstacles.
func (t *Trial) Answers() []string {
	tree := map[string]string{
		treeSame:    "the tree is the same as the ensemble's",
		treeDiffers: "the trees differ; see [digests] below",
		treeUnknown: "the tree was not compared in full",
	}[t.Tree]
	size := fmt.Sprintf("%.1f MiB", mebibytes(t.DataBytes))
	if t.DataBytes < 1<<20 {
		size = fmt.Sprintf("%d KiB", (t.DataBytes+1023)>>10)
	}
	memory := fmt.Sprintf("%s take %s of memory", display.Count(t.Znodes, "znode"), size)
	switch {
	case t.DataBytes == 0:
		memory = "the memory is unknown without mntr"
	case t.LimitBytes > 0:
		memory += fmt.Sprintf(", and the data limit here is %.0f MiB", mebibytes(t.LimitBytes))
	}
	obstacles := "no finding stands in the way of a move"
	if len(t.Obstacles) > 0 {
		obstacles = "before you move, settle [" + strings.Join(t.Obstacles, ", ") + "] below"
	}
	return []string{tree, memory, obstacles}
}

// apachesVoters returns the voters that serve and are not paddocks, the leader last.
func (e *exam) apachesVoters() []*server {
	voters := slices.Concat(e.withRole("follower"), e.withRole("leader"))
	return slices.DeleteFunc(voters, func(s *server) bool { return s.Paddock })
}

func (e *exam) isTrial(s *server) bool {
	return s.Paddock && s.Mode == "observer" && len(e.apachesVoters()) > 0
}

// judgeTrials sums up the findings for each trial. It runs after all checks.
func (e *exam) judgeTrials() {
	if !slices.ContainsFunc(e.servers, e.isTrial) {
		return
	}
	sameRelease := func(a, b *server) bool { return a.Version == b.Version }
	for _, voter := range slices.CompactFunc(e.apachesVoters(), sameRelease) {
		e.checkRelease(voter)
	}
	obstacles := []string{}
	for _, f := range e.report.Findings {
		if f.Level != note {
			obstacles = append(obstacles, f.Check)
		}
	}
	slices.SortFunc(obstacles, byCheck)
	obstacles = slices.Compact(obstacles)
	for i, s := range e.servers {
		if !e.isTrial(s) {
			continue
		}
		memory := s.dataMemory()
		memory.use.Connections = 0 // they include the doctor's own, and closed ones that are not yet released
		trial := &Trial{treeUnknown, s.Znodes, memory.use.Total(), memory.limit, obstacles}
		switch {
		case slices.Contains(obstacles, "digests"):
			trial.Tree = treeDiffers
		case s.compared && !e.skips("digests"):
			trial.Tree = treeSame
		}
		e.report.Servers[i].Trial = trial
	}
}

// checkRelease reports a release of Apache's server that needs care in a mixed ensemble.
func (e *exam) checkRelease(s *server) {
	switch release, _, _ := strings.Cut(s.Version, "-"); {
	case release == "3.9.3":
		e.find(warning, "server", s, "Apache 3.9.3 can send a follower a log with holes").
			advise("Upgrade all 3.9.3 servers to a later Apache release before you migrate a voter to paddock.")
	case strings.HasPrefix(release, "3.4."):
		e.find(note, "server", s, "Apache 3.4 may have no snapshot yet, and cannot read the writes of newer clients").
			advise("Read docs/start/migration.md#from-34 in the manual before you move a voter.")
	}
}
