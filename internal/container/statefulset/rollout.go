// SPDX-License-Identifier: Apache-2.0

package statefulset

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"paddock/internal/container/kube"
)

// replaceFailedPods ends a rollout that waits for itself. Kubernetes gives a new template to one pod, and goes on when
// that pod is ready. But no server is ready without a quorum, and the old template may be the reason why there is none.
func (c *Controller) replaceFailedPods(ctx context.Context, set *statefulSet) error {
	rollsOut := set.Spec.UpdateStrategy.Type == "RollingUpdate" && set.Status.ObservedGeneration == set.Metadata.Generation
	if !rollsOut || set.Status.ReadyReplicas > 0 {
		return nil
	}
	outdated, err := c.outdatedPods(ctx, set)
	if err != nil {
		return err
	}
	// The pods are newer than the StatefulSet's status.
	leaveAlone := func(p pod) bool { return p.Metadata.Name == c.Pod || p.readiness().Status == "True" }
	if slices.ContainsFunc(outdated, leaveAlone) {
		return nil
	}
	var kept []string
	for _, p := range outdated {
		// A pod that has worked may only have lost its quorum for a moment, and the new template may be the faulty one.
		// Without a claim, its data would go with it too.
		hasFailed := p.wasNeverReady() || (p.keepsCrashing() && len(set.Spec.VolumeClaimTemplates) > 0)
		if !hasFailed {
			kept = append(kept, p.Metadata.Name)
			continue
		}
		onlyThisPod := map[string]any{"preconditions": map[string]string{"uid": p.Metadata.UID}}
		if err := c.API.Do(ctx, http.MethodDelete, kube.Pods, p.Metadata.Name, onlyThisPod, nil); err != nil {
			return fmt.Errorf(`run "kubectl delete pod %s": %w`, p.Metadata.Name, err)
		}
		c.Log.Warn("deleted a pod that was failing with an outdated template, "+
			"to unblock a rollout in which no server is ready", "pod", p.Metadata.Name)
	}
	if len(kept) > 0 {
		return fmt.Errorf("no server is ready. If the StatefulSet's updated pod template fixes the cause, "+
			`run "kubectl delete pod %s"`, strings.Join(kept, " "))
	}
	return nil
}

// outdatedPods returns the pods that would come back with another template.
func (c *Controller) outdatedPods(ctx context.Context, set *statefulSet) (outdated []pod, err error) {
	for i := set.Spec.UpdateStrategy.RollingUpdate.Partition; i < set.Spec.Replicas; i++ {
		var p pod
		err := c.API.Do(ctx, http.MethodGet, kube.Pods, fmt.Sprint(c.Name, "-", set.Spec.Ordinals.Start+i), nil, &p)
		if errors.Is(err, kube.ErrNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if p.Metadata.DeletionTimestamp == "" && p.Metadata.Labels["controller-revision-hash"] != set.Status.UpdateRevision {
			outdated = append(outdated, p)
		}
	}
	return outdated, nil
}

// readiness returns the zero value for a pod that no kubelet has seen.
func (p pod) readiness() condition {
	for _, c := range p.Status.Conditions {
		if c.Type == "Ready" {
			return c
		}
	}
	return condition{}
}

// wasNeverReady reports whether the pod's readiness is still the one that the kubelet gave it at its start.
func (p pod) wasNeverReady() bool {
	const rounding = 2 * time.Second // the two times are taken one after the other, in whole seconds
	return p.readiness().LastTransitionTime.Before(p.Status.StartTime.Add(rounding))
}

func (p pod) keepsCrashing() bool {
	for _, container := range p.Status.ContainerStatuses {
		if container.State.Waiting.Reason == "CrashLoopBackOff" {
			return true
		}
	}
	return false
}
