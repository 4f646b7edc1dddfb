// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"net"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"paddock/internal/test/certtest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/servertest/process"
	"paddock/internal/test/testport"
)

// background starts cmd, and ends it with the test.
func (in *installation) background(cmd *exec.Cmd) *process.Process {
	p, err := process.Start(cmd)
	must(in.t, err)
	in.t.Cleanup(p.Kill)
	return p
}

func TestControlReportsAFailedStart(t *testing.T) {
	t.Parallel()
	in := install(t)
	in.write("file", "")
	in.expect("ZOOPIDFILE=file/pid zkServer.sh start", 1, "... FAILED TO WRITE PID\n")
	in.expect("ZOO_LOG_DIR=file/logs zkServer.sh start", 1, "... SERVER DID NOT START\n")
	in.expect("zkServer.sh start", 0)
	in.configure(installedConf+"zoo.cfg", "tickTime=abc")
	in.expect("zkServer.sh restart", 1, "... STOPPED\n", "... FAILED TO START\n", "tickTime")
	in.expect("test -e "+installedPID, 1)
}

func TestControlStartsOneOfMany(t *testing.T) {
	t.Parallel()
	in := install(t)
	got := in.run("for i in 1 2 3 4; do zkServer.sh start & done; wait")
	if strings.Count(got, "STARTED") != 1 || strings.Count(got, "already running") != 3 {
		t.Fatal(got)
	}
	in.expect("kill -HUP $(cat "+installedPID+") && zkServer.sh status", 0, "Mode: standalone")
	in.expect("kill -9 $(cat "+installedPID+") && zkServer.sh restart", 0, "STOPPED", "STARTED")
	in.expect("zkServer.sh stop && zkServer.sh status", 1, "probably not running")
}

// impostor puts a process into the pid file that has arg on its command line.
func (in *installation) impostor(arg string) *process.Process {
	cmd := exec.Command("bash", "-c", "read", arg)
	_, err := cmd.StdinPipe()
	must(in.t, err)
	p := in.background(cmd)
	in.write(installedPID, fmt.Sprint(p.Pid()))
	return p
}

func TestControlWithAStalePIDFile(t *testing.T) {
	t.Parallel()
	in := install(t)
	other := in.impostor("unrelated")
	for _, text := range []string{fmt.Sprint(other.Pid()), "", "junk"} {
		for _, line := range []string{"zkServer.sh stop", "zkServer.sh start && zkServer.sh stop"} {
			in.write(installedPID, text)
			in.expect(line+" && test ! -e "+installedPID, 0, "STOPPED")
		}
	}
	if other.Exited() {
		t.Error("an unrelated process was stopped")
	}
}

func TestControlRecognisesApachesServer(t *testing.T) {
	t.Parallel()
	in := install(t)
	apache := in.impostor("org.apache.zookeeper.server.quorum.QuorumPeerMain")
	in.expect("zkServer.sh start", 1, fmt.Sprint("already running as process ", apache.Pid()))
	in.expect("zkServer-initialize.sh --force", 1, "in use by process")
	in.expect("zkServer.sh restart", 0, "STOPPED", "STARTED")
	apache.Wait(t)
}

func TestControlInTheForeground(t *testing.T) {
	t.Parallel()
	in := install(t)
	in.write(installedConf+"java.env", `SERVER_JVMFLAGS="-Dzookeeper.4lw.commands.whitelist='ruok'"`)
	for log, line := range map[string]string{
		"stdout":                       "exec zkServer.sh start-foreground > stdout",
		"zookeeper-me-server-here.out": `eval "exec env $(ZOO_LOG_DIR=. zkServer.sh print-cmd)"`,
	} {
		p := in.background(in.command(line))
		must(t, p.AwaitServing(in.addr()))
		if answer, status := process.Word(in.addr(), "ruok"), p.Stop(t, syscall.SIGTERM); answer != "imok" || status != 0 {
			t.Errorf("%s: ruok is %q, exit status %d", line, answer, status)
		}
		in.expect("cat "+log, 0, "msg=serving", "msg=stopped")
	}
}

func TestControlStatusOverTLS(t *testing.T) {
	t.Parallel()
	in, ca := install(t), certtest.NewCA(t)
	lines, flags := []string{"clientPort=0", "secureClientPortAddress=127.0.0.1", fmt.Sprint("secureClientPort=", in.port)}, ""
	for key, value := range ca.Keys("ssl.", ca.Issue("one", certtest.Hosts("127.0.0.1"))) {
		lines, flags = append(lines, key+"="+value), flags+" -Dzookeeper."+key+"="+value
	}
	in.write(installedConf+"zoo.cfg", "dataDir=data\nadmin.enableServer=false\n"+strings.Join(lines, "\n"))
	in.expect("zkServer.sh start", 0)
	in.expect("zkServer.sh status", 1, "We used secureClientPort", "certificate")
	in.write(installedConf+"java.env", "CLIENT_JVMFLAGS='"+flags+"'")
	in.expect("zkServer.sh status", 0, "Client SSL: true.\nMode: standalone\n")
}

