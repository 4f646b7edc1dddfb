// SPDX-License-Identifier: Apache-2.0

package evidence

import "testing"

func TestCompare(t *testing.T) {
	var (
		a         = Lineage{ID: "a", BeganEmpty: true}
		b         = Lineage{ID: "b", BeganEmpty: true}
		restored  = Lineage{ID: "c"}
		recovered = Lineage{ID: "d", Predecessors: []string{"a"}}
		again     = Lineage{ID: "e", Predecessors: []string{"a"}}
	)
	for name, row := range map[string]struct {
		Evidence
		want Relation
	}{
		"nothing":                               {Evidence{}, Unproven},
		"the logs join, across an upgrade":      {Evidence{Continued: true, Files: a, Server: b}, Same},
		"a member lags":                         {Evidence{Behind: "x", Files: a, Server: a}, Ahead},
		"a server without a lineage is emptied": {Evidence{Behind: "x"}, Foreign},
		"a copy is further":                     {Evidence{Behind: "x", Common: true}, Diverged},
		"a copy of the disks has other writes":  {Evidence{Conflict: "x", Behind: "y", Common: true, Files: a, Server: a}, Diverged},
		"a note lies beside other data":         {Evidence{Conflict: "x", Files: a, Server: a}, Foreign},
		"a new ensemble has got the backup":     {Evidence{Common: true, Files: a, Server: b}, Related},
		"only the lineage is known":             {Evidence{Files: a, Server: a}, Related},
		"an ensemble has got another's backup":  {Evidence{Disjoint: "x", Files: a, Server: a}, Replaced},
		"an ensemble was empty before":          {Evidence{Blank: true, Files: a, Server: a}, Replaced},
		"no znode is in common":                 {Evidence{Disjoint: "x", Files: a, Server: restored}, Foreign},
		"another ensemble has nothing to lose":  {Evidence{Blank: true, Files: a, Server: b}, Unproven},
		"another ensemble began empty":          {Evidence{Files: a, Server: b}, Foreign},
		"another ensemble began with data":      {Evidence{Files: a, Server: restored}, Unproven},
		"the files have no lineage":             {Evidence{Server: b}, Unproven},
		"a successor without the old znodes":    {Evidence{Disjoint: "x", Files: a, Server: recovered}, Related},
		"the lost site beside its successor":    {Evidence{Files: recovered, Server: a}, Diverged},
		"two successors":                        {Evidence{Files: recovered, Server: again}, Diverged},
		"Apache's servers beside a successor":   {Evidence{Survivor: true, Server: restored}, Diverged},
	} {
		if got := Compare(row.Evidence); got.Relation != row.want {
			t.Errorf("%s: got %+v, want %s", name, got, row.want)
		}
	}
}

func TestEachWarningHasAText(t *testing.T) {
	for use := range Use(len(actions)) {
		for relation := range Foreign + 1 {
			found := Finding{Relation: relation}
			if found.For(use) == Warn && found.Err("files", "server") == nil {
				t.Errorf("use %d warns of %s files without a text", use, relation)
			}
		}
	}
}
