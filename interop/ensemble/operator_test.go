// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"paddock/internal/test/servertest/process"
)

const (
	runbookPage = "../../docs/recovery/application-data.md"
	rebuildPage = "../../docs/recovery/rebuild-znodes.md"
)

// stopTimeout is how long systemd waits by default before it kills a service.
const stopTimeout = 90 * time.Second

// An operator runs the commands of the runbook on a site.
type operator struct {
	*site
	values  []string // pairs of an example on the page and its replacement
	culprit string   // the session to choose when undo asks
	stale   *host    // if set, this daemon is ready before those that start with it
}

// A runbookStep is a command, the hosts in its prompt, and the output that the page shows.
type runbookStep struct {
	hosts   []string
	command string
	output  string
}

var (
	consoleBlock = regexp.MustCompile("(?s)```console\n(.*?)```")
	keptData     = regexp.MustCompile(`keeps the replaced data for a day in (.+)`)
	authFile     = regexp.MustCompile(`--auth-file (\w+)\.auth`)
	promptLine   = regexp.MustCompile(`^([\w,]*)\$ (.*)`)
)

// runbookBlocks returns the blocks under a heading of either page.
func (o *operator) runbookBlocks(heading string) [][]runbookStep {
	o.t.Helper()
	return o.blocksUnder(heading, textOf(o.t, runbookPage)+textOf(o.t, rebuildPage))
}

