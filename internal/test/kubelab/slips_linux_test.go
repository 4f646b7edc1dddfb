// SPDX-License-Identifier: Apache-2.0

package kubelab

import (
	"cmp"
	"errors"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"syscall"
	"testing"
)

// These tests let Helm fail half way. A later command that succeeds must have brought all members back.
// Most have servers without a Role, whose members a Job changes.

const (
	noRole = quick + ",members.record=false"
	noWait = "--wait=hookOnly"                                                 // as Helm does by default
	broken = "extraEnvVars[0].name=ZOO_PORT_NUMBER,extraEnvVars[0].value=none" // no server starts with these values
)

// failToShrink installs three servers. The hook of a shrink removes two, and then the API server refuses the StatefulSet.
func (r *release) failToShrink() {
	r.t.Helper()
	r.do(upgrade(chart, noRole)...)
	r.refuses("Forbidden", upgrade(chart, "replicaCount=1,persistence.size=9Gi")...)
	r.rollsOut("the refused shrink", 3, 0)
	r.hasVoters(0, 1)
}

// hasVoters checks the members at the first answer of a server. It does not wait for a change.
func (r *release) hasVoters(ordinal, voters int) {
	r.t.Helper()
	var err error
	await(r.t, "the members", func() error {
		servers := r.servers()
		if len(servers) <= ordinal {
			return errors.New("the pod does not run")
		}
		err = r.hasAll(servers[ordinal], voters, 0)
		return unless(err == nil || errors.Is(err, errOtherMembers), "%v", err)
	})
	must(r.t, err)
}

// pause stops a server's process, and waits until only that many pods are ready.
func (r *release) pause(ordinal, ready int) (resume func()) {
	r.t.Helper()
	process := r.servers()[ordinal].containers[0].process.Load()
	must(r.t, process.Signal(syscall.SIGSTOP))
	r.awaitField("{.status.readyReplicas}", ready)
	return func() { must(r.t, process.Signal(syscall.SIGCONT)) }
}

// awaitField waits until a field of the StatefulSet has a number.
func (r *release) awaitField(path string, want int) {
	r.t.Helper()
	await(r.t, path, func() error {
		out, err := r.run("kubectl", "get", "statefulset", r.name, "--output=jsonpath="+path)
		if err != nil {
			return err
		}
		return unless(cmp.Or(out, "0") == strconv.Itoa(want), "it is %s", out)
	})
}

// start runs a command in the background. The result waits for its success.
func (r *release) start(args ...string) (succeeds func()) {
	done := make(chan error, 1)
	go func() { _, err := r.run(args...); done <- err }()
	return func() { r.t.Helper(); must(r.t, <-done) }
}

// These are the steps of docs/operate/kubernetes.md#upgrade-while-a-pod-is-down.
func TestUpgradeWhilePodIsDown(t *testing.T) {
	r := newRelease(t)
	defer r.startWriters()()
	r.do(upgrade(chart, quick)...)
	r.settles("install", 3, 0)
	healthy := r.servers()[1:]
	r.pause(0, 2)

	r.do(upgrade(chart, "podAnnotations.revision=second,updateStrategy.type=OnDelete", noWait)...)
	r.do("kubectl", "delete", "pod", r.name+"-0", "--wait=false")
	r.awaitField("{.status.updatedReplicas}", 1)
	r.awaitField("{.status.readyReplicas}", 3)
	must(t, unless(slices.Equal(r.servers()[1:], healthy), "a healthy pod was replaced while another was down"))

	r.do(upgrade(chart, "updateStrategy.type=RollingUpdate")...)
	r.settles("the rest of the upgrade", 3, 0)
}

func TestFailedShrinkAndPausedFollower(t *testing.T) {
	r := newRelease(t)
	defer r.startWriters()()
	r.failToShrink()
	resume := r.pause(2, 2)
	r.refuses("post-upgrade hooks failed", upgrade(chart, "members.timeout=2s", noWait)...)
	resume()
	r.do(upgrade(chart, "members.timeout=2m", noWait)...)
	r.hasVoters(0, 3)
	r.settles("an upgrade without replicaCount", 3, 0)
}

// The command may be the repair, so Helm must apply it without a leader.
func TestFailedShrinkAndNoLeader(t *testing.T) {
	for name, args := range map[string][]string{
		"upgrade":  upgrade(chart, "replicaCount=3", noWait),
		"rollback": {"helm", "rollback", "shop", "1"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRelease(t)
			defer r.startWriters()()
			r.failToShrink()
			resume := r.pause(0, 0)
			r.do("kubectl", "delete", "poddisruptionbudget", r.name)
			succeeds := r.start(args...)
			await(t, "Helm to apply the objects", func() error { _, err := r.run("kubectl", "get", "poddisruptionbudget", r.name); return err })
			resume()
			succeeds()
			r.hasVoters(0, 3)
			r.settles(name, 3, 0)
		})
	}
}

// The rollout stops at its first pod. So most voters never get another list, and do not grow by themselves.
func TestRollBackStuckShrink(t *testing.T) {
	r := newRelease(t)
	defer r.startWriters()()
	r.do(upgrade(chart, noRole+",replicaCount=5")...)
	r.do(upgrade(chart, "replicaCount=3,"+broken, noWait)...)
	r.awaitField("{.status.updatedReplicas}", 1)
	r.hasVoters(0, 3)
	r.do("helm", "rollback", "shop", "1")
	r.hasVoters(0, 5)
	r.settles("the rollback", 5, 0)
}

