// SPDX-License-Identifier: Apache-2.0

package kubelab

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestGrowAndShrink(t *testing.T) {
	r := newRelease(t)
	defer r.startWriters()()
	r.disturbed(upgrade(chart, quick)...)
	r.settles("install", 3, 0)
	r.disturbed(upgrade(chart, "replicaCount=7")...)
	r.settles("3 to 7", 7, 0)
	r.disturbed(upgrade(chart, "replicaCount=3")...)
	r.settles("7 to 3", 3, 0)
}

// The claims of removed members come back with old data.
func TestRollBack(t *testing.T) {
	r := newRelease(t)
	defer r.startWriters()()
	r.do(upgrade(chart, quick+",replicaCount=1")...)
	r.settles("install", 1, 0)
	r.disturbed(upgrade(chart, "replicaCount=3")...)
	r.settles("1 to 3", 3, 0)
	r.do("helm", "rollback", "shop", "1")
	r.settles("back to 1", 1, 0)
	r.do("helm", "rollback", "shop", "2")
	r.settles("back to 3", 3, 0)

	// The API server refuses the StatefulSet, so no member goes.
	r.refuses("Forbidden", upgrade(chart, "replicaCount=1,persistence.size=9Gi")...)
	r.settles("an abandoned shrink", 3, 0)
}

// The rollout stops at its first pod. So most voters never get another list, and only the StatefulSet brings the members back.
func TestStuckShrink(t *testing.T) {
	r := newRelease(t)
	defer r.startWriters()()
	r.do(upgrade(chart, quick+",replicaCount=5")...)
	r.settles("install", 5, 0)
	r.do(upgrade(chart, "replicaCount=3,"+broken, noWait)...)
	r.awaitField("{.status.replicas}", 3)
	r.awaitField("{.status.updatedReplicas}", 1)
	r.hasVoters(0, 3)
	r.do("helm", "rollback", "shop", "1")
	r.settles("the rollback", 5, 0)
}

// The leader cannot remove voters while the one that stays is away. Their pods go anyway, and must be able to return.
func TestShrinkWithoutTheLastServer(t *testing.T) {
	r := newRelease(t)
	defer r.startWriters()()
	r.do(upgrade(chart, quick+",terminationGracePeriodSeconds=5")...)
	r.settles("install", 3, 0)
	r.pause(0, 2)
	r.do(upgrade(chart, "replicaCount=1", noWait)...)
	r.awaitField("{.status.replicas}", 1)
	await(t, "the last pod to give advice", func() error {
		log := tail(work+"/"+r.namespace+"."+r.name+"-0.log", 100)
		return unless(strings.Contains(log, "scale back to the previous size"), "it has not")
	})
	r.do(upgrade(chart, "replicaCount=3")...)
	r.settles("the earlier size", 3, 0)
}

func TestUpgradeLastRelease(t *testing.T) {
	r := newRelease(t)
	defer r.startWriters()()
	r.do(upgrade(lastHelm+"/paddock", quick+",image.tag=last")...)
	r.settles("the last release", 3, 0)
	r.do(upgrade(chart, "image.tag=")...)
	r.settles("this chart", 3, 0)
	r.do("helm", "rollback", "shop", "1")
	r.settles("the last release again", 3, 0)
}

func TestUpgradeAndLoseVolumes(t *testing.T) {
	r := newRelease(t)
	stop := r.startWriters()
	defer stop()
	r.do(upgrade(chart, quick+",syncLimit=2")...)
	r.settles("install", 3, 0)
	before := r.servers()
	r.do(upgrade(chart, "members.timeout=3m")...)
	if !slices.Equal(before, r.servers()) {
		t.Error("an upgrade without a change has replaced pods")
	}
	r.disturbed(upgrade(chart, "maxClientCnxns=70")...)
	r.settles("upgrade", 3, 0)

	var leader int
	await(t, "a leader", func() error {
		before = r.servers()
		leader = slices.IndexFunc(before, func(p *pod) bool { return r.term(p) != "" })
		return unless(leader >= 0, "none")
	})
	r.loseVolumes(leader)
	r.logs(before[leader], "transferred leadership")
	r.settles("a lost volume", 3, 0)

	// Writes that only the lost servers had would be gone, so there are none.
	stop()
	must(t, r.hasAll(r.servers()[0], 3, 0))
	r.loseVolumes(1, 2)
	r.logs(r.servers()[1], "container recover")
	_, err := r.servers()[0].exec("container", "recover")
	must(t, err)
	stop = r.startWriters()
	defer stop()
	r.settles("a lost majority", 3, 0)

	stop()
	r.loseVolumes(0, 1, 2)
	r.logs(r.servers()[0], "this is not the first installation")
}

// applyManifests applies a copy of the manifests in dir. edits are pairs of an old and a new text of the StatefulSet.
func (r *release) applyManifests(dir string, edits ...string) {
	r.t.Helper()
	set, err := os.ReadFile(dir + "/statefulset.yaml")
	must(r.t, err)
	copied := r.t.TempDir()
	must(r.t, os.CopyFS(copied, os.DirFS(dir)))
	edit := strings.NewReplacer(append(edits, "minReadySeconds: 5", "minReadySeconds: 0", "{seconds: 5}", "{seconds: 1}")...)
	must(r.t, os.WriteFile(copied+"/statefulset.yaml", []byte(edit.Replace(string(set))), 0o644))
	r.do("kubectl", "apply", "-f", copied)
}

// The manifests of the last release get the new image, and are then replaced.
func TestPlainManifests(t *testing.T) {
	r := newRelease(t)
	r.name = "paddock"
	stop := r.startWriters()
	defer stop()
	set, err := os.ReadFile(lastManifests + "/statefulset.yaml")
	must(t, err)
	image := string(regexp.MustCompile(`image: \S+`).Find(set))
	r.applyManifests(lastManifests, image, "image: "+lastImage)
	r.settles("the old manifests", 3, 0)
	r.applyManifests(lastManifests, image, "image: "+thisImage)
	r.settles("the new image", 3, 0)
	r.applyManifests(manifests)
	r.settles("the new manifests", 3, 0)
	r.applyManifests(manifests, "replicas: 3", "replicas: 1",
		"server.2=paddock-2.paddock-peers:2888:3888;2181", "", "server.3=paddock-3.paddock-peers:2888:3888;2181", "")
	r.settles("3 to 1", 1, 0)
	r.applyManifests(manifests) // it must keep the record
	r.settles("1 to 3", 3, 0)
	stop()
	r.foundsOnce()
}

// No second step is needed to end the first installation.
func TestFoundsOnce(t *testing.T) {
	r := newRelease(t)
	r.do(upgrade(chart, quick+",syncLimit=2")...)
	r.foundsOnce()
	r.do(upgrade(chart, "maxClientCnxns=70", noWait)...)
	r.do("helm", "rollback", "shop", "1", "--no-hooks")
	r.foundsOnce()

	// A new installation may begin, here as Argo CD makes it.
	r.do("helm", "uninstall", "shop", "--wait")
	await(t, "the end of the pods", func() error { return unless(r.servers() == nil, "some run") })
	r.apply(chart, "syncLimit=2")
	r.foundsOnce()
}
