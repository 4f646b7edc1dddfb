// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
)

// unpackImage returns the image's file system and command. umoci checks the layout and its digests.
func unpackImage(t *testing.T) (root, []string) {
	layout, bundle := t.TempDir(), t.TempDir()+"/bundle"
	run(t, "tar", "-xf", built(t, native, "oci.tar"), "-C", layout)
	run(t, "umoci", "unpack", "--image", layout+":"+version(t), bundle)
	var spec struct {
		Process struct {
			User      struct{ UID, GID uint32 }
			Args, Env []string
		}
	}
	must(t, json.Unmarshal([]byte(read(t, bundle+"/config.json")), &spec))
	p := spec.Process
	return root{bundle + "/rootfs", p.User.UID, p.User.GID, p.Env}, p.Args
}

func TestImage(t *testing.T) {
	r, command := unpackImage(t)
	if files := run(t, "find", r.dir, "-type", "f", "!", "-name", "copyright", "!", "-path", "*/etc/*", "-printf", "%P "); files != "usr/bin/paddock " {
		t.Errorf("the image has the files %s", files)
	}
	write(t, r.dir+"/etc/hosts", localhost)
	stop := start(t, r.command(command...))
	awaitStatus(t, "http://127.0.0.1:8080/readyz", http.StatusOK)
	r.paddock(t, "cli", "create", "/kept", "in the volumes")
	contains(t, r.paddock(t, "status"), "standalone")
	contains(t, succeed(t, r.command(health.Test[1:]...)), "standalone")
	contains(t, succeed(t, r.command("/opt/bitnami/zookeeper/bin/zkServer.sh", "status")), "Mode: standalone")
	contains(t, succeed(t, r.command("/bin/zkCli.sh", "get", "/kept")), "in the volumes")
	edited, _ := r.command("/bin/zkCli.sh", "edit", "/kept").CombinedOutput()
	contains(t, string(edited), "ends in -shell")
	if log := stop(); !strings.Contains(log, "msg=serving") || strings.Contains(log, "WARN") {
		t.Errorf("the container's output lacks the log, or has a warning:\n%s", log)
	}
	contains(t, run(t, "stat", "-c", "%u:%g", r.dir+"/data/myid", r.dir+"/datalog/version-2/log.1"), "1000:1000\n1000:1000\n")

	// A mounted zoo.cfg wins over the variables.
	write(t, r.dir+"/conf/zoo.cfg", "dataDir=/data\ndataLogDir=/datalog\nclientPort=2182\nlog.toFile=true\n")
	r.env = append(r.env, "ZOO_CFG_EXTRA=clientPort=2183", "JVMFLAGS=-Dzookeeper.admin.serverPort=8081")
	stop = start(t, r.command(command...))
	awaitStatus(t, "http://127.0.0.1:8081/readyz", http.StatusOK)
	contains(t, r.paddock(t, "cli", "-server", "127.0.0.1:2182", "get", "/kept"), "in the volumes")
	stop()
	contains(t, read(t, r.dir+"/logs/zookeeper.log"), "msg=serving")
}

func TestImageHasAHealthCheck(t *testing.T) {
	contains(t, read(t, built(t, native, "oci.tar")), `"Healthcheck":{"Test":["CMD","/usr/bin/paddock","container","health"]`)
}

func TestImageWithAnotherUser(t *testing.T) {
	r, command := unpackImage(t)
	r.uid, r.gid = 4321, 4321
	refused := r.command(command...)
	out, _ := refused.CombinedOutput()
	contains(t, string(out)+refused.ProcessState.String(), "user 4321 cannot write /data/myid", ":nocopy", "exit status 3")

	r.gid = 0
	start(t, r.command(append(command, "--set", "admin.serverPort=8082")...))
	awaitStatus(t, "http://127.0.0.1:8082/readyz", http.StatusOK)

	// The server writes its volumes through their group. Other findings depend on the machine.
	write(t, r.dir+"/etc/hosts", localhost)
	report, _ := r.command("/usr/bin/paddock", "doctor", "/conf/zoo.cfg").CombinedOutput()
	contains(t, string(report), "standalone")
	if strings.Contains(string(report), "uid 1000") {
		t.Errorf("the doctor takes the volumes' owner for the server's user:\n%s", report)
	}
}

func TestImageOnFilesOfAnotherUser(t *testing.T) {
	r, command := unpackImage(t)
	write(t, r.dir+"/etc/hosts", localhost)
	serve := func(args ...string) string {
		stop := start(t, r.command(append(command, "--set", "admin.serverPort=8083")...))
		awaitStatus(t, "http://127.0.0.1:8083/readyz", http.StatusOK)
		defer stop()
		return r.paddock(t, args...)
	}
	serve("cli", "create", "/kept", "by 1001")
	run(t, "chown", "-R", "1001:1000", r.dir+"/data", r.dir+"/datalog")
	refused := r.command(command...)
	out, _ := refused.CombinedOutput()
	contains(t, string(out)+refused.ProcessState.String(), "user: 1001", "exit status 3")

	run(t, "chmod", "-R", "g+w", r.dir+"/data", r.dir+"/datalog") // as fsGroup does
	contains(t, serve("cli", "get", "/kept"), "by 1001")
}
