// SPDX-License-Identifier: Apache-2.0

package kubelab

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

// A container is a process in a root of its own, in the network of its pod.
type container struct {
	containerSpec
	pod     *pod
	root    string
	env     map[string]string
	mounts  string // a script
	argv    []string
	process atomic.Pointer[os.Process]
	failed  bool // the last exit; owned by live
}

func newContainer(p *pod, spec containerSpec, volumes map[string]string) (*container, error) {
	c := &container{containerSpec: spec, pod: p, root: p.dir + "/" + spec.Name, env: map[string]string{"PATH": "/usr/bin",
		"KUBERNETES_SERVICE_HOST": node, "KUBERNETES_SERVICE_PORT": "6443"}}
	namespace := p.Metadata.Namespace
	err := errors.Join(c.readVariables(),
		c.write("/etc/hosts", fmt.Sprintf("127.0.0.1 localhost\n%s %s %s\n", p.address, p.host(), p.Metadata.Name)),
		c.write("/etc/resolv.conf", fmt.Sprintf("nameserver %s\nsearch %s.svc.cluster.local svc.cluster.local\noptions ndots:5\n", node, namespace)),
		c.mount("/proc", "/proc", false), c.mount("/dev/null", "/dev/null", false), c.mount("/dev/urandom", "/dev/urandom", false))
	for _, m := range c.VolumeMounts {
		err = errors.Join(err, c.mount(volumes[m.Name], m.MountPath, m.ReadOnly))
	}
	if images[c.Image] == nil {
		return nil, fmt.Errorf("the lab has no image %s", c.Image)
	}
	if err != nil {
		return c, err
	}
	return c, images[c.Image](c)
}

var reference = regexp.MustCompile(`\$\(\w+\)`)

// expand replaces each $(NAME) of a variable that is set.
func (c *container) expand(text string) string {
	return reference.ReplaceAllStringFunc(text, func(ref string) string { return cmp.Or(c.env[ref[2:len(ref)-1]], ref) })
}

func (c *container) readVariables() error {
	meta := c.pod.Metadata
	for _, from := range c.EnvFrom {
		if from.ConfigMapRef != nil { // the lab knows only optional ones
			data, err := configMap(meta.Namespace, from.ConfigMapRef.Name)
			if maps.Copy(c.env, data); err != nil && !errors.Is(err, status(http.StatusNotFound)) {
				return err
			}
			continue
		}
		data, err := secret(meta.Namespace, from.SecretRef.Name)
		if err != nil {
			return err
		}
		for name, value := range data {
			c.env[name] = string(value)
		}
	}
	for _, e := range c.Env {
		var value string
		var err error
		switch from := e.ValueFrom; {
		case from.FieldRef != nil:
			value = meta.Labels[strings.TrimSuffix(strings.TrimPrefix(from.FieldRef.FieldPath, "metadata.labels['"), "']")]
		case from.ResourceFieldRef != nil: // a kubelet would also turn a size such as 1Gi into bytes
			value = cmp.Or(c.Resources.Requests[strings.TrimPrefix(from.ResourceFieldRef.Resource, "requests.")], "0")
		case from.SecretKeyRef != nil:
			var data map[string][]byte
			data, err = secret(meta.Namespace, from.SecretKeyRef.Name)
			value = string(data[from.SecretKeyRef.Key])
			if value == "" && err == nil && from.SecretKeyRef.Optional {
				continue
			}
		case from.ConfigMapKeyRef != nil:
			var data map[string]string
			data, err = configMap(meta.Namespace, from.ConfigMapKeyRef.Name)
			if value = data[from.ConfigMapKeyRef.Key]; value == "" && err == nil && from.ConfigMapKeyRef.Optional {
				continue
			}
		default:
			c.env[e.Name] = c.expand(e.Value)
			continue
		}
		if c.env[e.Name] = value; value == "" {
			return fmt.Errorf("%s has no value: %v", e.Name, err)
		}
	}
	return nil
}

func (c *container) write(file, text string) error {
	return errors.Join(os.MkdirAll(c.root+file[:strings.LastIndex(file, "/")], 0o755), os.WriteFile(c.root+file, []byte(text), 0o644))
}

func (c *container) mount(source, target string, readOnly bool) error {
	options := "bind"
	if readOnly {
		options += ",ro"
	}
	c.mounts += fmt.Sprintf("mount -n -o %s '%s' '%s'\n", options, source, c.root+target)
	info, err := os.Stat(source)
	if err != nil {
		return err
	}
	if info.IsDir() {
		return os.MkdirAll(c.root+target, 0o755)
	}
	return c.write(target, "")
}

