// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// backupProject takes the image, the store's CA file, and extra variables for the server.
// The store's host name is one that httptest's certificate covers. It resolves to the engine's own network.
const backupProject = `
name: story
volumes: {data: {}, datalog: {}, record: {}}
x-variables: &variables
  TZ: Asia/Shanghai
  AWS_ENDPOINT_URL: https://store.example.com
  AWS_ENDPOINT_URL_STS: https://store.example.com
  AWS_EC2_METADATA_DISABLED: "true"
  AWS_CA_BUNDLE: /ca.pem
  AWS_ACCESS_KEY_ID: test-key
  AWS_SECRET_ACCESS_KEY: test-secret
x-container: &container
  image: %q
  user: "4321"
  read_only: true
  tmpfs: [/conf, /tmp]
  extra_hosts: ["store.example.com:host-gateway"]
  volumes: ["data:/data", "datalog:/datalog", "record:/record", "%s:/ca.pem:ro"]
services:
  zk:
    <<: *container
    environment: {<<: *variables, %s}
  backup:
    <<: *container
    environment: *variables
    command: backup s3://backups/zk --from /data,/datalog --server zk:2181 --every 1s
    healthcheck: {disable: true}
`

func TestImageRestoresFromS3ToALocalTime(t *testing.T) {
	ca := startHTTPSStore(t, startDocker(t))
	p := newProject(t, t.TempDir()+"/compose.yaml")
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(p.run(t, "logs --tail 30"))
		}
	})
	up := func(variables string) {
		write(t, string(p), fmt.Sprintf(backupProject, imageName+":"+version(t), ca, variables))
		p.run(t, "up --detach")
		p.await(t, "exec zk zkCli.sh ls /", "zookeeper]")
	}
	setAndAwaitBackup := func(value string) {
		p.run(t, "exec zk zkCli.sh set /config "+value)
		p.await(t, "exec backup paddock get --from s3://backups/zk /config", value)
	}

	up("")
	p.run(t, "exec zk zkCli.sh create /config good-value")
	beforeBadWrite := time.Now().In(time.FixedZone("Shanghai", 8*60*60))
	setAndAwaitBackup("bad-value")
	p.await(t, "exec -e AWS_CA_BUNDLE= backup paddock backup verify s3://backups/zk", "unknown authority")
	p.run(t, "down --volumes")

	restore := fmt.Sprintf(`ZOO_RESTORE_FROM: "s3://backups/zk", ZOO_RESTORE_AT: %q`,
		beforeBadWrite.Format("2006-01-02 15:04:05.000"))
	up(restore)
	contains(t, p.run(t, "exec zk zkCli.sh get /config"), "good-value")
	contains(t, p.run(t, "logs zk"), "+08:00 level=INFO")
	setAndAwaitBackup("later-value")

	// ZOO_RESTORE_AT now means another time, as it does after an upgrade from an image that ignored TZ.
	up(restore + ", TZ: America/New_York")
	contains(t, p.run(t, "exec zk zkCli.sh get /config"), "later-value")
	setAndAwaitBackup("last-value")
	p.run(t, "exec zk paddock backup verify s3://backups/zk")
	series := p.run(t, "exec zk paddock backup series s3://backups/zk")
	if strings.Count(series, "series=") != 1 {
		t.Errorf("want one series of backups, got:\n%s", series)
	}
}

func TestComposeBackupExample(t *testing.T) {
	startDocker(t)
	page := read(t, repository+"/docs/operate/docker.md")
	example := regexp.MustCompile("(?s)## Scheduled backups.*?```yaml\n(.*?)```").FindStringSubmatch(page)
	if example == nil {
		t.Fatal("the manual has no example")
	}
	p := newProject(t, t.TempDir()+"/compose.yaml")
	write(t, string(p), example[1])
	p.run(t, "up --detach")
	p.await(t, "exec backup paddock backup series /backup", "last_run=2")
}

// startHTTPSStore serves the store of .ci/s3 on port 443 in the engine's network, and returns its CA file.
func startHTTPSStore(t *testing.T, engine int) string {
	const port = "18350" // the store's sockets in /tmp are named by port, and the stage s3 may be running
	dir := t.TempDir()
	store := exec.Command(repository+"/.ci/s3", "sh", "-c", "echo started; exec cat")
	store.Env = append(os.Environ(), "PADDOCK_S3_PORT="+port)
	store.Stderr = os.Stderr
	input, err := store.StdinPipe()
	must(t, err)
	output, err := store.StdoutPipe()
	must(t, err)
	must(t, store.Start())
	t.Cleanup(func() {
		input.Close()
		must(t, store.Wait())
	})
	// The script bounds this wait. After a failure it prints the store's log and exits.
	for lines := bufio.NewScanner(output); lines.Text() != "started"; {
		if !lines.Scan() {
			t.Fatal("the store did not start")
		}
		t.Log("store:", lines.Text())
	}

	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: "127.0.0.1:" + port})
	front := &httptest.Server{Listener: listenInNetworkOf(t, engine, ":443"), Config: &http.Server{Handler: proxy}}
	front.StartTLS()
	t.Cleanup(front.Close)
	write(t, dir+"/ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: front.Certificate().Raw})))
	return dir + "/ca.pem"
}

// listenInNetworkOf listens in the network namespace of a process.
func listenInNetworkOf(t *testing.T, pid int, addr string) net.Listener {
	own, err := os.Open("/proc/thread-self/ns/net")
	must(t, err)
	defer own.Close()
	other, err := os.Open(fmt.Sprintf("/proc/%d/ns/net", pid))
	must(t, err)
	defer other.Close()

	runtime.LockOSThread() // after a failure it stays locked, so no other goroutine inherits the namespace
	must(t, unix.Setns(int(other.Fd()), unix.CLONE_NEWNET))
	listener, err := net.Listen("tcp4", addr)
	must(t, unix.Setns(int(own.Fd()), unix.CLONE_NEWNET))
	runtime.UnlockOSThread()
	must(t, err)
	return listener
}
