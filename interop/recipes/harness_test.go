// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/servertest/process"
	"paddock/zk"
	"paddock/zk/recipes"
)

// patience bounds every wait.
const patience = 2 * time.Minute

// All tests share the servers and the peers, because a JVM starts slowly.
var (
	ports   int // in use
	running []*process.Process
	servers = map[string]string{} // addresses, by the variable that holds the command
	peers   = []*peer{
		{name: "curator", layout: recipes.Curator, command: []string{"java", "-XX:TieredStopAtLevel=1", "CuratorPeer.java"}},
		{name: "kazoo", layout: recipes.Kazoo, command: []string{os.Getenv("PYTHON"), "kazoo_peer.py"}},
	}
)

func TestMain(m *testing.M) {
	m.Run()
	for _, p := range running {
		p.Kill()
	}
}

// eachPeer runs test with each peer on each server. The path does not exist yet.
func eachPeer(t *testing.T, test func(t *testing.T, c *zk.Client, p *peer, path string)) {
	needSuite(t)
	for _, name := range []string{"SUT", "REFERENCE"} {
		if servers[name] == "" {
			server, addr := startServer(t, name, 1, "")
			must(t, server.AwaitServing(addr))
			servers[name] = addr
		}
		for _, p := range peers {
			t.Run(name+"/"+p.name, func(t *testing.T) {
				if p.t = t; p.input == nil {
					p.start()
				}
				p.do("connect", servers[name])
				c, err := zk.Connect(deadline(t), servers[name])
				must(t, err)
				defer c.Close()
				test(t, c, p, "/"+t.Name())
			})
		}
	}
}

func needSuite(t *testing.T) {
	if os.Getenv("REFERENCE") == "" {
		t.Skip("this is run by interop/run recipes")
	}
}

func nextPort(t *testing.T) int {
	first, err := strconv.Atoi(os.Getenv("INTEROP_PORT"))
	must(t, err)
	ports++
	return first + ports - 1
}

// startServer starts the command in the variable name, and does not wait for it.
func startServer(t *testing.T, name string, id int, settings string) (_ *process.Process, addr string) {
	port := nextPort(t)
	dir, err := os.MkdirTemp(os.Getenv("INTEROP_OUT"), name)
	must(t, err)
	must(t, os.WriteFile(filepath.Join(dir, "myid"), fmt.Append(nil, id), 0o600))
	file := filepath.Join(dir, "zoo.cfg")
	must(t, os.WriteFile(file, fmt.Appendf(nil, "dataDir=%s\nclientPort=%d\nclientPortAddress=127.0.0.1\n"+
		"admin.enableServer=false\npreAllocSize=64\nforceSync=no\n%s", dir, port, settings), 0o600))
	server, err := process.StartLogged(process.Command(strings.Fields(os.Getenv(name)), file, ""), dir+".log")
	must(t, err)
	running = append(running, server)
	return server, fmt.Sprintf("127.0.0.1:%d", port)
}

// A peer is a process that uses another library. It answers each line with "ok RESULT".
type peer struct {
	name    string
	layout  recipes.Layout
	command []string

	t       *testing.T // the current test
	process *process.Process
	input   io.Writer
	output  *bufio.Reader
}

func (p *peer) start() {
	cmd := exec.Command(p.command[0], p.command[1:]...)
	cmd.Stderr = os.Stderr
	input, err := cmd.StdinPipe()
	must(p.t, err)
	output, err := cmd.StdoutPipe()
	must(p.t, err)
	p.process, err = process.Start(cmd)
	must(p.t, err)
	running = append(running, p.process)
	p.input, p.output = input, bufio.NewReader(output)
}

// do sends a command, whose arguments have no spaces, and returns its result.
func (p *peer) do(verb string, args ...string) string {
	p.t.Helper()
	defer time.AfterFunc(patience, p.process.Kill).Stop()
	fmt.Fprintln(p.input, verb, strings.Join(args, " "))
	line, err := p.output.ReadString('\n')
	result, ok := strings.CutPrefix(line, "ok ")
	if !ok {
		p.t.Fatalf("%s %s %q: %q, %v", p.name, verb, args, line, err)
	}
	return strings.TrimSpace(result)
}

func deadline(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	return ctx
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
