// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"zkbench/internal/load"
	"zkbench/internal/meter"
)

// A kind says what a system can do. Kinds are bits, so that a scenario can name several.
type kind int

const (
	zooKeeper kind = 1 << iota
	echo           // the protocol without znodes
	echoC          // the same without a log, and only alone
	etcd

	needsTLS // only of a scenario: its server must have a TLS port
)

// A system is a program under test, with the servers of it that are running.
type system struct {
	name    string
	kind    kind
	command []string // runs a server in the foreground when a zoo.cfg is appended
	dir     string
	ctx     context.Context // its end kills the servers
	servers []*server

	hasTLS bool // a single server starts with a TLS port too
	useTLS bool // addrs returns that port
}

// known are the systems that the script run builds and puts on the PATH.
var known = map[string]system{
	"paddock": {kind: zooKeeper, command: []string{"paddock", "server"}},
	"apache":  {kind: zooKeeper, command: []string{"start-apache"}},
	"echo":    {kind: echo, command: []string{"zkbench", "echo"}},
	"echo-c":  {kind: echoC, command: []string{"echo-c"}},
	"etcd":    {kind: etcd, command: []string{"start-etcd"}},
}

// newSystem takes the name of a known system, or NAME=COMMAND. The data will be in dir.
func newSystem(ctx context.Context, arg, dir string) (*system, error) {
	name, command, custom := strings.Cut(arg, "=")
	s := known[name]
	if custom {
		s = system{kind: zooKeeper, command: strings.Fields(command)}
	}
	if len(s.command) == 0 {
		return nil, fmt.Errorf("server %q: want one of %s, or NAME=COMMAND", arg, names(known))
	}
	s.name, s.dir, s.ctx = name, dir, ctx
	_, err := exec.LookPath(s.command[0])
	return &s, err
}

// The ports lie below the range from which the kernel takes those of clients.
const firstPort, portBlocks = 27000, 160

var nextBlock = os.Getpid() // so that two runs are unlikely to try the same ports

// freePorts returns the first of three free ports in a row.
func freePorts() (int, error) {
	free := func(port int) bool {
		l, err := net.Listen("tcp4", loopback(port))
		return err == nil && l.Close() == nil
	}
	for range portBlocks {
		nextBlock++
		if p := firstPort + nextBlock%portBlocks*3; free(p) && free(p+1) && free(p+2) {
			return p, nil
		}
	}
	return 0, fmt.Errorf("no free ports from %d on", firstPort)
}

func loopback(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }

const commonConfig = `tickTime=2000
initLimit=10
syncLimit=5
clientPortAddress=127.0.0.1
maxClientCnxns=0
admin.enableServer=false
4lw.commands.whitelist=srvr
`

// start starts n servers on empty directories and waits until all of them serve.
func (s *system) start(n int) error {
	config := commonConfig
	for id := 1; id <= n; id++ {
		port, err := freePorts()
		if err != nil {
			return err
		}
		s.servers = append(s.servers, &server{system: s, port: port, dir: filepath.Join(s.dir, strconv.Itoa(id))})
		if n > 1 {
			config += fmt.Sprintf("server.%d=%s:%d\n", id, loopback(port+1), port+2)
		}
	}
	if s.hasTLS {
		lines, err := writeStores(s.dir, s.servers[0].tlsPort())
		if err != nil {
			return err
		}
		config += lines
	}
	for i, srv := range s.servers {
		err := errors.Join(
			os.MkdirAll(srv.file("data"), 0o755),
			os.WriteFile(srv.file("data/myid"), fmt.Appendln(nil, i+1), 0o644),
			os.WriteFile(srv.file("zoo.cfg"), fmt.Appendf(nil, "%sdataDir=%s\nclientPort=%d\n", config, srv.file("data"), srv.port), 0o644))
		if err == nil {
			err = srv.start()
		}
		if err != nil {
			return err
		}
	}
	for _, srv := range s.servers {
		if err := srv.awaitRead("/"); err != nil {
			return err
		}
	}
	return nil
}

// stop kills the servers and removes their data.
func (s *system) stop() {
	for _, srv := range s.servers {
		srv.kill()
	}
	s.servers = nil
	os.RemoveAll(s.dir)
}

func (s *system) pids() []int {
	var pids []int
	for _, srv := range s.servers {
		pids = append(pids, srv.pid)
	}
	return meter.Tree(pids...)
}

func (s *system) addrs() []string {
	var addrs []string
	for _, srv := range s.servers {
		addrs = append(addrs, srv.addr(s.useTLS))
	}
	return addrs
}

// secure returns a view of s whose clients use TLS.
func (s *system) secure() *system {
	view := *s
	view.useTLS = true
	return &view
}

// leader returns the index of the server that leads.
func (s *system) leader() (int, error) {
	i := slices.IndexFunc(s.addrs(), func(addr string) bool { return strings.Contains(ask(addr, "srvr"), "Mode: leader") })
	if i < 0 {
		return 0, errors.New("there is no leader")
	}
	return i, nil
}

// prepare creates the keys that a load needs.
func (s *system) prepare(spec load.Spec) error {
	if s.kind != etcd {
		return prepare(s.addrs()[0], spec)
	}
	spec.Workload = "fill"
	_, err := s.etcdLoad(spec)
	return err
}

// load prepares a load and runs it on addrs.
func (s *system) load(addrs []string, spec load.Spec) (meter.Result, error) {
	spec = spec.WithDefaults()
	if err := s.prepare(spec); err != nil {
		return meter.Result{}, err
	}
	if s.kind == etcd {
		return s.etcdLoad(spec)
	}
	return runLoad(addrs, s.pids(), spec)
}

func (s *system) etcdLoad(spec load.Spec) (r meter.Result, err error) {
	job, err := json.Marshal(load.Job{Spec: spec, Addr: s.addrs()[0], PIDs: s.pids()})
	if err != nil {
		return r, err
	}
	cmd := exec.CommandContext(s.ctx, "etcdload")
	cmd.Stdin, cmd.Stderr = bytes.NewReader(job), os.Stderr
	out, err := cmd.Output()
	if err == nil {
		err = json.Unmarshal(out, &r)
	}
	return r, err
}
