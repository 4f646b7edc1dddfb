// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"

	"paddock/internal/ops/subtree"
)

// raised is the action of a job that only advances versions or a counter.
const raised subtree.Action = "raise"

func (j *job) actions() []subtree.Action {
	switch {
	case j.create:
		return []subtree.Action{subtree.Create}
	case j.remove:
		return []subtree.Action{subtree.Delete}
	case j.newData && j.newACL:
		return []subtree.Action{subtree.Set, subtree.SetACL}
	case j.newData:
		return []subtree.Action{subtree.Set}
	case j.newACL:
		return []subtree.Action{subtree.SetACL}
	case j.sets+j.aclSets+j.skips > 0:
		return []subtree.Action{raised}
	}
	return nil
}

// Warnings says where the result falls short of the target.
func (p *Plan) Warnings() (texts []string) {
	for _, text := range slices.Sorted(maps.Keys(p.warnings)) {
		paths := p.warnings[text]
		if text += ": " + paths[0]; len(paths) > 1 {
			text += fmt.Sprintf(" and %d more", len(paths)-1)
		}
		texts = append(texts, text)
	}
	return texts
}

// Report prints a summary, and for a dry run each change before it.
func (p *Plan) Report(w io.Writer, dryRun, asJSON bool) error {
	out := bufio.NewWriter(w) // it keeps the first error
	line := func(fields map[string]any, text string) {
		if asJSON {
			json.NewEncoder(out).Encode(fields)
		} else {
			fmt.Fprintln(out, text)
		}
	}
	count := map[subtree.Action]int{}
	for _, j := range p.jobs {
		for _, action := range j.actions() {
			if count[action]++; dryRun {
				version := j.have.Stat.Version + int32(j.sets)
				line(map[string]any{"action": action, "path": j.path, "version": version},
					fmt.Sprintf("%s %s (version %d)", action, j.path, version))
			}
		}
	}
	created, set, acls, deleted := count[subtree.Create], count[subtree.Set], count[subtree.SetACL], count[subtree.Delete]
	text := fmt.Sprintf("%d created, %d set, %d ACLs set, %d deleted, %d raised, in %d transaction",
		created, set, acls, deleted, count[raised], p.Transactions())
	if p.Transactions() != 1 {
		text += "s"
	}
	if dryRun {
		text += " (dry run)"
	}
	line(map[string]any{"created": created, "set": set, "aclsSet": acls, "deleted": deleted, "raised": count[raised],
		"transactions": p.Transactions(), "warnings": append([]string{}, p.Warnings()...), "dryRun": dryRun}, text)
	return out.Flush()
}