// command returns a command that runs in the container's network, root and volumes, as its user.
func (c *container) command(argv ...string) *exec.Cmd {
	const imageUser = 1000
	own := c.SecurityContext
	script := "hostname " + c.pod.Metadata.Name + "\n"
	if own.ReadOnlyRootFilesystem {
		script += fmt.Sprintf("mount -n -o bind,ro '%s' '%[1]s'\n", c.root)
	}
	args := []string{"--net=/run/netns/" + c.pod.address.String(), "unshare", "--mount", "--uts", "sh", "-ec", script + c.mounts + `exec "$@"`, "sh", "env", "-i"}
	for name, value := range c.env {
		args = append(args, name+"="+value)
	}
	args = append(args, "/usr/sbin/chroot", fmt.Sprintf("--userspec=%d:%d", *cmp.Or(own.RunAsUser, new(imageUser)), *cmp.Or(own.RunAsGroup, new(imageUser))),
		fmt.Sprint("--groups=", cmp.Or(c.pod.Spec.SecurityContext.FSGroup, imageUser)), c.root)
	return exec.Command("nsenter", append(args, argv...)...)
}

// live runs the container, and starts it again if the pod's policy says so.
func (c *container) live() {
	log := c.pod.log()
	defer log.Close()
	for {
		cmd := c.command(c.argv...)
		cmd.Stdout, cmd.Stderr = log, log
		if err := cmd.Start(); err != nil {
			panic(err)
		}
		c.process.Store(cmd.Process)
		done := make(chan struct{})
		go c.stopOnDeletion(cmd.Process, done)
		err := cmd.Wait()
		close(done)
		c.pod.note("%s has ended: %v", c.Name, cmd.ProcessState)
		if c.failed = err != nil; c.pod.Spec.RestartPolicy == "Never" {
			return
		}
		select {
		case <-c.pod.deleted.Done():
			return
		case <-time.After(time.Second):
		}
	}
}

func (c *container) stopOnDeletion(p *os.Process, done <-chan struct{}) {
	select {
	case <-done:
		return
	case <-c.pod.deleted.Done():
	}
	defer time.AfterFunc(time.Duration(c.Lifecycle.PreStop.Sleep.Seconds)*time.Second, func() { p.Signal(syscall.SIGTERM) }).Stop()
	defer time.AfterFunc(time.Duration(c.pod.Spec.TerminationGracePeriodSeconds)*time.Second, func() { p.Kill() }).Stop()
	<-done
}

// ready asks all probes, whatever their periods. Only the first time needs those for life.
func (c *container) ready() bool {
	return (c.pod.ready.Load() || c.passes(c.StartupProbe) && c.passes(c.LivenessProbe)) && c.passes(c.ReadinessProbe)
}

func (c *container) passes(p *probe) bool {
	switch {
	case p == nil:
		process := c.process.Load()
		return process != nil && process.Signal(syscall.Signal(0)) == nil
	case p.HTTPGet != nil:
		_, err := get("http://"+c.pod.port(p.HTTPGet.Port)+p.HTTPGet.Path, "")
		return err == nil
	}
	conn, err := net.DialTimeout("tcp", c.pod.port(p.TCPSocket.Port), time.Second)
	return err == nil && conn.Close() == nil
}

// port returns the address of the port with a name, or "".
func (p *pod) port(name string) string {
	for _, c := range p.Spec.Containers {
		for _, port := range c.Ports {
			if port.Name == name {
				return fmt.Sprintf("%s:%d", p.address, port.ContainerPort)
			}
		}
	}
	return ""
}

var web = &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{
	DisableKeepAlives: true, DialContext: (&net.Dialer{Timeout: time.Second}).DialContext}}

// get returns the body of a success.
func get(url, authorization string) (string, error) {
	req, err := http.NewRequest("GET", url, nil)
	if err != nil {
		return "", err
	}
	if authorization != "" {
		req.Header.Set("Authorization", authorization)
	}
	res, err := web.Do(req)
	if err != nil {
		return "", err
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	if err != nil {
		return string(body), err
	}
	return string(body), unless(res.StatusCode == http.StatusOK, "%s: %w: %s", url, status(res.StatusCode), body)
}
