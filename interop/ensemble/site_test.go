// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/servertest/process"
)

// A site is an ensemble, the daemons of one application and its workload, each on a host of its own.
type site struct {
	*cluster
	app      application
	hosts    []*host // the daemons
	workload *host
	sessions sessions
	tlsFlags string // for each JVM that starts from now on

	forfeited []string // acknowledged units that the manual says are lost
}

// A host runs one process, with a name, an address and a directory of its own.
type host struct {
	daemon
	id    int              // in the lab
	flags string           // for its JVM; they override tlsFlags
	proc  *process.Process // nil: no process
}

// siteDir is a link to the directory of the site, so that the applications' settings can name it. The run
// script has given this process a /run of its own.
const siteDir = "/run/site"

// sitePatience allows for the expiry of a session of 90 s, and for a takeover on a busy machine.
const sitePatience = 5 * time.Minute

// newSite prepares the servers and the application's hosts, but starts nothing. See newCluster for kinds.
func newSite(t *testing.T, app application, kinds string) *site {
	c := newCluster(t, kinds, "")
	if !c.lab.canCut() {
		t.Fatal("the hosts need namespaces: run this as root, or allow namespaces for users")
	}
	c.flags = app.maxBuffer
	s := &site{cluster: c, app: app, sessions: sessions{}}
	// The link is replaced and never removed, or a dying process of the previous site could create a directory in its place.
	must(t, os.Symlink(c.dir, siteDir+".new"))
	must(t, os.Rename(siteDir+".new", siteDir))
	must(t, os.Mkdir(filepath.Join(siteDir, "shared"), 0o700))

	names := "127.0.0.1 localhost\n"
	for _, server := range c.servers {
		must(t, os.WriteFile(filepath.Join(server.dir, "zoo.cfg"), []byte(s.zooCfg(server)), 0o600))
		names += fmt.Sprintf("%s zk%d\n", c.lab.addr(server.id), server.id)
	}
	for i, d := range app.daemons {
		s.hosts = append(s.hosts, &host{daemon: d, id: 11 + i})
	}
	s.workload = &host{daemon: daemon{host: "client", command: "Client", ready: "The workload runs"}, id: 10}
	for _, h := range s.allHosts() {
		c.lab.add(h.id)
		s.install(h)
		names += fmt.Sprintf("%s %s\n", c.lab.addr(h.id), h.host)
	}
	must(t, os.WriteFile(filepath.Join(siteDir, "hosts"), []byte(names), 0o600))
	return s
}

func (s *site) allHosts() []*host { return append(slices.Clone(s.hosts), s.workload) }

// zooCfg has the timing of docs/operate/production.md, and what the manual adds for the application.
func (s *site) zooCfg(self *server) string {
	lines := []string{
		"tickTime=2000", "initLimit=10", "syncLimit=5", "admin.enableServer=false",
		"dataDir=" + filepath.Dir(self.data()),
		s.app.serverSettings(),
	}
	for _, member := range s.servers {
		lines = append(lines, fmt.Sprintf("server.%d=%s", member.id, member.line()))
	}
	return strings.Join(lines, "\n") + "\n"
}

// serverSettings also allows the four-letter words that the test sends.
func (app application) serverSettings() string {
	return app.zooCfg + "\n4lw.commands.whitelist=" + strings.TrimSuffix("cons,dump,mntr,"+app.words, ",")
}

// install gives a host a copy of the application's directory.
func (s *site) install(h *host) {
	must(s.t, os.CopyFS(h.file(""), os.DirFS("../applications/common")))
	must(s.t, os.CopyFS(h.file(""), os.DirFS("../applications/"+s.app.name)))
	s.t.Cleanup(func() {
		h.kill()
		if s.t.Failed() {
			lines := strings.Split(h.read("log"), "\n")
			s.t.Logf("--- %s, last lines of its log\n%s", h.host, strings.Join(lines[max(0, len(lines)-15):], "\n"))
		}
	})
}

// startApplication starts the daemons and the workload, and waits for the first units.
func (s *site) startApplication() {
	s.t.Helper()
	s.startHosts(s.hosts...)
	s.launch(s.workload)
	s.settle()
}

// startHosts starts the hosts together, and waits until they are ready.
func (s *site) startHosts(hosts ...*host) {
	s.t.Helper()
	before := map[*host]int{}
	for _, h := range hosts {
		before[h] = h.logged(h.ready)
		s.launch(h)
	}
	for _, h := range hosts {
		s.waitFor(h.host+" is ready", func() bool { return h.logged(h.ready) > before[h] })
	}
}

