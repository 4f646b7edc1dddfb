// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// startDocker starts an engine that has the images, and makes it that of the commands docker and docker-compose.
// It has its own processes, mounts and network, so an engine of this machine does not notice it. The result is its process.
func startDocker(t *testing.T) (pid int) {
	dir := t.TempDir()
	t.Setenv("DOCKER_HOST", "unix://"+dir+"/socket")
	t.Setenv("DOCKER_CONTEXT", "")
	t.Setenv("DOCKER_CONFIG", dir)
	write(t, dir+"/daemon.json", fmt.Sprintf(`{"data-root": "%s/data", "deprecated-key-path": "%[1]s/key", "iptables": false, "dns": ["127.0.0.1"]}`, dir))
	engine := exec.Command("sh", "-ec", `mount -t proc proc /proc; mount -t tmpfs run /run; mount -t tmpfs opt /opt; ip link set lo up
		exec dockerd -H "$DOCKER_HOST" --config-file "$0"`, dir+"/daemon.json")
	engine.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID | syscall.CLONE_NEWNET, Unshareflags: syscall.CLONE_NEWNS}
	start(t, engine)
	awaitOutput(t, "Server Version", "docker", "info")
	run(t, "docker", "load", "-i", built(t, native, "oci.tar"))
	run(t, "docker", "load", "-i", built(t, native, "shell-oci.tar"))
	return engine.Process.Pid
}

// The test of the manual runs in the engine's network, where it reaches the published ports.
func TestRemediesInTheImage(t *testing.T) {
	network := fmt.Sprintf("--net=/proc/%d/ns/net", startDocker(t))
	gateway := run(t, "nsenter", network, "ip", "-4", "-brief", "address", "show", "docker0")
	t.Setenv("PADDOCK_GATEWAY", regexp.MustCompile(`\d+(\.\d+){3}`).FindString(gateway))
	t.Setenv("PADDOCK_REMEDIES", "image")
	t.Log(run(t, "nsenter", network, "go", "test", "-C", repository, "-vet=off", "-count=1", "-v", "-timeout=20m",
		"-run=^TestRemedies$", "./internal/test/manual"))
}

// awaitOutput repeats a command until it prints text.
func awaitOutput(t *testing.T, text, program string, args ...string) {
	t.Helper()
	for deadline := time.Now().Add(patience); ; time.Sleep(200 * time.Millisecond) {
		if out, err := exec.Command(program, args...).CombinedOutput(); strings.Contains(string(out), text) {
			return
		} else if time.Now().After(deadline) {
			t.Fatalf("%s %q: %v, and %q is missing from:\n%s", program, args, err, text, out)
		}
	}
}

// A project is the path of a Compose file.
type project string

func newProject(t *testing.T, file string) project {
	p := project(file)
	t.Cleanup(func() { p.run(t, "down --volumes --timeout 0") })
	return p
}

func (p project) args(command string) []string {
	return append([]string{"-f", string(p)}, strings.Fields(command)...)
}

func (p project) run(t *testing.T, command string) string {
	t.Helper()
	return run(t, "docker-compose", p.args(command)...)
}

func (p project) await(t *testing.T, command, text string) {
	t.Helper()
	awaitOutput(t, text, "docker-compose", p.args(command)...)
}

