// SPDX-License-Identifier: Apache-2.0

// Package kubelab tests the chart and the manifests of deploy. Helm, the API server and the controllers
// are the real ones. The lab plays scheduler, kubelet and DNS, and runs each container by chroot.
//
// Its tests need root and the programs that .ci/chart installs, and are skipped without them. They run in
// namespaces of their own, so they reach no other network and leave no process or mount behind.
package kubelab
