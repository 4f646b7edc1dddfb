// SPDX-License-Identifier: Apache-2.0

package statefulset

import "time"

type metadata struct {
	Name, UID         string
	Generation        int64
	Labels            map[string]string
	DeletionTimestamp string
}

// A version identifies one state of an object's spec. The generation alone does not: it begins at 1 again
// when the object is replaced, as after "kubectl delete --cascade=orphan".
type version struct {
	uid        string
	generation int64
}

func (m metadata) version() version { return version{m.UID, m.Generation} }

type statefulSet struct {
	Metadata metadata
	Spec     struct {
		Replicas       int
		Ordinals       struct{ Start int }
		UpdateStrategy struct {
			Type          string
			RollingUpdate struct{ Partition int }
		}
		Template struct {
			Spec struct {
				Containers []struct {
					Env []struct{ Name, Value string }
				}
			}
		}
		VolumeClaimTemplates []struct{}
	}
	Status struct {
		ObservedGeneration int64
		ReadyReplicas      int
		UpdateRevision     string
	}
}

type pod struct {
	Metadata metadata
	Status   struct {
		StartTime         time.Time
		Conditions        []condition
		ContainerStatuses []struct {
			State struct{ Waiting struct{ Reason string } }
		}
	}
}

type condition struct {
	Type, Status       string
	LastTransitionTime time.Time
}