func TestComposeFoundsOnce(t *testing.T) {
	startDocker(t)
	p, services := newProject(t, repository+"/deploy/compose/compose.yaml"), []string{"zoo1", "zoo2", "zoo3"}
	p.run(t, "up --wait") // for the health check
	for _, service := range services {
		p.await(t, "exec "+service+" zkServer.sh status", "Mode: ")
	}
	p.await(t, "exec zoo1 zkCli.sh create /kept precious", "/kept")
	report, _ := exec.Command("docker-compose", p.args("exec zoo1 paddock doctor")...).CombinedOutput()
	if !strings.Contains(string(report), "examined") || strings.Contains(string(report), "4lw.commands.whitelist") {
		t.Errorf("the doctor cannot run all its checks:\n%s", report)
	}
	p.run(t, "down")
	p.run(t, "up --detach")
	p.await(t, "exec zoo2 zkCli.sh get /kept", "precious")

	// Only the record is left.
	p.run(t, "down")
	for n := range len(services) {
		run(t, "docker", "volume", "rm", fmt.Sprint("paddock_data", n+1), fmt.Sprint("paddock_datalog", n+1))
	}
	p.run(t, "up --detach")
	for _, service := range services {
		p.await(t, "logs "+service, "this is not the first installation")
		if out, err := exec.Command("docker-compose", p.args("exec "+service+" paddock status")...).CombinedOutput(); err == nil {
			t.Errorf("%s is ready without data:\n%s", service, out)
		}
	}
}

func TestComposeWithPeoplesHealthChecks(t *testing.T) {
	startDocker(t)
	checks := []string{
		"nc -z localhost 2181 || exit -1",
		"nc -vz zk 2181",
		"echo srvr | nc zk 2181 | grep -q Mode",
		"echo ruok | timeout 2 nc -w 2 localhost 2181 | grep imok",
		"echo ruok | nc -q 1 127.0.0.1 2181 | grep imok",
		"bash -c 'exec 3<>/dev/tcp/localhost/2181'",
		"wget -qO- http://localhost:8080/commands/ruok",
		"zkServer.sh status | grep standalone",
		// These two replace curl and cub in docs/start/migration-images.md.
		"wget -qO- http://127.0.0.1:8080/commands/ruok | grep error | grep null",
		"paddock status localhost:2181",
	}
	p := newProject(t, t.TempDir()+"/compose.yaml")
	write(t, string(p), fmt.Sprintf(`{name: checked, volumes: {data: {}}, services: {
  zk: {image: %q, environment: {ZOO_4LW_COMMANDS_WHITELIST: "srvr,ruok"}, volumes: ["data:/bitnami"], healthcheck: {test: %q, interval: 1s}},
  next: {image: %[1]q, command: [sh, -c, "zkCli.sh -server zk create /started; exec sleep 600"], stop_signal: SIGKILL,
    depends_on: {zk: {condition: service_healthy}}}}}`, imageName+":"+version(t)+"-shell", checks[0]))
	p.run(t, "up --detach")
	p.await(t, "exec zk zkCli.sh ls /", "started")
	for _, check := range checks {
		run(t, "docker-compose", append(p.args("exec zk sh -c"), check)...)
	}
	// The server is process 1, and does not reap orphans.
	if processes := p.run(t, "exec zk ps -o ppid,comm"); regexp.MustCompile(`(?m)^ *1 `).MatchString(processes) {
		t.Errorf("the checks leave orphans:\n%s", processes)
	}
	if out, err := exec.Command("docker-compose", p.args("exec zk nc -z localhost 2182")...).CombinedOutput(); err == nil {
		t.Errorf("the check of a closed port passes:\n%s", out)
	}
	applets := strings.Fields(p.run(t, "exec zk busybox --list"))
	for _, tool := range busyboxTools {
		if !slices.Contains(applets, tool) {
			t.Errorf("busybox has no %s", tool)
		}
	}
	if log := p.run(t, "logs zk"); strings.Contains(log, "WARN") {
		t.Errorf("the checks cause a warning:\n%s", log)
	}
}

// Docker's hosts file resolves localhost to ::1 as well.
func TestComposeHealthChecksWithPreferIPv4(t *testing.T) {
	startDocker(t)
	p := newProject(t, t.TempDir()+"/compose.yaml")
	write(t, string(p), fmt.Sprintf(`{name: ipv4, services: {zk: {image: %q,
  environment: {JVMFLAGS: "-Djava.net.preferIPv4Stack=true"}}}}`, imageName+":"+version(t)+"-shell"))
	p.run(t, "up --detach")
	p.await(t, "logs zk", "accept only IPv4")
	for _, check := range []string{
		"paddock container health",
		"paddock status localhost:2181",
		"zkServer.sh status | grep standalone",
		"nc -z localhost 2181",
		"bash -c 'exec 3<>/dev/tcp/localhost/2181'",
		"wget -qO- http://127.0.0.1:8080/commands/ruok",
		"! nc -z ::1 2181",
	} {
		run(t, "docker-compose", append(p.args("exec zk sh -c"), check)...)
	}
}

