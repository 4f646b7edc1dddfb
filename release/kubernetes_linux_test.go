// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"sigs.k8s.io/yaml"
)

const manifests = repository + "/deploy/kubernetes/"

func TestManifestsMatchSchema(t *testing.T) {
	validate := func(files ...string) *exec.Cmd {
		return exec.Command("kubernetes-validate", append([]string{"--strict", "-k", "1.32"}, files...)...)
	}
	files, _ := filepath.Glob(manifests + "*")
	out := succeed(t, validate(files...))
	if strings.Count(out, " passed ") != 9 { // an unknown kind is only a warning
		t.Errorf("want nine valid objects:\n%s", out)
	}
	misspelt := t.TempDir() + "/misspelt.yaml"
	write(t, misspelt, strings.Replace(read(t, manifests+"statefulset.yaml"), "preStop", "prestop", 1))
	if validate(misspelt).Run() == nil {
		t.Error("the schema accepts a misspelt field")
	}
}

// statefulSet has the fields that the test needs to start pods as a kubelet does.
type statefulSet struct {
	Metadata struct{ Name string }
	Spec     struct {
		ServiceName string
		Replicas    int
		Ordinals    struct{ Start int }
		Template    struct {
			Spec struct{ Containers []container }
		}
	}
}

type container struct {
	Image string
	Env   []struct {
		Name, Value string
		ValueFrom   struct{ FieldRef struct{ FieldPath string } }
	}
	Ports []struct {
		Name          string
		ContainerPort int
	}
	VolumeMounts                                []struct{ MountPath string }
	StartupProbe, LivenessProbe, ReadinessProbe probe
}

type probe struct{ HTTPGet struct{ Path, Port string } }

type pod struct {
	root
	container
	args    []string
	address string
	stop    func() string
}

func podAddress(ordinal int) string { return fmt.Sprintf("192.0.2.%d", 10+ordinal) }

func (s *statefulSet) newPod(t *testing.T, ordinal int) *pod {
	p := &pod{container: s.Spec.Template.Spec.Containers[0], address: podAddress(ordinal)}
	if want := imageName + ":" + version(t); p.Image != want {
		t.Fatalf("the manifest names the image %s, want %s", p.Image, want)
	}
	p.root, p.args = unpackImage(t)
	for _, e := range p.Env {
		if e.ValueFrom.FieldRef.FieldPath == "metadata.labels['apps.kubernetes.io/pod-index']" {
			e.Value = strconv.Itoa(ordinal)
		}
		p.env = append(p.env, e.Name+"="+e.Value)
	}
	hosts := localhost
	for i := range s.Spec.Replicas {
		n := s.Spec.Ordinals.Start + i
		hosts += fmt.Sprintf("%s %s-%d.%s\n", podAddress(n), s.Metadata.Name, n, s.Spec.ServiceName)
	}
	write(t, p.dir+"/etc/hosts", hosts)
	run(t, "chmod", "-R", "a-w", p.dir)
	for _, m := range p.VolumeMounts {
		run(t, "chmod", "u+w", p.dir+m.MountPath)
	}
	return p
}

func addBridge(t *testing.T) {
	run(t, "sh", "-ec", "ip link add name pods up address 02:00:00:00:00:01 type bridge; ip address add 192.0.2.1/24 dev pods")
	t.Cleanup(func() { run(t, "ip", "link", "delete", "pods") })
}

// start runs the pod in a network namespace, which it connects to the bridge.
func (p *pod) start(t *testing.T) {
	cmd := p.command(p.args...)
	cmd.SysProcAttr.Cloneflags = syscall.CLONE_NEWNET
	p.stop = start(t, cmd)
	run(t, "sh", "-ec", `ip link add name pod$0 up master pods type veth peer name eth0 netns $0
		nsenter -t $0 -n sh -ec "ip link set lo up; ip address add $1/24 dev eth0; ip link set eth0 up"
		ip neighbour flush dev pods`, strconv.Itoa(cmd.Process.Pid), p.address)
}

func (p *pod) await(t *testing.T, probe probe, status int) {
	t.Helper()
	for _, port := range p.Ports {
		if port.Name == probe.HTTPGet.Port {
			awaitStatus(t, fmt.Sprintf("http://%s:%d%s", p.address, port.ContainerPort, probe.HTTPGet.Path), status)
			return
		}
	}
	t.Fatalf("the probe %v names no port of the container", probe)
}

func TestPodsFormEnsemble(t *testing.T) {
	var set statefulSet
	must(t, yaml.Unmarshal([]byte(read(t, manifests+"statefulset.yaml")), &set))
	addBridge(t)
	var pods []*pod
	for i := range set.Spec.Replicas {
		p := set.newPod(t, set.Spec.Ordinals.Start+i)
		p.start(t)
		p.await(t, p.StartupProbe, http.StatusOK)
		p.await(t, p.LivenessProbe, http.StatusOK)
		if i == 0 {
			p.await(t, p.ReadinessProbe, http.StatusServiceUnavailable)
		}
		contains(t, read(t, p.dir+"/data/myid"), fmt.Sprintln(i+1))
		pods = append(pods, p)
	}
	for _, p := range pods {
		p.await(t, p.ReadinessProbe, http.StatusOK)
	}
	i := slices.IndexFunc(pods, func(p *pod) bool { return strings.Contains(p.paddock(t, "status", p.address+":2181"), "leader") })
	if i < 0 {
		t.Fatal("no pod leads")
	}
	leader, other := pods[i], pods[(i+1)%len(pods)]
	contains(t, leader.stop(), `msg="transferred leadership"`)
	other.await(t, other.ReadinessProbe, http.StatusOK)
	other.paddock(t, "cli", "-server", other.address, "create", "/written", "while one was away")
	leader.start(t)
	leader.await(t, leader.ReadinessProbe, http.StatusOK)
	contains(t, leader.paddock(t, "cli", "-server", leader.address, "get", "/written"), "while one was away")
}
