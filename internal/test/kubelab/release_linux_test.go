// SPDX-License-Identifier: Apache-2.0

package kubelab

import (
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/zk"
)

const (
	repository = "../../.."
	chart      = repository + "/deploy/helm/paddock"
	manifests  = repository + "/deploy/kubernetes"
	quick      = "minReadySeconds=0,preStopSeconds=1"
)

var (
	lastHelm      = programs + "/last-deploy/helm" // of the last release
	lastManifests = programs + "/last-deploy/kubernetes"
)

// A release is one ensemble in a namespace of its own. Helm knows it as "shop".
type release struct {
	t            *testing.T
	namespace    string
	name         string // of the StatefulSet
	began        time.Time
	tls          *tls.Config // of the clients
	sasl         zk.Mechanism
	acknowledged ledger
}

// newRelease returns a release whose pods the lab's own kubelet runs.
func newRelease(t *testing.T) *release {
	useLab(t)
	return inNamespace(t)
}

// inNamespace makes a namespace that admits only pods without root and without privileges.
func inNamespace(t *testing.T) *release {
	namespace := strings.ToLower(strings.ReplaceAll(strings.TrimPrefix(t.Name(), "Test"), "/", "-"))
	r := &release{t: t, namespace: namespace, name: "shop-zookeeper", began: time.Now()}
	must(t, api("POST", "/api/v1/namespaces", object{"metadata": object{"name": r.namespace,
		"labels": object{"pod-security.kubernetes.io/enforce": "restricted"}}}, nil))
	t.Cleanup(func() {
		if t.Failed() {
			out, _ := r.run("kubectl", "get", "pods,statefulsets,jobs,events")
			t.Log(out)
			logFiles(t, work+"/"+r.namespace+".*.log", 60)
		}
		r.run("kubectl", "delete", "statefulsets,deployments", "--all", "--wait=false")
	})
	return r
}

// run runs helm or kubectl in the namespace.
func (r *release) run(args ...string) (string, error) {
	return command(append(args, "--namespace="+r.namespace)...)
}

func (r *release) do(args ...string) string {
	r.t.Helper()
	out, err := r.run(args...)
	must(r.t, err)
	return out
}

// upgrade is the command line of an installation or an upgrade that keeps the earlier values, and waits for its end.
func upgrade(chart, values string, flags ...string) []string {
	return append([]string{"helm", "upgrade", "--install", "shop", chart, "--reset-then-reuse-values", "--set=" + values,
		"--disable-openapi-validation", "--wait", "--timeout=" + patience.String()}, flags...)
}

// refuses expects a command to fail with a text.
func (r *release) refuses(text string, args ...string) {
	r.t.Helper()
	if out, err := r.run(args...); err == nil || !strings.Contains(out, text) {
		r.t.Errorf("%q: got %v, want a failure with %q:\n%s", args, err, text, out)
	}
}

// servers returns the running pods of voters and observers.
func (r *release) servers() []*pod {
	return lab.find(r.namespace, func(p *pod) bool { return p.Spec.Subdomain != "" })
}

// isNew reports whether a server runs that is not among these.
func (r *release) isNew(before []*pod) bool {
	return slices.ContainsFunc(r.servers(), func(p *pod) bool { return !slices.Contains(before, p) })
}

// disturbed runs a command, and kills a server as soon as its first pod runs, be it the hook or a server.
// That is the leader, if there is one.
func (r *release) disturbed(args ...string) {
	r.t.Helper()
	before := lab.find(r.namespace, func(*pod) bool { return true })
	done := make(chan error, 1)
	go func() { _, err := r.run(args...); done <- err }()
	kill := func(when string, now func() bool) {
		for !now() {
			select {
			case err := <-done:
				r.t.Fatalf("%q has ended before %s: %v", args, when, err)
			case <-time.After(30 * time.Millisecond):
			}
		}
		servers := r.servers()
		victim := servers[max(0, slices.IndexFunc(servers, func(p *pod) bool { return r.term(p) != "" }))]
		await(r.t, "a process to kill", func() error { return unless(victim.containers[0].process.Load() != nil, "none") })
		victim.containers[0].process.Load().Kill()
		r.t.Logf("killed %s at %s", victim.Metadata.Name, when)
	}
	hook := func() bool {
		return lab.find(r.namespace, func(p *pod) bool { return p.Spec.RestartPolicy == "Never" }) != nil
	}
	kill("the first pod", func() bool { return hook() || r.isNew(before) })
	if !r.isNew(before) {
		kill("the first new server", func() bool { return r.isNew(before) })
	}
	must(r.t, <-done)
}

