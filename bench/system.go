// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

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

	needsTLS        // only of a scenario: its server must have a TLS port
	needsProfile    // likewise: its servers must serve Go's profiles
	needsZones      // likewise: its servers must run in zones
	needsRehearsal  // likewise: its servers warm up with the scenario itself
	needsLargeHeap  // likewise: its data would nearly fill the usual heap of a JVM
	needsManyRounds // likewise: it runs manyRounds times
	needsTools      // likewise: it runs paddock's commands
)

// A system is a program under test, with the servers of it that are running.
type system struct {
	name    string
	kind    kind
	command []string // runs a server in the foreground when a zoo.cfg is appended
	mixture mixture  // if not empty, it replaces command and the number of servers
	dir     string
	ctx     context.Context // its end kills the servers
	servers []*server

	settings  string // more lines of zoo.cfg
	largeHeap bool   // see needsLargeHeap

	hasAdmin bool // the servers start with their admin server, which has Go's profiles
	hasTLS   bool // the servers start with a TLS port too, and use TLS between them
	useTLS   bool // addrs returns that port

	hosts []host                            // of the servers; if nil, they share the loopback address
	disk  *slowDisk                         // if not nil, it delays their flushes
	relay func(addr string) (string, error) // if not nil, returns where a server's peers reach addr
}

// known are the systems that the script run builds and puts on the PATH.
var known = map[string]system{
	"paddock": {kind: zooKeeper, command: []string{"paddock", "server"}},
	"release": {kind: zooKeeper, command: []string{"paddock-release", "server"}},
	"apache":  {kind: zooKeeper, command: []string{"start-apache"}},
	"nio":     {kind: zooKeeper, command: []string{"env", "APACHE_TRANSPORT=nio", "start-apache"}},
	"echo":    {kind: echo, command: []string{"zkbench", "echo"}},
	"echo-c":  {kind: echoC, command: []string{"echo-c"}},
	"etcd":    {kind: etcd, command: []string{"start-etcd"}},
}

// newSystem takes the name of a known system, a mixture, or NAME=COMMAND. The data will be in dir.
func newSystem(ctx context.Context, arg, dir string) (*system, error) {
	name, command, custom := strings.Cut(arg, "=")
	s := known[name]
	if custom {
		s = system{kind: zooKeeper, command: strings.Fields(command)}
	}
	commands := [][]string{s.command}
	if mixtureForm.MatchString(arg) {
		s = system{kind: zooKeeper, mixture: mixture(arg)}
		commands = s.mixture.commands()
	}
	for _, command := range commands {
		if len(command) == 0 {
			return nil, fmt.Errorf("server %q: want one of %s, an ensemble such as AAP+P, or NAME=COMMAND", arg, names(known))
		}
		if _, err := exec.LookPath(command[0]); err != nil {
			return nil, err
		}
	}
	s.name, s.dir, s.ctx = name, dir, ctx
	return &s, nil
}

