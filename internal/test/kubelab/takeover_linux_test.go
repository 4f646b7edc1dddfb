// SPDX-License-Identifier: Apache-2.0

package kubelab

import (
	"context"
	"os"
	"strings"
	"testing"

	"paddock/zk"
)

// asHelm3 makes a release whose objects are patched as those of Helm 3 are.
const asHelm3 = "--server-side=false"

// parent returns a chart that has another as its dependency "zookeeper".
func parent(t *testing.T, child, dependency string) string {
	dir := t.TempDir()
	must(t, os.CopyFS(dir+"/charts/child", os.DirFS(child)))
	must(t, os.WriteFile(dir+"/Chart.yaml", []byte("apiVersion: v2\nname: shop\nversion: 1.0.0\ndependencies: [{"+dependency+
		", version: '*', condition: zookeeper.enabled}]\n"), 0o644))
	must(t, os.WriteFile(dir+"/values.yaml", []byte(`
global: {imagePullSecrets: [registry], security: {allowInsecureImages: true}}
zookeeper:
  enabled: true
  replicaCount: 3
  heapSize: "256"
  jvmFlags: -Djute.maxbuffer=4000000
  fourlwCommandsWhitelist: srvr,mntr,conf,ruok
  autopurge: {purgeInterval: 1, snapRetainCount: 5}
  persistence: {enabled: true, size: 2Gi, storageClass: fast}
  resources: {requests: {memory: 1.25Gi}}
  podAnnotations: {prometheus.io/scrape: "true"}
  metrics: {enabled: true}
  pdb: {create: true}
`), 0o644))
	return dir
}

func TestTakeOverUnderAlias(t *testing.T) {
	r := newRelease(t)
	r.do(upgrade(parent(t, "testdata/bitnami", "name: zookeeper"), "zookeeper.auth.client.enabled=true,zookeeper.auth.client.serverUsers=app", asHelm3)...)
	r.sasl = zk.DigestMD5("app", "made-up")
	defer r.startWriters()()
	r.settles("bitnami's chart", 3, 0)

	ours := parent(t, chart, "name: paddock, alias: zookeeper")
	r.refuses("auth.client.enabled: the running servers have this", "helm", "upgrade", "shop", ours, "--reset-values")
	r.refuses("a take-over keeps the size, which is 3", upgrade(ours, "zookeeper.replicaCount=5")...)
	r.disturbed(upgrade(ours, "zookeeper.minReadySeconds=0,zookeeper.preStopSeconds=1")...)
	r.settles("take-over", 3, 0)
	// Bitnami's servers admit clients that do not log in.
	must(t, r.session(context.Background(), r.servers()[0], nil, func(c *zk.Client) error { return c.Sync(context.Background(), "/") }))
}

func TestTakeOverSingleServer(t *testing.T) {
	r := newRelease(t)
	defer r.startWriters()()
	r.do(upgrade("testdata/bitnami", "heapSize=256")...)
	r.settles("bitnami's chart", 1, 0)
	r.refuses("a take-over keeps the size, which is 1", upgrade(chart, "replicaCount=3")...)
	r.refuses("the release's servers are named shop-zookeeper", upgrade(chart, "nameOverride=zk")...)
	r.do(upgrade(chart, quick)...)
	r.settles("take-over", 1, 0)
	r.do(upgrade(chart, "replicaCount=3")...)
	r.settles("1 to 3", 3, 0)
	// A quota may demand the limits that the old pods had by default.
	limit := r.do("kubectl", "get", "pod", r.name+"-2", "--output=jsonpath={.spec.containers[0].resources.limits.memory}")
	must(t, unless(limit == "384Mi", "the limit of memory is %q", limit))
}

func TestTakeOverOrphanedPods(t *testing.T) {
	r := newRelease(t)
	r.do(upgrade("testdata/bitnami", "auth.client.enabled=true,auth.client.serverUsers=app")...)
	r.sasl = zk.DigestMD5("app", "made-up")
	defer r.startWriters()()
	r.settles("bitnami's chart", 1, 0)
	r.do("kubectl", "delete", "statefulset", r.name, "--cascade=orphan")
	r.refuses("auth.client.enabled"+leftOut, "helm", "upgrade", "shop", chart, "--reset-values")
	r.do(upgrade(chart, quick)...)
	r.settles("take-over", 1, 0)
	// Bitnami's servers admit clients that do not log in.
	must(t, r.session(t.Context(), r.servers()[0], nil, func(c *zk.Client) error { return c.Sync(t.Context(), "/") }))
}

// The values of older releases have no account of their own, and some leave the user to the image.
func TestTakeOverWithoutAccountAndUser(t *testing.T) {
	r := newRelease(t)
	r.do("kubectl", "label", "namespace", r.namespace, "pod-security.kubernetes.io/enforce-")
	defer r.startWriters()()
	r.do(upgrade("testdata/bitnami", "heapSize=256")...)
	r.settles("bitnami's chart", 1, 0)
	r.refuses("the servers' files belong to user 1001", upgrade(chart, "containerSecurityContext.runAsUser=7")...)
	notes := r.do(upgrade(chart, quick+",serviceAccount.create=false,containerSecurityContext.enabled=false")...)
	r.settles("take-over", 1, 0)
	must(t, unless(strings.Contains(notes, "The servers have no Role"), "the notes are:\n%s", notes))
	bindings := r.do("kubectl", "get", "rolebindings", "--output=name")
	must(t, unless(bindings == "", "a shared account has %s", bindings))
	r.do(upgrade(chart, "serviceAccount.create=true")...)
	r.settles("an account of their own", 1, 0)
}

func TestSharedAccountLosesItsRole(t *testing.T) {
	r := newRelease(t)
	defer r.startWriters()()
	r.do(upgrade(chart, quick+",serviceAccount.create=false,serviceAccount.grantTo=default")...)
	r.settles("a shared account with the Role", 3, 0)
	r.refuses("Set serviceAccount.create=true", upgrade(chart, "serviceAccount.grantTo=")...)
	r.do(upgrade(chart, "serviceAccount.grantTo=,serviceAccount.create=true,replicaCount=1")...)
	r.settles("an account of their own, and a shrink", 1, 0)
	bound := r.do("kubectl", "get", "rolebindings", "--output=jsonpath={.items[*].subjects[*].name}")
	must(t, unless(bound == r.name, "the Role is bound to %s", bound))
}
