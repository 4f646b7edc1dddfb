// SPDX-License-Identifier: Apache-2.0

package kubelab

import (
	"os"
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

// A rollback has the hook of its target. The claims of removed members come back with old data.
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

	// The hook removes members, and then the API server refuses the rest.
	r.refuses("Forbidden", upgrade(chart, "replicaCount=1,persistence.size=9Gi")...)
	r.do(upgrade(chart, "replicaCount=3,persistence.size=8Gi")...)
	r.settles("an abandoned shrink", 3, 0)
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
	r.logs(before[leader], "handed over")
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

// The manifests of the last release get the new image, and then the new manifests.
func TestPlainManifests(t *testing.T) {
	r := newRelease(t)
	r.name = "paddock"
	apply := func(dir, image string) {
		set, err := os.ReadFile(dir + "/statefulset.yaml")
		must(t, err)
		copied := t.TempDir()
		must(t, os.CopyFS(copied, os.DirFS(dir)))
		edit := strings.NewReplacer(thisImage, image, "minReadySeconds: 5", "minReadySeconds: 0", "{seconds: 5}", "{seconds: 1}")
		must(t, os.WriteFile(copied+"/statefulset.yaml", []byte(edit.Replace(string(set))), 0o644))
		r.do("kubectl", "apply", "-f", copied)
	}
	stop := r.startWriters()
	defer stop()
	apply(programs+"/manifests", earlierImage)
	r.settles("the old manifests", 3, 0)
	apply(programs+"/manifests", thisImage)
	r.settles("the new image", 3, 0)
	apply(repository+"/deploy/kubernetes", thisImage)
	r.settles("the new manifests", 3, 0)
	stop()
	apply(repository+"/deploy/kubernetes", thisImage) // it must keep the record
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
	file := t.TempDir() + "/objects.yaml"
	must(t, os.WriteFile(file, []byte(r.do("helm", "template", "shop", chart, "--no-hooks", "--set="+quick+",syncLimit=2")), 0o644))
	r.do("kubectl", "apply", "-f", file)
	r.foundsOnce()
}