// blocksUnder returns the steps of each console block between a heading and the next heading.
func (o *operator) blocksUnder(heading, page string) (blocks [][]runbookStep) {
	o.t.Helper()
	_, section, _ := strings.Cut(page, "# "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n#")
	for _, block := range consoleBlock.FindAllStringSubmatch(section, -1) {
		var steps []runbookStep
		for line := range strings.Lines(block[1]) {
			if m := promptLine.FindStringSubmatch(line); m != nil {
				steps = append(steps, runbookStep{hosts: strings.Split(m[1], ","), command: m[2]})
			} else if len(steps) > 0 {
				steps[len(steps)-1].output += line
			}
		}
		blocks = append(blocks, steps)
	}
	if len(slices.Concat(blocks...)) == 0 {
		o.t.Fatalf("the pages have no steps under %q", heading)
	}
	return blocks
}

// follow returns the number of commands, counted once for each host.
func (o *operator) follow(blocks [][]runbookStep) (commands int) {
	o.t.Helper()
	for _, step := range slices.Concat(blocks...) {
		o.take(step)
		commands += len(step.hosts)
	}
	return commands
}

func (o *operator) take(step runbookStep) {
	o.t.Helper()
	var hosts []*host
	for _, name := range step.hosts {
		hosts = append(hosts, o.hostNamed(name))
	}
	if words := strings.Fields(step.command); words[0] == "systemctl" {
		o.systemctl(words[1], hosts...)
		return
	}
	for _, h := range hosts {
		output := o.run(h, step.command)
		if m := keptData.FindStringSubmatch(output); m != nil {
			o.values = append(o.values, "KEPT", m[1])
		}
	}
}

func (o *operator) hostNamed(name string) *host {
	o.t.Helper()
	switch name {
	case "zk1":
		return o.at(1).host()
	case "leader":
		return o.awaitLeader().host()
	}
	hosts := o.allHosts()
	i := slices.IndexFunc(hosts, func(h *host) bool { return h.host == name })
	if i < 0 {
		o.t.Fatalf("the site has no host %s", name)
	}
	return hosts[i]
}

// host returns a host with the server's network and directory.
func (s *server) host() *host {
	return &host{daemon: daemon{host: filepath.Base(s.dir)}, id: s.id}
}

// localize replaces the page's example paths, addresses and values with those of the site.
func (o *operator) localize(h *host, text string) string {
	program, server := paddock.command(o.t)[0], o.at(1).addr()
	deploy, err := filepath.Abs("../../deploy")
	must(o.t, err)
	return strings.NewReplacer(append([]string{
		"paddock cli ", program + " cli -server " + server + " ",
		"paddock ", program + " ",
		"localhost:2181", server,
		"--auth-file ", "--auth-file " + h.file("") + "/",
		"/etc/zookeeper/zoo.cfg", h.file("zoo.cfg"),
		"/var/lib/kafka", h.file("topics"),
		"/var/lib/clickhouse", h.file("clickhouse"),
		"/var/lib/hadoop-hdfs", h.file("data"),
		"/var/lib/postgresql", h.file("data"),
		"--path /app", "--path /" + o.app.name,
		"/etc/kafka", h.file(""),
		"/etc/patroni", h.file(""),
		"deploy/", deploy + "/",
		"/var/solr/data", h.file("cores"),
		"/mnt/backup", filepath.Join(siteDir, "shared"),
	}, o.values...)...).Replace(text)
}

// run executes a command of the runbook.
func (o *operator) run(h *host, command string) string {
	o.t.Helper()
	if m := authFile.FindStringSubmatch(command); m != nil {
		must(o.t, os.WriteFile(h.file(m[1]+".auth"), []byte("digest:"+m[1]+":secret\n"), 0o600))
	}
	return o.execute(h, o.localize(h, command))
}

// execute runs a shell command, answers its questions, and returns the output. The command must succeed.
// As the runbook says, undo may leave the znodes that an application has recreated, and its ephemeral ones.
func (o *operator) execute(h *host, command string) string {
	o.t.Helper()
	cmd := o.commandOn(h, "bash", "-e", "-o", "pipefail", "-c", command)
	cmd.Env = append(cmd.Env, "ZOOCFGDIR="+h.file(""), "HOME="+h.file("")) // undo finds the host's server
	input, err := cmd.StdinPipe()
	must(o.t, err)
	must(o.t, os.RemoveAll(h.file("output")))
	proc, err := process.StartLogged(cmd, h.file("output"))
	must(o.t, err)
	defer proc.Kill()

	answers := map[string]string{"Revert which sessions?": o.culprit, "Continue?": "y"}
	answered := map[string]int{} // a question comes again if the znodes change meanwhile
	o.waitFor(command+" exits on "+h.host, func() bool {
		for question, answer := range answers {
			if strings.Count(h.read("output"), question) > answered[question] {
				fmt.Fprintln(input, answer)
				answered[question]++
			}
		}
		return proc.Exited()
	})
	output, status := h.read("output"), proc.Wait(o.t)
	o.note("output:\n%s", output)
	leftSome := status == 3 && strings.Contains(command, " undo ")
	if status != 0 && !leftSome {
		o.t.Fatalf("%s$ %s\n%s(exit status %d)", h.host, command, output, status)
	}
	return output
}

// systemctl stands in for systemd. Each host has one service, so its name does not matter.
func (o *operator) systemctl(verb string, hosts ...*host) {
	o.t.Helper()
	switch verb {
	case "start":
		if hosts[0] == o.stale {
			o.startHosts(o.stale)
			hosts = hosts[1:]
		}
		o.startHosts(hosts...)
	case "stop":
		o.stopHosts(hosts...)
	case "restart":
		o.stopHosts(hosts...)
		o.startHosts(hosts...)
	default:
		o.t.Fatalf("systemctl %s is not supported", verb)
	}
}

func (o *operator) stopHosts(hosts ...*host) {
	for _, h := range hosts {
		o.note("stop %s", h.host)
		h.terminate()
	}
	deadline := time.Now().Add(stopTimeout)
	for _, h := range hosts {
		for h.proc != nil && !h.proc.Exited() && time.Now().Before(deadline) {
			time.Sleep(100 * time.Millisecond)
		}
		h.kill()
	}
}

// terminate sends SIGTERM to the daemon, if it is running. Its parent, unshare, does not forward signals.
func (h *host) terminate() {
	if h.proc == nil || h.proc.Exited() {
		return
	}
	children, _ := os.ReadFile(fmt.Sprintf("/proc/%[1]d/task/%[1]d/children", h.proc.Pid()))
	pid, err := strconv.Atoi(strings.TrimSpace(string(children)))
	if err == nil {
		syscall.Kill(pid, syscall.SIGTERM)
	}
}