func TestComposeWithPeoplesUsers(t *testing.T) {
	startDocker(t)
	p := newProject(t, t.TempDir()+"/compose.yaml")
	write(t, string(p), fmt.Sprintf(`{name: users, volumes: {data: {}},
  services: {zk: {image: %q, user: root, volumes: ["data:/bitnami/zookeeper"]}}}`, imageName+":"+version(t)+"-shell"))
	p.run(t, "up --detach")
	p.await(t, "exec zk zkCli.sh create /kept", "Created /kept")
	for user, ids := range map[string]string{
		"root:root": "0:0", "zookeeper:zookeeper": "1000:1000", "appuser": "1000:1000", "1001": "1001:0", "nobody": "65534:65534",
	} {
		contains(t, run(t, "docker-compose", append(p.args("exec -u "+user+" zk sh -c"), "echo is $(id -u):$(id -g).")...), "is "+ids+".")
	}
}

func TestComposeWithAnUnknownImagesVolume(t *testing.T) {
	startDocker(t)
	const old = "/opt/zookeeper-3.4.13/data"
	p := newProject(t, t.TempDir()+"/compose.yaml")
	up := func(variables string) {
		write(t, string(p), fmt.Sprintf(`{name: unknown, volumes: {data: {}},
  services: {zk: {image: %q, user: root, environment: [%s], volumes: ["data:%s"]}}}`, imageName+":"+version(t), variables, old))
		p.run(t, "up --detach")
	}
	up("ZOO_DATA_DIR=" + old + ", ZOO_DATA_LOG_DIR=" + old)
	p.await(t, "exec zk zkCli.sh create /kept", "Created /kept")
	p.run(t, "down")

	up("")
	p.await(t, "logs", "set ZOO_DATA_DIR="+old)
	up("ZOO_DATA_DIR=" + old)
	p.await(t, "exec zk zkCli.sh ls /", "[kept, zookeeper]")
}

func TestComposeWithoutALogVolume(t *testing.T) {
	startDocker(t)
	p := newProject(t, t.TempDir()+"/compose.yaml")
	up := func(variable string) {
		write(t, string(p), fmt.Sprintf(`{name: half, volumes: {data: {}},
  services: {zk: {image: %q, environment: [%s], volumes: ["data:/data"]}}}`, imageName+":"+version(t), variable))
		p.run(t, "up --detach")
	}
	up("")
	p.await(t, "exec zk zkCli.sh create /first", "Created /first")
	p.run(t, "down")
	up("")
	p.await(t, "exec zk zkCli.sh ls /", "[first, zookeeper]")
	p.run(t, "down --volumes")

	up("ZOO_DATA_LOG_DIR=/datalog") // as in the official image and earlier releases
	p.await(t, "exec zk zkCli.sh create /migrated", "Created /migrated")
	up("") // Compose reattaches the volume without a name
	p.await(t, "logs", "set ZOO_DATA_LOG_DIR=/data")
	p.run(t, "down")
	up("")
	p.await(t, "exec zk zkCli.sh ls /", "[migrated, zookeeper]")
	p.run(t, "down --volumes")

	up("ZOO_DATA_LOG_DIR=/datalog")
	p.await(t, "exec zk zkCli.sh create /lost", "Created /lost")
	contains(t, p.run(t, "logs"), "would lose the data in /datalog")
	p.run(t, "down")

	up("")
	p.await(t, "logs", "ZOO_ACCEPT_LOSS=")
	up(regexp.MustCompile(`ZOO_ACCEPT_LOSS=[\w-]+`).FindString(p.run(t, "logs")))
	p.await(t, "exec zk zkCli.sh create /kept", "Created /kept")
	p.run(t, "down")
	up("")
	p.await(t, "exec zk zkCli.sh ls /", "[kept, zookeeper]")
}

