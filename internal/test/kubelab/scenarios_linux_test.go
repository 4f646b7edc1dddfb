// SPDX-License-Identifier: Apache-2.0

package kubelab

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/zk"
)

// These tests run on the real node. They keep the chart's default timing, which must suit the DNS cache.

func TestNodeRestartsGrowsAndShrinks(t *testing.T) {
	r := newNodeRelease(t)
	defer r.startWriters()()
	r.do(upgrade(chart, "replicaCount=3")...)
	r.settles("install", 3, 0)
	r.withoutPause("a rolling restart", func() {
		before := r.servers()
		r.do("kubectl", "rollout", "restart", "statefulset", r.name)
		r.settles("a rolling restart", 3, 0)
		stayed := slices.ContainsFunc(r.servers(), func(p *pod) bool { return slices.Contains(before, p) })
		must(t, unless(!stayed, "a pod has not restarted"))
	})
	r.withoutPause("3 to 5", func() {
		r.do(upgrade(chart, "replicaCount=5")...)
		r.settles("3 to 5", 5, 0)
	})
	r.withoutPause("5 to 3", func() {
		r.do(upgrade(chart, "replicaCount=3")...)
		r.settles("5 to 3", 3, 0)
	})
}

// Each slip stops the pods at another step: in the pull, at the mounts, and in the scheduler.
func TestNodeCorrectedInstall(t *testing.T) {
	for _, c := range []struct{ name, wrong, symptom, right string }{
		{"image", "image.registry=127.0.0.1:1", "Failed to pull image", "image.registry="},
		{"secret", "admin.existingSecret=absent", `secret "absent" not found`, "admin.existingSecret="},
		{"request", "heapSize=1000000", "Insufficient memory", "heapSize=1024"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newNodeRelease(t)
			defer r.startWriters()()
			r.do(upgrade(chart, c.wrong, noWait)...)
			for _, ordinal := range []string{"-0", "-1", "-2"} {
				r.awaitSymptom(r.name+ordinal, c.symptom)
			}
			r.do(upgrade(chart, c.right)...)
			r.settles("the correction", 3, 0)
		})
	}
}

// awaitSymptom waits until a pod's events or conditions have a text. The events alone do not suffice:
// the scheduler may count a new cause as a repetition of its earlier event, whose message stays.
func (r *release) awaitSymptom(name, text string) {
	r.t.Helper()
	type report struct{ Message string }
	await(r.t, "a report on "+name, func() error {
		var events struct{ Items []report }
		var p struct{ Status struct{ Conditions []report } }
		err1 := api("GET", core(r.namespace, "events", "")+"?fieldSelector=involvedObject.name="+name, nil, &events)
		err2 := api("GET", core(r.namespace, "pods", name), nil, &p)
		for _, e := range slices.Concat(events.Items, p.Status.Conditions) {
			if strings.Contains(e.Message, text) {
				return nil
			}
		}
		return errors.Join(err1, err2, fmt.Errorf("none has %q", text))
	})
}

func TestNodeNewClusterFromBackup(t *testing.T) {
	const values = "backup.enabled=true,backup.existingClaim=backups,backup.every=5s,backup.keepFor=7d"
	r := newNodeRelease(t)
	target := "/backup/" + r.name
	must(t, api("POST", core(r.namespace, "persistentvolumeclaims", ""), json.RawMessage(`{"metadata": {"name": "backups"},
		"spec": {"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "1Gi"}}}}`), nil))
	stop := r.startWriters()
	defer stop()
	r.do(upgrade(chart, values)...)
	r.settles("install", 3, 0)
	stop()

	// A backup that has the last write has all others.
	c := r.connectToService()
	_, err := c.Create(t.Context(), "/last", nil, zk.OpenACL, 0)
	c.Close()
	must(t, err)
	r.acknowledged.add("last")
	await(t, "a backup of all writes", func() error {
		_, err := command("kubectl", "exec", "--namespace="+r.namespace, r.name+"-0", "--", "paddock", "get", "--from", target, "/last")
		return err
	})
	r.do("helm", "uninstall", "shop", "--wait")
	await(t, "the end of the pods", func() error { return unless(r.servers() == nil, "some run") })
	r.do("kubectl", "delete", "pvc", "data-"+r.name+"-0", "data-"+r.name+"-1", "data-"+r.name+"-2", "--timeout="+patience.String())

	defer r.startWriters()() // they notice a server that serves an empty tree
	r.do(upgrade(chart, values+",restore.from="+target)...)
	r.settles("an installation from the backup", 3, 0)
	r.withoutPause("the loss of the first volume", func() {
		r.loseVolumes(0)
		r.settles("the loss of the first volume", 3, 0)
	})
}

// Without persistence, the servers go on with the data of the last pod that has any.
func TestNodeWithoutPersistence(t *testing.T) {
	r := newNodeRelease(t)
	stop := r.startWriters()
	defer stop()
	r.do(upgrade(chart, "persistence.enabled=false")...)
	r.settles("install", 3, 0)
	stop()
	await(t, "every write on the pod that stays", func() error { return r.hasAll(r.servers()[2], 3, 0) })

	r.loseVolumes(0, 1)
	defer r.startWriters()()
	r.settles("two replaced pods", 3, 0)
}

// Without the cache, the other tests would pass with servers that depend on fresh answers.
func TestNodeCachesNames(t *testing.T) {
	r := newNodeRelease(t)
	lookUp := func() error {
		_, err := clusterDNS.LookupIP(t.Context(), "ip4", "gone."+r.namespace+".svc.cluster.local.")
		return err
	}
	r.do("kubectl", "create", "service", "clusterip", "gone", "--tcp=1")
	await(t, "the name", lookUp)
	cached := time.Now()
	r.do("kubectl", "delete", "service", "gone")
	await(t, "the end of the name", func() error { return unless(lookUp() != nil, "it has an address") })
	must(t, unless(time.Since(cached) > 25*time.Second, "the name stayed only for %v", time.Since(cached)))
}
