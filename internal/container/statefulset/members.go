// SPDX-License-Identifier: Apache-2.0

package statefulset

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/container/kube"
	"paddock/internal/server/ensemble"
	"paddock/internal/sys/duration"
)

// list returns the members in ZOO_SERVERS of the pods' template, or nil if it is unknown or there are no pods. The number
// of replicas does not count otherwise, so "kubectl scale" changes no member.
func (s *statefulSet) list() *quorum.Config {
	if s.Spec.Replicas == 0 {
		return nil
	}
	return s.templateList()
}

// templateList returns nil if the template does not show the list, as with valueFrom or envFrom.
func (s *statefulSet) templateList() *quorum.Config {
	for _, container := range s.Spec.Template.Spec.Containers {
		var servers string
		for _, variable := range container.Env {
			if variable.Name == "ZOO_SERVERS" { // the last one wins
				servers = variable.Value
			}
		}
		list, err := quorum.Parse(strings.Join(strings.Fields(servers), "\n"))
		if err == nil && len(list.Voters()) > 0 {
			return list
		}
	}
	return nil
}

// podOf returns the name of the member's pod, or "" if the member runs outside this StatefulSet.
func (s *statefulSet) podOf(m quorum.Member) string {
	name, _, _ := strings.Cut(m.Addrs[0].Host, ".")
	ordinal, isOurs := strings.CutPrefix(name, s.Metadata.Name+"-")
	if _, err := strconv.Atoi(ordinal); err != nil || !isOurs {
		return ""
	}
	return name
}

// surplus returns the voters whose pods the list leaves out. It goes by pods and not by ids, so that a list
// with wrong ids removes nobody.
func (s *statefulSet) surplus(members *quorum.Config) (ids []int64) {
	list := s.list()
	if list == nil || members == nil {
		return nil
	}
	for _, m := range members.Members {
		name := s.podOf(m)
		isListed := slices.ContainsFunc(list.Members, func(l quorum.Member) bool { return l.ID == m.ID || s.podOf(l) == name })
		if name != "" && !m.Observer && !isListed {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// moveMembers lets a leader remove the surplus voters, and bring back those that an abandoned shrink has removed. It rests
// once the list has been reached, so it does not undo an operator's keep-members.
func (c *Controller) moveMembers(ctx context.Context, set *statefulSet, health ensemble.Health) error {
	list, members := set.list(), health.Membership
	if list == nil || members == nil || c.reached == set.Metadata.version() {
		return nil
	}
	surplus := set.surplus(members)
	keep := slices.DeleteFunc(append(members.Voters(), members.Observers()...), func(id int64) bool { return slices.Contains(surplus, id) })
	missing := slices.DeleteFunc(list.Voters(), func(id int64) bool { return slices.Contains(keep, id) })
	if len(surplus)+len(missing) == 0 {
		c.reached = set.Metadata.version()
		return nil
	}
	if health.Leader != health.Sid {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 2*pollEvery)
	defer cancel()
	ids := slices.Concat(keep, missing, list.Observers())
	before, after, err := c.Server.KeepMembers(ctx, ensemble.Keep{IDs: ids, RemoveOnly: len(surplus) > 0})
	if err == nil && before.Roles() != after.Roles() {
		c.Log.Info("updated the membership to match the StatefulSet", "from", before.Roles(), "to", after.Roles())
	}
	return err
}

func canShrink(members *quorum.Config) bool { return members != nil && len(members.Voters()) > 1 }

// warnOfUnreadableList warns once for each version of a StatefulSet whose shrink the servers would miss.
func (c *Controller) warnOfUnreadableList(set *statefulSet, members *quorum.Config) {
	if set.templateList() != nil || !canShrink(members) || c.unreadable == set.Metadata.version() {
		return
	}
	c.unreadable = set.Metadata.version()
	c.Log.Warn("the servers cannot read ZOO_SERVERS in their StatefulSet, so a shrink can leave no quorum. "+
		"Give the server lines as the variable's value, without valueFrom or envFrom, "+
		`or run "paddock admin keep-members" before a shrink`, "statefulset", c.Name)
}

// AwaitShrink holds up a server's stop while voters are about to lose their pods. Kubernetes stops all those pods at
// once, and one that stays with them. Their removal needs a quorum of the old members, which would then be gone for good.
// Run must go on meanwhile.
func (c *Controller) AwaitShrink() {
	if !canShrink(c.Server.Health().Membership) {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), stopTime)
	defer cancel()
	set, err := c.read(ctx)
	for errors.Is(err, kube.ErrNoAnswer) && ctx.Err() == nil { // no answer does not mean that no pod goes
		set, err = c.read(ctx)
	}
	if err != nil {
		c.Log.Warn("the server stops without knowing whether its StatefulSet shrinks", "err", err)
	}
	if set == nil {
		return
	}
	surplus := set.surplus(c.Server.Health().Membership)
	if len(surplus) == 0 {
		return
	}
	c.Log.Info("delaying shutdown until the leader removes the scaled-down voters", "voters", surplus)
	for duration.Sleep(ctx, 100*time.Millisecond) {
		// Only a leader that stays shows that the remaining voters know of the removal.
		health := c.Server.Health()
		if health.Serving && len(set.surplus(health.Membership)) == 0 && !slices.Contains(surplus, health.Leader) {
			return
		}
	}
	c.Log.Warn("shutting down before the removal of the scaled-down voters was confirmed", "voters", surplus)
}