// Helm is interrupted while its Job waits for a server. That Job must not bring back what the next one removes.
func TestJobOutlivesHelm(t *testing.T) {
	r := newRelease(t)
	defer r.startWriters()()
	r.failToShrink()
	resume := r.pause(2, 2)
	helm := exec.Command("helm", upgrade(chart, "replicaCount=3", noWait, "--namespace="+r.namespace)[1:]...)
	must(t, helm.Start())
	await(t, "the Job", func() error { _, err := r.run("kubectl", "get", "job", r.name+"-members"); return err })
	must(t, helm.Process.Signal(os.Interrupt))
	must(t, unless(helm.Wait() != nil, "the upgrade has succeeded without a server"))
	succeeds := r.start(upgrade(chart, "replicaCount=1")...)
	r.awaitField("{.spec.replicas}", 1)
	resume()
	succeeds()
	r.settles("the second shrink", 1, 0)
	if jobs := r.do("kubectl", "get", "jobs", "--output=name"); jobs != "" {
		t.Errorf("these are left: %s", jobs)
	}
}

// No server gets its vote back before Helm has applied the objects, since its pod may be about to go.
func TestFailedRollBack(t *testing.T) {
	r := newRelease(t)
	defer r.startWriters()()
	r.failToShrink()
	r.do("kubectl", "patch", "statefulset", r.name, `--patch={"spec": {"minReadySeconds": 1}}`)      // now Helm meets a conflict
	r.do("kubectl", "create", "configmap", r.name+"-after", "--from-literal=PADDOCK_KEEP_WAIT=true") // as an interrupted Helm leaves it
	r.refuses("conflict", "helm", "rollback", "shop", "1")
	r.hasVoters(0, 1)
	r.do("helm", "rollback", "shop", "1", "--force-conflicts")
	r.hasVoters(0, 3)
	r.settles("the second rollback", 3, 0)
}

func TestFailedShrinkAndNewInstallation(t *testing.T) {
	for _, found := range []string{"null", "false"} {
		t.Run(found, func(t *testing.T) {
			r := newRelease(t)
			defer r.startWriters()()
			r.failToShrink()
			r.do("helm", "uninstall", "shop", "--wait")
			await(t, "the end of the pods", func() error { return unless(r.servers() == nil, "some run") })
			r.do(upgrade(chart, noRole+",members.found="+found, noWait)...)
			r.hasVoters(0, 3)
			r.settles("the new installation", 3, 0)
		})
	}
}

// Helm's records do not show the shrink, as after the usual clean-up of a killed command. Its Job does.
func TestShrinkWithoutRecord(t *testing.T) {
	r := newRelease(t)
	defer r.startWriters()()
	r.do(upgrade(chart, noRole)...)
	file := t.TempDir() + "/hooks.yaml"
	hooks := r.do("helm", "template", "shop", chart, "--set=replicaCount=1,"+noRole, "--show-only=templates/hooks.yaml")
	hooks = regexp.MustCompile(`-members-\w+`).ReplaceAllString(hooks, "-members") // as Helm names it with a cluster
	must(t, os.WriteFile(file, []byte(hooks), 0o644))
	r.do("kubectl", "apply", "-f", file)
	r.do("kubectl", "wait", "job/"+r.name+"-members", "--for=condition=complete", "--timeout="+patience.String())
	resume := r.pause(0, 0)
	r.refuses("post-upgrade hooks failed", upgrade(chart, "members.timeout=2s", noWait)...)
	resume()
}

// Servers with SASL admit only the operator. They learn the new password in the rollout.
func TestRollBackPassword(t *testing.T) {
	r := newRelease(t)
	r.do("kubectl", "create", "secret", "generic", "other", "--from-literal=operator-password=another")
	r.do(upgrade(chart, noRole+",replicaCount=1,auth.client.enabled=true,auth.client.serverUsers=app,admin.existingSecret=other")...)
	r.do(upgrade(chart, "admin.existingSecret=")...)
	r.do("helm", "rollback", "shop", "1")
}

// A step towards TLS counts only when the servers have it.
func TestUnfinishedStep(t *testing.T) {
	r := newRelease(t)
	r.do(upgrade(chart, quick)...)
	const (
		second = "tls.quorum.enabled=true,tls.quorum.autoGenerated=true,configuration=portUnification=true"
		first  = second + "\nsslQuorum=false"
		why    = "tls.quorum.enabled: a restarted server could not talk"
	)
	r.refuses("Forbidden", upgrade(chart, "persistence.size=9Gi,"+first)...)
	r.refuses(why, upgrade(chart, second, noWait)...)
	r.do(upgrade(chart, broken+","+first, noWait)...)
	r.refuses(why, upgrade(chart, second, noWait)...)
}

// "helm upgrade" with any --set forgets the earlier values. No server needs to run for these checks.
func TestForgottenValues(t *testing.T) {
	r := newRelease(t)
	const (
		kept    = "image.tag=absent,fullnameOverride=zk,tls.client.enabled=true,tls.client.autoGenerated=true"
		closing = ",admin.operatorsOnly=true,tls.client.auth=need,service.disableBaseClientPort=true,networkPolicy.allowExternal=false,jvmFlags=-Dzookeeper.enforce.auth.enabled=true"
		opening = ",admin.operatorsOnly=false,tls.client.auth=none,service.disableBaseClientPort=false,networkPolicy.allowExternal=true,auth.client.required=false"
	)
	with := func(values string) []string {
		return []string{"helm", "upgrade", "--install", "shop", chart, "--set=" + values}
	}
	r.do(with(kept + closing)...)
	r.do(with(kept + closing)...)
	r.refuses("servers are named zk, and shop-zookeeper would begin with an empty tree", with("maxClientCnxns=70")...)
	r.refuses("admin.operatorsOnly, auth.client.required, networkPolicy.allowExternal, service.disableBaseClientPort, tls.client.auth: the running servers have this", with(kept)...)
	r.do(with(kept + opening)...)
	r.do(with(kept)...)
}
