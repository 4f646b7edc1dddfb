// SPDX-License-Identifier: Apache-2.0

// Package statefulset lets a server do for its StatefulSet what Kubernetes cannot know how to do
// (docs/internals/decisions/0026-servers-follow-their-statefulset.md). The members follow the StatefulSet's list
// before pods go, and pods that have never worked give way to a corrected template. Without the API server,
// a server runs as it does anywhere else.
//
//	statefulset.go  the loop
//	members.go      which members the StatefulSet asks for
//	rollout.go      which pods hold up a rollout
//	objects.go      the fields of Kubernetes' objects
package statefulset

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"time"

	"paddock/internal/consensus/quorum"
	"paddock/internal/container/kube"
	"paddock/internal/server/ensemble"
	"paddock/internal/sys/duration"
)

const (
	// pollEvery is shorter than the pause of 5 s before a pod gets SIGTERM, so most shrinks delay no stop.
	pollEvery = 2 * time.Second
	// stalledAfter is longer than an election, so a server without a leader for that long is not in an ordinary restart.
	stalledAfter = 10 * time.Second
	// adviseAfter leaves the other pods of a new installation the time to pull their image.
	adviseAfter = time.Minute
	// stopTime, the pause and a hand-over fit into the 30 s that a pod has by default.
	stopTime = 20 * time.Second
)

// Server is the server that runs in this pod.
type Server interface {
	Health() ensemble.Health
	KeepMembers(context.Context, ensemble.Keep) (before, after *quorum.Config, err error)
}

// A Controller runs beside each server of a StatefulSet.
type Controller struct {
	API    kube.API // nil if the pod has no token
	Name   string   // of the StatefulSet
	Pod    string   // this one's name
	Server Server
	Log    *slog.Logger

	// Run owns these.
	reached    version   // the last one of the StatefulSet whose list has been the membership
	unreadable version   // the last one whose list could not be read
	servedAt   time.Time // or when Run began
	warned     string    // the subject of the last warning, while its cause lasts
}

// Run works until ctx ends.
func (c *Controller) Run(ctx context.Context) {
	c.servedAt = time.Now()
	for {
		subject, err := c.step(ctx)
		if ctx.Err() != nil {
			return
		}
		if err == nil {
			subject = ""
		} else if subject != c.warned {
			c.Log.Warn(subject, "err", err)
		}
		c.warned = subject
		if !duration.Sleep(ctx, pollEvery) {
			return
		}
	}
}

// step returns an error with the subject under which it is logged.
func (c *Controller) step(ctx context.Context) (subject string, err error) {
	const noLeader = "this server has no leader"
	health := c.Server.Health()
	if health.Serving {
		c.servedAt = time.Now()
	}
	leaderless := time.Since(c.servedAt)
	set, err := c.read(ctx)
	if set != nil {
		c.warnOfUnreadableList(set, health.Membership)
	}
	switch {
	case set == nil && leaderless >= adviseAfter:
		return noLeader, fmt.Errorf("if other pods of %s are failing with an outdated template, "+
			`replace them with "kubectl delete pod": Kubernetes will not update them until this pod is ready`, c.Name)
	case set == nil:
		return "the StatefulSet cannot be read, so do not shrink it", err
	case health.Serving:
		return "cannot update the membership to match the StatefulSet yet", c.moveMembers(ctx, set, health)
	case leaderless < stalledAfter:
		return "", nil
	}
	err = c.replaceFailedPods(ctx, set)
	if surplus := set.surplus(health.Membership); len(surplus) > 0 {
		return noLeader, fmt.Errorf("the pods of the voters %v were deleted before they were removed from the "+
			"ensemble. If the others cannot form a quorum, scale back to the previous size, "+
			"and scale down once the servers are ready", surplus)
	}
	return "the rollout stalls", err
}

// read returns the StatefulSet. Without a token it returns neither that nor an error.
func (c *Controller) read(ctx context.Context) (*statefulSet, error) {
	if c.API == nil {
		return nil, nil
	}
	set := &statefulSet{}
	if err := c.API.Do(ctx, http.MethodGet, kube.StatefulSets, c.Name, nil, set); err != nil {
		return nil, err
	}
	return set, nil
}
