// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
)

const (
	// several is the factor between an application's measured use and its limits.
	several = 4
	// operatorConnections is the room in maxClientCnxns for the console's 50 sessions, admin and backup.
	operatorConnections = 52
)

var (
	ruleConnections = regexp.MustCompile(`(\d+) +\S+ +measure on `) // CONNS, REF/S and RULE in top
	subtreeBytes    = regexp.MustCompile(`(\d+)\t\d+\t/`)           // in du
	subtreeZnodes   = regexp.MustCompile(`\d+\t(\d+)\t/`)
)

// chooseLimits measures the running application with the commands of applicationsPage, and replaces the guide's
// example limits as that page advises.
func (te *tenancy) chooseLimits() {
	te.t.Helper()
	output := ""
	for _, step := range te.blocksUnder("Choose an application's limits", textOf(te.t, applicationsPage))[0] {
		for _, name := range step.hosts {
			output += te.runOn(name, step.command)
		}
	}
	connections := several * te.sum(ruleConnections, output)
	znodes, bytes := several*te.sum(subtreeZnodes, output), several*te.sum(subtreeBytes, output)

	rule := fmt.Sprintf("limit.shop=x509:CN=shop connections=%d", connections)
	perAddress := fmt.Sprintf("maxClientCnxns=%d", connections+operatorConnections)
	for _, s := range te.servers {
		te.runOn(fmt.Sprint("zk", s.id), fmt.Sprintf("paddock admin set '%s' %s", rule, perAddress))
		s.writeFile("zoo.cfg", s.host().read("zoo.cfg")+te.onSite(rule)+"\n"+perAddress+"\n")
	}
	te.runOn("zk1", fmt.Sprintf("paddock cli setquota -N %d /shop", znodes))
	te.runOn("zk1", fmt.Sprintf("paddock cli setquota -B %d /shop", bytes))
	fmt.Printf("counted: %-6s is limited to %d connections, %d znodes and %d bytes\n",
		te.app.name, connections, znodes, bytes)
}

// sum adds the numbers that a pattern finds in the output.
func (te *tenancy) sum(pattern *regexp.Regexp, output string) (sum int) {
	te.t.Helper()
	for _, m := range pattern.FindAllStringSubmatch(output, -1) {
		n, err := strconv.Atoi(m[1])
		must(te.t, err)
		sum += n
	}
	if sum == 0 {
		te.t.Fatalf("%v finds no use in:\n%s", pattern, output)
	}
	return sum
}

var (
	// noAuth matches a log line with that error, as Java, kazoo and ClickHouse name it.
	noAuth = regexp.MustCompile(`.*(NoAuth|Not authenticated).*`)
	// limitReached matches a line of a server's log. Unlike the metrics, the log survives a restart.
	limitReached = regexp.MustCompile(`.*(refused: too many|allows no more connections|hard quota refuses).*`)
)

// expectNoRefusal fails if an ACL or a limit has refused the application anything.
func (te *tenancy) expectNoRefusal() {
	for _, h := range te.allHosts() {
		if line := noAuth.FindString(h.read("log")); line != "" {
			te.t.Errorf("%s was refused: %s", h.host, line)
		}
	}
	for _, s := range te.servers {
		log, err := os.ReadFile(s.log())
		must(te.t, err)
		if line := limitReached.Find(log); line != nil {
			te.t.Errorf("%v reached a limit: %s", s, line)
		}
	}
}
