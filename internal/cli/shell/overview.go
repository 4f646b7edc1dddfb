// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"fmt"
	"io"
)

// A commandSummary describes a command in one line of an 80-column terminal.
type commandSummary struct{ name, text string }

// commandGroups lists every command once.
var commandGroups = []struct {
	title    string
	commands []commandSummary
}{
	{"Read znodes", []commandSummary{
		{"ls", "list a znode's children"},
		{"get", "print a znode's data"},
		{"stat", "print a znode's metadata"},
		{"tree", "draw a subtree"},
		{"find", "find znodes by name, type, size or age"},
		{"grep", "search the data in a subtree"},
		{"du", "print the size of each subtree"},
		{"getAllChildrenNumber", "count a znode's descendants"},
		{"getEphemerals", "list this session's ephemeral znodes"},
	}},
	{"Write znodes", []commandSummary{
		{"create", "create a znode"},
		{"set", "replace a znode's data"},
		{"edit", "open a znode's data in an editor"},
		{"delete", "delete a znode that has no children"},
		{"deleteall", "delete a subtree"},
		{"multi", "apply several writes as one transaction"},
	}},
	{"Copy and move", []commandSummary{
		{"cp", "copy a subtree"},
		{"mv", "move a subtree"},
		{"export", "save a subtree as JSON"},
		{"import", "load znodes from an export"},
		{"diff", "compare an export with the live tree"},
	}},
	{"Watches and locks", []commandSummary{
		{"watch", "wait for a change and print it"},
		{"addWatch", "set a persistent watch"},
		{"removewatches", "remove watches from a znode"},
		{"printwatches", "show or hide watch events"},
		{"lock", "run a program while holding a lock"},
		{"elect", "run a program while elected leader"},
	}},
	{"Access and quotas", []commandSummary{
		{"addauth", "add a credential to this session"},
		{"whoami", "list this session's identities"},
		{"getAcl", "print a znode's ACL"},
		{"setAcl", "replace a znode's ACL"},
		{"listquota", "print a subtree's quota and usage"},
		{"setquota", "set a quota on a subtree"},
		{"delquota", "remove a quota"},
	}},
	{"Servers and sessions", []commandSummary{
		{"connect", "start a new session"},
		{"close", "end this session"},
		{"sync", "wait for the server to catch up with the leader"},
		{"config", "list the ensemble's members"},
		{"reconfig", "change the ensemble's members"},
	}},
	{"Shell", []commandSummary{
		{"help", "list the commands, or explain one"},
		{"history", "list recent commands"},
		{"redo", "rerun a command from the history"},
		{"version", "print the shell's version"},
		{"quit", "end the session and exit"},
	}},
}

// printOverview prints the help for a terminal. Scripts get Usage instead.
func printOverview(w io.Writer) {
	for _, group := range commandGroups {
		fmt.Fprintf(w, "%s:\n", group.title)
		for _, c := range group.commands {
			fmt.Fprintf(w, "  %-20s  %s\n", c.name, c.text)
		}
		fmt.Fprintln(w)
	}
	fmt.Fprintln(w, "`help COMMAND` shows a command's syntax and options.")
	fmt.Fprintln(w, "`paddock cli --help` lists the connection options.")
}