// settles waits for the end of a rollout. Then writes must go on, and each server must have all of them.
func (r *release) settles(step string, voters, observers int) {
	r.t.Helper()
	r.rollsOut(step, voters, observers)
	written := len(r.acknowledged.all())
	await(r.t, "writes after "+step, func() error { return unless(len(r.acknowledged.all()) > written+voters, "none") })
	await(r.t, "the members after "+step, func() (err error) {
		for _, p := range r.servers() {
			err = errors.Join(err, r.hasAll(p, voters, observers))
		}
		return err
	})
	r.t.Logf("%s: done after %v, with %d writes", step, time.Since(r.began).Round(time.Second), written)
}

// rollsOut waits until that many pods are new and ready.
func (r *release) rollsOut(step string, voters, observers int) {
	r.t.Helper()
	await(r.t, "the rollout of "+step, func() error {
		var sets struct {
			Items []struct {
				Metadata metadata
				Status   struct{ ObservedGeneration, Replicas, UpdatedReplicas, ReadyReplicas int }
			}
		}
		err := api("GET", "/apis/apps/v1/namespaces/"+r.namespace+"/statefulsets", nil, &sets)
		for _, set := range sets.Items {
			s, want := set.Status, voters
			if set.Metadata.Name != r.name {
				want = observers
			}
			err = errors.Join(err, unless(s.ObservedGeneration == set.Metadata.Generation && s.Replicas == want && s.UpdatedReplicas == want && s.ReadyReplicas == want,
				"%s has %+v", set.Metadata.Name, s))
		}
		if err != nil {
			return err
		}
		return unless(len(r.servers()) == voters+observers, "%d servers run", len(r.servers()))
	})
}

// loseVolumes deletes pods with their claims, and waits for their successors. kubectl itself must not wait: it hangs
// if a StatefulSet has already replaced one of several pods (kubernetes/kubernetes#135562).
func (r *release) loseVolumes(ordinals ...int) {
	r.t.Helper()
	var before []*pod
	await(r.t, "the pods", func() error { // a rollout may be replacing the last one
		before = r.servers()
		return unless(len(before) > slices.Max(ordinals), "%d run", len(before))
	})
	var claims, pods []string
	for _, n := range ordinals {
		name := before[n].Metadata.Name
		claims, pods = append(claims, "pvc/data-"+name, "pvc/data-log-"+name), append(pods, "pod/"+name)
	}
	r.do(slices.Concat([]string{"kubectl", "delete", "--wait=false", "--ignore-not-found"}, claims, pods)...)
	await(r.t, "new pods", func() error {
		now := r.servers()
		return unless(len(now) == len(before) && !slices.ContainsFunc(ordinals, func(n int) bool { return now[n] == before[n] }), "none")
	})
}

// foundsOnce loses all volumes of three servers. They must not begin anew.
func (r *release) foundsOnce() {
	r.t.Helper()
	await(r.t, "the record", func() error {
		data, err := configMap(r.namespace, r.name+"-founded")
		if err != nil {
			return err
		}
		return unless(data["founded"] != "", "there is none")
	})
	r.loseVolumes(0, 1, 2)
	r.logs(r.servers()[0], "this is not the first installation")
}

// exec is like "kubectl exec POD -- paddock ARG...".
func (p *pod) exec(args ...string) (string, error) {
	out, err := p.containers[0].command(append([]string{"paddock"}, args...)...).CombinedOutput()
	return string(out), unless(err == nil, "paddock %q in %s: %w\n%s", args, p.Metadata.Name, err, out)
}

// logs waits until a pod's log has a text.
func (r *release) logs(p *pod, text string) {
	r.t.Helper()
	await(r.t, p.Metadata.Name+" to log", func() error {
		all, err := os.ReadFile(p.logFile())
		if err != nil {
			return err
		}
		_, own, _ := strings.Cut(string(all), fmt.Sprintln("starts at", p.address))
		return unless(strings.Contains(own, text), "no %q", text)
	})
}
