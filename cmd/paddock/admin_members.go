// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"paddock/internal/ops/probe/control"
	"paddock/internal/ops/target"
	"paddock/internal/ops/znodes/dial"
)

const keepMembersHelp = `Remove all but the listed servers from an ensemble that uses members.managed, so that
their containers can be stopped. A listed server that was removed but is still following
is added back. The leader refuses if the listed servers would have no quorum.
--admin must include the leader.` + operatorHelp + `

Scripts can run this before and after scaling. Before, pass the current voters in --voters:
the command then only removes servers, and if no voter is being removed, it tries once and
treats failure as a warning. Afterwards, pass --wait, which overrides --voters.
These flags default to PADDOCK_KEEP_VOTERS and PADDOCK_KEEP_WAIT.`

// keepFlags are the flags of keep-members.
type keepFlags struct {
	timeout time.Duration
	wait    bool
	voters  string
}

func keepMembersCommand() *cobra.Command {
	f := keepFlags{timeout: time.Minute}
	cmd := controlCommand("keep-members ID,...",
		"remove all but the listed servers from an ensemble in containers", keepMembersHelp,
		cobra.ExactArgs(1), f.run, target.Operator, dryRunFlag)
	cmd.Flags().Var((*dial.Timeout)(&f.timeout), "timeout", "how long to try: a `TIME` such as 10s, or milliseconds")
	cmd.Flags().BoolVar(&f.wait, "wait", false, "succeed only when every listed server is a member")
	cmd.Flags().StringVar(&f.voters, "voters", "", "only remove members; `ID,...` are the current voters")
	// Kubernetes can make a variable depend on a key of a ConfigMap, but not an argument.
	cmd.PreRunE = func(cmd *cobra.Command, _ []string) error {
		for flag, variable := range map[string]string{"wait": "PADDOCK_KEEP_WAIT", "voters": "PADDOCK_KEEP_VOTERS"} {
			if value := os.Getenv(variable); value != "" && !cmd.Flags().Changed(flag) {
				if err := cmd.Flags().Set(flag, value); err != nil {
					return &exitError{2, fmt.Errorf("%s: %w", variable, err)}
				}
			}
		}
		return nil
	}
	return cmd
}

func (f *keepFlags) run(ctx context.Context, c *controlFlags, args []string) error {
	ids, err := parseIDs(args[0])
	if err != nil {
		return err
	}
	keep := control.Keep{IDs: ids, DryRun: c.dryRun, Wait: f.wait}
	if f.voters != "" {
		voters, err := parseIDs(f.voters)
		if err != nil {
			return err
		}
		keep.RemoveOnly = !f.wait
		keep.Once = keep.RemoveOnly && !slices.ContainsFunc(voters, func(id int64) bool { return !slices.Contains(ids, id) })
	}
	limited, cancel := context.WithTimeout(ctx, f.timeout)
	defer cancel()
	members, err := c.KeepMembers(limited, keep)
	switch {
	case err == nil:
		if lack := members.Lacks(ids); lack != nil && !keep.RemoveOnly { // no failure: they may be about to start
			printWarning(lack.Error())
		}
		return c.out.Members(members)
	case keep.Once && ctx.Err() == nil:
		printWarning(fmt.Sprintf("could not update the membership; continuing, "+
			"because no voter needs to be removed: %v", err))
		return nil
	}
	return err
}

func parseIDs(list string) (ids []int64, err error) {
	if json.Unmarshal([]byte("["+list+"]"), &ids) != nil || len(ids) == 0 {
		return nil, &exitError{2, fmt.Errorf("%q is not a list of server IDs, such as 1,2,3", list)}
	}
	return ids, nil
}
