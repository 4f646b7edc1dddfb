// SPDX-License-Identifier: Apache-2.0

package image

import (
	"paddock/internal/container/kube"
	"paddock/internal/data/datadir"
)

func (s *Setup) inPod() bool { return s.vars["KUBERNETES_SERVICE_HOST"] != "" }

// StatefulSet returns the name of the pod's StatefulSet. Outside a cluster there is none.
func (s *Setup) StatefulSet() string {
	if !s.inPod() {
		return ""
	}
	return s.vars["ZOO_STATEFULSET"]
}

// Kubernetes returns a client for the pod's cluster, or nil if the pod has no token for it.
func (s *Setup) Kubernetes() kube.API {
	if !s.inPod() || !s.exists(datadir.RecordDir+"token") {
		return nil
	}
	return s.client()
}

func (s *Setup) client() *kube.Client {
	s.makeAPI.Do(func() { s.api = kube.New(s.root+datadir.RecordDir, s.Get) })
	return s.api
}