// importConfluent makes the image confluent. It has the user, the directories and the volumes of
// confluentinc/cp-zookeeper, and paddock as its server.
func importConfluent(t *testing.T) {
	r, _ := unpackImage(t)
	must(t, os.Remove(r.dir+"/"+newVolumeMark))
	write(t, r.dir+"/zoo.cfg", "dataDir=/var/lib/zookeeper/data\ndataLogDir=/var/lib/zookeeper/log\nclientPort=2181\n")
	run(t, "sh", "-ec", `tar -C "$0" -c . | docker import -c "USER 1000" -c 'CMD ["/usr/bin/paddock", "server", "/zoo.cfg"]' \
		-c "VOLUME /var/lib/zookeeper/data /var/lib/zookeeper/log /etc/zookeeper/secrets" - confluent`, r.dir)
}

func TestComposeFromConfluent(t *testing.T) {
	startDocker(t)
	importConfluent(t)
	const none, parent, listed = "", "data:/var/lib/zookeeper,", "/var/lib/zookeeper/data, /var/lib/zookeeper/log"
	const named = "data:/var/lib/zookeeper/data,"
	const cli, kept = "exec zk paddock cli ", "[kept, zookeeper]"
	for name, tc := range map[string]struct {
		first                        bool
		before, after, command, want string
	}{
		"named volumes":        {false, named + "log:/var/lib/zookeeper/log", named + "log:/var/lib/zookeeper/log", cli + "ls /", kept},
		"listed paths":         {false, none, listed, cli + "ls /", kept},
		"listed below a mount": {false, parent, parent + listed, cli + "ls /", kept},
		"below a volume":       {false, parent, parent, "logs", "only the empty mount points"},
		"below a directory":    {false, "./zk:/var/lib/zookeeper", "./zk:/var/lib/zookeeper", "logs", "only the empty mount points"},
		"anonymous logs":       {false, named, named, "logs", "the transaction logs were in /var/lib/zookeeper/log"},
		"no mount":             {false, none, none, "logs", "the data is on that container's anonymous volumes"},
		"a first start":        {true, none, none, cli + "ls /", "[zookeeper]"},
		"on a new volume":      {true, none, parent, cli + "ls /", "[zookeeper]"},
	} {
		t.Run(name, func(t *testing.T) {
			p := newProject(t, t.TempDir()+"/compose.yaml")
			up := func(image, volumes string) {
				write(t, string(p), fmt.Sprintf(`{name: old, volumes: {data: {}, log: {}},
  services: {zk: {image: %q, environment: {ZOOKEEPER_CLIENT_PORT: 2181}, volumes: [%s]}}}`, image, volumes))
				p.run(t, "up --detach")
			}
			if !tc.first {
				up("confluent", tc.before)
				p.await(t, cli+"create /kept", "Created /kept")
			}
			up(imageName+":"+version(t), tc.after)
			p.await(t, tc.command, tc.want)
		})
	}
}

func TestComposeUsersCanWriteConf(t *testing.T) {
	startDocker(t)
	for name, settings := range map[string]string{
		"read-only root": "read_only: true, tmpfs: [/conf, /tmp]",
		"another group":  `user: "1234:1234", environment: [ZOO_DATA_DIR=/tmp/data, ZOO_DATA_LOG_DIR=/tmp/data]`,
	} {
		t.Run(name, func(t *testing.T) {
			p := newProject(t, t.TempDir()+"/compose.yaml")
			image := imageName + ":" + version(t)
			write(t, string(p), fmt.Sprintf(`{name: conf, services: {zk: {image: %q, %s}}}`, image, settings))
			p.run(t, "up --detach")
			p.await(t, "exec zk zkCli.sh ls /", "[zookeeper]")
		})
	}
}