// A member is started, for systemd and for zkServer.sh, before its ensemble has a leader.
func TestControlNotifiesSystemd(t *testing.T) {
	in := install(t)
	lines := []string{"initLimit=10", "syncLimit=5"}
	for id := 1; id <= 3; id++ {
		lines = append(lines, fmt.Sprintf("server.%d=127.0.0.1:%d:%d", id, testport.Free(t), testport.Free(t)))
	}
	in.configure(installedConf+"zoo.cfg", lines...)
	in.expect("zkServer-initialize.sh --myid=1 && zkServer.sh start && ! zkServer.sh status && zkServer.sh stop", 0)

	t.Chdir(in.root) // the path of a socket must be short
	for _, name := range []string{"notify", "@paddock-test-" + in.addr()} {
		socket, err := net.ListenPacket("unixgram", name)
		must(t, err)
		defer socket.Close()
		receive := func(want string) {
			b := make([]byte, 100)
			socket.SetDeadline(time.Now().Add(servertest.Patience))
			if n, _, err := socket.ReadFrom(b); err != nil || string(b[:n]) != want {
				t.Fatalf("%s: got %q, %v; want %s", name, b, err, want)
			}
		}
		p := in.background(in.command("NOTIFY_SOCKET=" + name + " exec paddock server " + installedConf + "zoo.cfg"))
		receive("READY=1")
		if got := process.Word(in.addr(), "srvr"); !strings.Contains(got, "not currently serving") {
			t.Errorf("srvr: %q", got)
		}
		p.Stop(t, syscall.SIGTERM)
		receive("STOPPING=1")
	}
}

func TestFileWithTheNameOfASubcommand(t *testing.T) {
	t.Parallel()
	in := install(t)
	for _, sub := range controlCommands() {
		in.configure(sub.Name(), "tickTime=abc")
		in.expect("paddock server "+sub.Name(), 2, sub.Name()+":5: tickTime=abc")
	}
	in.expect("zkServer.sh version && zkServer.sh start && zkServer.sh stop", 0, "Apache ZooKeeper, version", "STARTED", "STOPPED")
	in.expect("paddock server start --help", 0, "paddock server start zoo.cfg")
	in.expect("rm stop; mkdir stop; paddock server stop", 2, "usage: paddock server stop zoo.cfg")
	p := in.background(in.command("exec paddock server -v start --set tickTime=2000"))
	must(t, p.AwaitServing(in.addr()))
}

func TestControlStatusSkipsTheHostnameCheck(t *testing.T) {
	t.Parallel()
	in, ca := install(t), certtest.NewCA(t)
	settings := fmt.Sprintf("dataDir=data\nadmin.enableServer=false\nsecureClientPort=%d\n", in.port)
	flags := "-Dzookeeper.client.secure=true"
	for key, value := range ca.Keys("ssl.", ca.Issue("one", certtest.Hosts("zk1.example.test"))) {
		settings += key + "=" + value + "\n"
		flags += " -Dzookeeper." + key + "=" + value
	}
	setFlags := func(extra string) { in.write(installedConf+"java.env", "CLIENT_JVMFLAGS='"+flags+" "+extra+"'") }
	in.write(installedConf+"zoo.cfg", settings)
	in.expect("zkServer.sh start", 0)

	setFlags("")
	in.expect("zkServer.sh status", 0, "Mode: standalone\n")
	in.expect(fmt.Sprintf("zkCli.sh -server localhost:%d ls /", in.port), 1, "zk1.example.test")

	setFlags("-Dzookeeper.ssl.hostnameVerification=true")
	in.expect("zkServer.sh status", 1, "zk1.example.test")

	setFlags("-Dzookeeper.ssl.trustStore.location=" + certtest.NewCA(t).TrustStore(certtest.PEM))
	in.expect("zkServer.sh status", 1, "unknown authority")
}

func TestIsLoopbackOrWildcard(t *testing.T) {
	for addr, want := range map[string]bool{
		"localhost:2281": true, "127.0.0.2:2281": true, "[::1]:2281": true, "0.0.0.0:2281": true, "[::]:2281": true,
		"zk1.example.test:2281": false, "localhost.example.test:2281": false, "192.0.2.1:2281": false,
	} {
		if got := isLoopbackOrWildcard(addr); got != want {
			t.Errorf("%s: got %t, want %t", addr, got, want)
		}
	}
}