// withSystems calls run with the systems that args name. A signal ends their context.
func withSystems(args []string, run func(context.Context, []*system) error) error {
	if len(args) == 0 {
		return fmt.Errorf("name the servers: %s, or NAME=COMMAND", names(known))
	}
	dir, err := os.MkdirTemp("", "zkbench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	var systems []*system
	for i, arg := range args {
		s, err := newSystem(ctx, arg, filepath.Join(dir, strconv.Itoa(i)))
		if err != nil {
			return err
		}
		if slices.ContainsFunc(systems, func(other *system) bool { return other.name == s.name }) {
			return fmt.Errorf("two servers are named %s", s.name)
		}
		systems = append(systems, s)
	}
	if err = run(ctx, systems); ctx.Err() != nil {
		return errors.New("interrupted")
	}
	return err
}

// The ports lie below the range from which the kernel takes those of clients.
const firstPort, portBlocks, portsPerServer = 27000, 96, 5

var nextBlock = os.Getpid() // so that two runs are unlikely to try the same ports

// claimPorts returns the first of five free ports in a row. Other runs leave them alone until
// the claim is closed, also while no server listens. The claim is a socket without a file.
func claimPorts() (port int, claim io.Closer, err error) {
	free := func(port int) bool {
		l, err := net.Listen("tcp4", loopback(port))
		return err == nil && l.Close() == nil
	}
	for range portBlocks {
		nextBlock++
		p := firstPort + nextBlock%portBlocks*portsPerServer
		if claim, err = net.Listen("unix", fmt.Sprint("@zkbench-", p)); err != nil {
			continue
		}
		if free(p) && free(p+1) && free(p+2) && free(p+3) && free(p+4) {
			return p, claim, nil
		}
		claim.Close()
	}
	return 0, nil, fmt.Errorf("no free ports from %d on", firstPort)
}

func loopback(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }

const commonConfig = `tickTime=2000
initLimit=10
syncLimit=5
maxClientCnxns=0
admin.enableServer=false
4lw.commands.whitelist=srvr,mntr,wchs
`

// start starts n servers, or those of a mixture, on empty directories and waits until all of them serve.
func (s *system) start(n int) error {
	commands := slices.Repeat([][]string{s.command}, n)
	if s.mixture != "" {
		commands = s.mixture.commands()
	}
	for i, command := range commands {
		port, claim, err := claimPorts()
		if err != nil {
			return err
		}
		srv := &server{system: s, command: command, host: host{ip: "127.0.0.1"}, port: port, claim: claim, dir: filepath.Join(s.dir, strconv.Itoa(i+1))}
		if s.hosts != nil {
			srv.host = s.hosts[i]
		}
		s.servers = append(s.servers, srv)
	}
	for i, srv := range s.servers {
		config, err := s.config(srv)
		if err != nil {
			return err
		}
		err = errors.Join(
			os.MkdirAll(srv.file("data"), 0o755),
			os.WriteFile(srv.file("data/myid"), fmt.Appendln(nil, i+1), 0o644),
			os.WriteFile(srv.file("zoo.cfg"), []byte(config), 0o644))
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
	if s.isIsolated() && len(s.servers) > 0 {
		return s.restrictWorkloadRoot()
	}
	return nil
}

// config returns the zoo.cfg of srv.
func (s *system) config(srv *server) (string, error) {
	config := fmt.Sprintf("%sdataDir=%s\nclientPortAddress=%s\nclientPort=%d\n", commonConfig+s.settings, srv.file("data"), srv.host.ip, srv.port)
	if s.hasAdmin {
		config = strings.Replace(config, "enableServer=false", "enableServer=true", 1)
		config += fmt.Sprintf("admin.serverAddress=%s\nadmin.serverPort=%d\n", srv.host.ip, srv.adminPort())
		config += "admin.pprof.enabled=true\n"
	}
	if s.hasTLS {
		lines, err := writeStores(srv)
		if err != nil {
			return "", err
		}
		config += lines
	}
	if s.isIsolated() {
		config += "acl.subtrees=/*\n" // Apache's server ignores it
	}
	if len(s.servers) == 1 {
		return config, nil
	}
	for i, peer := range s.servers {
		quorum, election := peer.at(peer.port+1), peer.at(peer.port+2)
		if s.relay != nil && peer != srv {
			var err1, err2 error
			quorum, err1 = s.relay(quorum)
			election, err2 = s.relay(election)
			if err := cmp.Or(err1, err2); err != nil {
				return "", err
			}
		}
		role := ""
		if s.mixture.observes(i) {
			role = ":observer"
		}
		config += fmt.Sprintf("server.%d=%s%s%s\n", i+1, quorum, election[strings.IndexByte(election, ':'):], role)
	}
	return config, nil
}

// settle waits until all servers are in touch with one leader, and returns it.
func (s *system) settle() (leader *server, err error) {
	err = await(s.ctx, "all servers to serve", func() bool {
		for _, srv := range s.servers {
			if _, ok := srv.probe("/"); !ok {
				return false
			}
		}
		i, err := s.leader()
		leader = s.servers[i]
		return err == nil
	})
	return leader, err
}

// stop kills the servers and removes their data.
func (s *system) stop() {
	for _, srv := range s.servers {
		srv.kill()
		srv.claim.Close()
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
	i := slices.IndexFunc(s.servers, (*server).leads)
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
	_, err := s.etcdLoad(s.addrs(), spec)
	return err
}

// load prepares a load and runs it on addrs.
func (s *system) load(addrs []string, spec load.Spec) (meter.Result, error) {
	spec = spec.WithDefaults()
	if err := s.prepare(spec); err != nil {
		return meter.Result{}, err
	}
	if s.kind == etcd {
		return s.etcdLoad(addrs, spec)
	}
	return runLoad(addrs, s.pids(), spec)
}

func (s *system) etcdLoad(addrs []string, spec load.Spec) (r meter.Result, err error) {
	job, err := json.Marshal(load.Job{Spec: spec, Addrs: addrs, PIDs: s.pids(), Credentials: credentials().clientStores})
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
