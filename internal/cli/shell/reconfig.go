// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"context"
	"errors"
	"os"
	"strconv"
	"strings"

	"paddock/internal/config"
	"paddock/internal/consensus/quorum"
	"paddock/internal/ops/znodes/znode"
	"paddock/zk"
)

func checkReconfig(a *arguments) error {
	whole, some := a.has('f') || a.has('m'), a.has('a') || a.has('r')
	switch {
	case a.has('f') && a.has('m'):
		return badf("Can't use -file and -members together (conflicting non-incremental modes)")
	case whole && some:
		return badf("Can't use -file or -members together with -add or -remove (mixing incremental and non-incremental modes is not allowed)")
	case !whole && !some:
		return badf("Either all members (-f or -m), or some to add (-a) or to remove (-r)")
	}
	_, err := configVersion(a)
	return err
}

// configVersion returns the hexadecimal value of -v, the version to change. The default, -1,
// matches any version.
func configVersion(a *arguments) (int64, error) {
	v, ok := a.values['v']
	if !ok {
		return -1, nil
	}
	n, err := strconv.ParseInt(v, 16, 64)
	if err != nil {
		return 0, badf("-v must be followed by a long (configuration version)")
	}
	return n, nil
}

// runReconfig changes the members of the ensemble.
func runReconfig(ctx context.Context, s *shell, a *arguments) error {
	r := zk.Reconfiguration{}
	r.Version, _ = configVersion(a)
	list := func(option byte) []string {
		value := strings.Trim(a.values[option], `"`) // zkCli drops them, too
		return quorum.SplitList(strings.NewReplacer("\n", ",", "\r", ",").Replace(value))
	}
	// As in zkCli, the prefix "server." is optional.
	named := func(members []string) []string {
		for i, m := range members {
			if c := m[0]; c >= '0' && c <= '9' {
				members[i] = "server." + m
			}
		}
		return members
	}
	if file, ok := a.values['f']; ok {
		if _, err := os.Stat(file); errors.Is(err, os.ErrNotExist) {
			return badf("Error processing %s%[1]s (No such file or directory)", file) // zkCli names it twice
		}
		members, warnings, err := config.ReadMembers(file)
		for _, w := range warnings {
			s.warn("%s", w)
		}
		if err != nil {
			return badf("%v", err)
		}
		r.Members = members.Lines()
	}
	if a.has('m') {
		r.Members = named(list('m'))
	}
	r.Joining = named(list('a'))
	for _, id := range list('r') {
		r.Leaving = append(r.Leaving, strings.TrimPrefix(id, "server."))
	}
	if len(r.Members)+len(r.Joining)+len(r.Leaving) == 0 {
		return badf("The server list is empty: nothing is changed")
	}
	text, stat, err := s.c.Reconfig(ctx, r)
	if errors.Is(err, zk.ErrBadArguments) {
		return withCause(err, r)
	}
	if err != nil {
		return err
	}
	return s.answerWithStat(a, stat, object{"config": string(text), "stat": znode.StatOf(stat)}, "Committed new configuration:", string(text))
}

// withCause adds a syntax error in the member lists, if there is one, to a refusal. The
// server gives no reason.
func withCause(refusal error, r zk.Reconfiguration) error {
	var e *zk.Error
	_, err := quorum.ParseMembers(strings.Join(append(r.Members, r.Joining...), ","))
	if err != nil && errors.As(refusal, &e) && e.Cause == nil {
		return &zk.Error{Op: e.Op, Code: e.Code, Cause: err}
	}
	return refusal
}