// launch starts the process of a host; it does not wait.
func (s *site) launch(h *host) {
	dir := h.file("")
	jars, err := os.ReadFile(filepath.Join(os.Getenv("INTEROP_OUT"), s.app.name+".classpath"))
	must(s.t, err)
	args := strings.Fields(h.command)
	if !filepath.IsAbs(args[0]) {
		// In the environment, these flags would also reach child processes, such as Storm's workers.
		args = strings.Fields("java " + s.tlsFlags + " " + h.flags + " " + h.command)
	}
	options := fmt.Sprintf("@%[1]s/jvm.options -Duser.home=%[1]s -Djava.io.tmpdir=%[1]s %s", dir, s.app.maxBuffer)
	cmd := s.commandOn(h, args...)
	cmd.Env = append(cmd.Env, "JDK_JAVA_OPTIONS="+options, "CLASSPATH="+dir+":"+string(jars))
	if s.app.variable != "" {
		cmd.Env = append(cmd.Env, s.app.variable+"="+strings.Join(s.addrs(), ","))
	}
	h.proc, err = process.StartLogged(cmd, h.file("log"))
	must(s.t, err)
	s.note("start %s", h.host)
}

// commandOn returns a command that runs with the host's network, name and directory.
func (s *site) commandOn(h *host, args ...string) *exec.Cmd {
	// With process ids of its own, a host takes the JVM's children with it, such as Storm's workers.
	ownHost := []string{"unshare", "--uts", "--pid", "--kill-child", "--mount-proc"}
	named := []string{"sh", "-c", `hostname "$0" && mount --bind ` + siteDir + `/hosts /etc/hosts && exec "$@"`, h.host}
	args = s.lab.within(h.id, slices.Concat(ownHost, named, args))
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir = h.file("")
	cmd.Env = append(os.Environ(), "HOSTNAME="+h.host)
	return cmd
}

// waitFor waits for a condition. It fails the test if a process has ended by itself.
func (s *site) waitFor(what string, is func() bool) {
	s.t.Helper()
	s.note("wait until %s", what)
	for deadline := time.Now().Add(sitePatience); !is(); time.Sleep(250 * time.Millisecond) {
		if time.Now().After(deadline) {
			s.t.Fatalf("not within %v: %s\n%s", sitePatience, what, s.state())
		}
		s.alive()
		for _, h := range s.allHosts() {
			if h.proc != nil && h.proc.Exited() {
				s.t.Fatalf("%s ended by itself", h.host)
			}
		}
	}
}

// active returns the daemon that last became the application's leader, or nil. Log lines begin with the time.
func (s *site) active() (active *host) {
	leads, latest := regexp.MustCompile(s.app.leads), ""
	for _, h := range s.hosts {
		for line := range strings.Lines(h.read("log")) {
			if line > latest && leads.MatchString(line) {
				active, latest = h, line
			}
		}
	}
	return active
}

// logged returns the number of matches in the logs of all daemons.
func (s *site) logged(patterns ...string) (n int) {
	for _, h := range s.hosts {
		for _, pattern := range patterns {
			n += h.logged(pattern)
		}
	}
	return n
}

// units returns the units of work in one of the workload's files; see Workload.java.
func (s *site) units(file string) []string { return strings.Fields(s.workload.read(file)) }

// requestLedgers asks the workload to create more topics, collections or tables; see Ledgers.java.
func (s *site) requestLedgers(names ...string) {
	text := s.workload.read("requested") + strings.Join(names, "\n") + "\n"
	next := s.workload.file("requested.next")
	must(s.t, os.WriteFile(next, []byte(text), 0o600))
	must(s.t, os.Rename(next, s.workload.file("requested")))
}

// work waits until the application has acknowledged some more units.
func (s *site) work() {
	s.t.Helper()
	goal := len(s.units("acknowledged")) + 3
	s.waitFor("the application acknowledges more work", func() bool { return len(s.units("acknowledged")) >= goal })
}

// checkWork waits until the application shows every unit that it has acknowledged. Some applications show
// a unit a little late.
func (s *site) checkWork() {
	s.t.Helper()
	acknowledged, missing := s.units("acknowledged"), []string(nil)
	defer func() {
		if len(missing) > 0 {
			s.t.Errorf("acknowledged, and not shown: %v", missing)
		}
	}()
	must(s.t, os.RemoveAll(s.workload.file("stored")))
	must(s.t, os.WriteFile(s.workload.file("question"), nil, 0o600))
	s.waitFor("the application shows all acknowledged work", func() bool {
		stored := slices.Sorted(slices.Values(s.units("stored")))
		missing = slices.DeleteFunc(slices.Clone(acknowledged), func(unit string) bool {
			_, found := slices.BinarySearch(stored, unit)
			return found || slices.Contains(s.forfeited, unit)
		})
		return len(missing) == 0
	})
	must(s.t, os.Remove(s.workload.file("question")))
}

func (h *host) file(name string) string { return filepath.Join(siteDir, h.host, name) }

// read returns the text of one of the host's files, or "" if the file does not exist yet.
func (h *host) read(name string) string {
	b, _ := os.ReadFile(h.file(name))
	return string(b)
}

// logged returns the number of matches in the host's log.
func (h *host) logged(pattern string) int {
	return len(regexp.MustCompile(pattern).FindAllStringIndex(h.read("log"), -1))
}

func (h *host) kill() {
	if h.proc != nil {
		h.proc.Kill()
		h.proc = nil
	}
}
