// SPDX-License-Identifier: Apache-2.0

//go:build linux

package manual

import (
	"cmp"
	"fmt"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/storetest"
	"paddock/internal/test/testutil"
	"paddock/zk/certs"
)

// A drill plays cases of the pages with remedies. One shell is all of its hosts: see testdata/hosts.sh.
type drill struct {
	t       *testing.T
	shell   *shell
	page    string            // whose cases follow plays
	inImage bool              // the hosts are containers of a real engine: see image_test.go
	hosts   []int             // those that the writers use, and that are compared
	values  map[string]string // for a zxid, session or time that the page prints, the one of this run
	played  []string          // the headings of the cases
	writers []*writer
	keys    map[string]*certs.Stores // by client name; nil on an open cluster

	settings  string     // further lines for every zoo.cfg
	afterStep func(step) // if not nil, follow calls it after each printed command
}

// newDrill returns a drill in which nothing runs yet, except an empty store for backups.
func newDrill(t *testing.T, bin string) *drill {
	d := &drill{t: t, shell: newShell(t, bin), page: recoverPage, hosts: []int{1, 2, 3}, values: map[string]string{}}
	store := httptest.NewServer(new(storetest.Memory))
	t.Cleanup(store.Close)
	t.Cleanup(func() {
		if t.Failed() {
			d.shell.run("tail -n 30 log?")
			t.Log(d.shell.output())
		}
	})
	d.shell.run("export " + strings.Join(storetest.Environ(store.URL), " "))
	d.shell.run(read(t, "internal/test/manual/testdata/hosts.sh"))
	return d
}

// run plays a case. Afterwards the ensemble must take writes, and have all that are not given up.
func (d *drill) run(heading string, play func(d *drill, heading string)) {
	play(d, heading)
	if !slices.Contains(d.played, heading) {
		d.t.Fatal("the drill has not followed the page")
	}
	d.write()
}

// tlsSetting matches the lines of the printed zoo.cfg that an open cluster lacks.
var tlsSetting = regexp.MustCompile(`(?m)^(ssl|client\.certReload|X509).*\n`)

// configure gives hosts the zoo.cfg of docs/operate/production.md with further lines, and their myid.
func (d *drill) configure(lines string, hosts ...int) {
	// Without quick failover, a stall of the machine costs no leader.
	text := d.printedFile("zoo.cfg") + "\nsecureClientPortAddress=localhost\nadmin.serverAddress=localhost" +
		"\nmetricsProvider.httpHost=localhost\nquickFailover=false\nforceSync=no\npreAllocSize=0\n" + d.settings + lines
	if !d.secured() {
		text = strings.ReplaceAll(tlsSetting.ReplaceAllString(text, ""), "secureClientPort", "clientPort")
	}
	for _, host := range hosts {
		d.save(host, "etc/zoo.cfg", text)
		d.save(host, "data/myid", fmt.Sprint(host))
	}
}

// printedFile returns a file of docs/operate/production.md.
func (d *drill) printedFile(name string) string {
	steps, err := parse(read(d.t, productionPage))
	must(d.t, err)
	return steps[slices.IndexFunc(steps, func(st step) bool { return st.file == name })].text
}

func (d *drill) save(host int, name, text string) {
	must(d.t, d.shell.take(step{file: fmt.Sprintf("zk%d/%s", host, name), text: d.onHost(host, text)}, false))
}

// startHosts starts the ensemble of docs/operate/production.md in an order that makes zk2 the leader.
func (d *drill) startHosts() {
	if d.inImage {
		d.do("$ docker compose up -d\nzk1,zk2,zk3$ paddock status --wait 1m\n…  ready  …")
		return
	}
	d.configure("", 1, 2, 3)
	d.do(`zk1,zk2$ systemctl start paddock
zk2$ paddock status --wait 1m
…  ready  leader  …
zk3$ systemctl start paddock`)
	d.closeACLs()
}

// backupService returns the command of the backup service of docs/operate/production.md.
func (d *drill) backupService() string {
	unit := strings.ReplaceAll(d.printedFile("paddock-backup.service"), "\\\n", "")
	line := regexp.MustCompile(`(?m)^ExecStart=(.+)$`).FindStringSubmatch(unit)
	if line == nil {
		d.t.Fatalf("%s has no backup service", productionPage)
	}
	command := line[1]
	if !d.secured() {
		command, _, _ = strings.Cut(command, " --tls-")
	}
	return "sudo -u zookeeper " + command
}

// backUp does one run of the backup service on zk1.
func (d *drill) backUp() {
	once := regexp.MustCompile(` --(every|metrics) \S+`).ReplaceAllString(d.backupService(), "")
	d.do("zk1$ " + once + "\n…")
}

// nowIs makes a time that the page prints stand for this instant. Earlier writes are not after
// it, and later writes are.
func (d *drill) nowIs(printed string) {
	now := time.Now().Truncate(time.Millisecond)
	d.values[printed] = now.UTC().Format(time.RFC3339Nano)
	testutil.Await(d.t, "the next millisecond", func() bool { return time.Since(now) > time.Millisecond })
}

// logIn adds a team's login to the printed commands, after these words. The pages ask for that in their text.
func (d *drill) logIn(team, words string) {
	if d.secured() { // the operator is the superuser
		return
	}
	if d.inImage { // the containers cannot read the test's files
		d.values[words] = words + " --auth digest:" + team
		return
	}
	must(d.t, d.shell.take(step{file: "team.auth", text: "digest:" + team}, false))
	d.values[words] = words + " --auth-file team.auth"
}

// follow plays the commands of a case as the page prints them.
func (d *drill) follow(heading string) {
	d.t.Helper()
	d.played = append(d.played, heading)
	d.play(d.page, casesOfPage(d.t, d.page)[heading], d.afterStep)
}

// do plays commands that are written as in a console block of the page.
func (d *drill) do(transcript string) {
	d.t.Helper()
	d.play("the test's commands", "```console\n"+transcript+"\n```", nil)
}

func (d *drill) play(name, text string, afterStep func(step)) {
	d.t.Helper()
	steps, err := parse(text)
	must(d.t, err)
	for i, st := range steps {
		d.takeOnHosts(name, st, showsStatus(steps, i))
		if afterStep != nil {
			afterStep(st)
		}
	}
}

func (d *drill) takeOnHosts(name string, st step, mayFail bool) {
	d.t.Helper()
	mayFail = mayFail || runsDoctor(st) // a busy machine causes warnings
	for host := range strings.SplitSeq(cmp.Or(st.hosts, "zk1"), ",") {
		if err := d.take(int(host[2]-'0'), st, mayFail); err != nil {
			d.t.Fatalf("%s, on %s, %v", name, host, err)
		}
	}
}

func runsDoctor(st step) bool { return strings.Contains(st.text, "paddock doctor ") }

var printedZxid = regexp.MustCompile(`0x[0-9a-f]{9}\b`)

// printedAnswer finds what the reader types after a question, as in "Continue? [y/N] y".
var printedAnswer = regexp.MustCompile(`(?m)\? \[.+\] (.+)$`)

// take takes a step on a host. As a reader would, it takes a zxid for later commands from the output that first shows it.
func (d *drill) take(host int, st step, mayFail bool) error {
	var unknown string // the line of the output with such a zxid
	for line := range strings.Lines(st.output) {
		if zxid := printedZxid.FindString(line); zxid != "" && d.values[zxid] == "" {
			unknown = line
		}
	}
	st.output = strings.Replace(st.output, unknown, printedZxid.ReplaceAllString(unknown, "0x…"), 1)
	if d.secured() {
		d.shell.profile = fmt.Sprintf(". %q/zk%d/bashrc", d.shell.dir, host)
	} else if localStatus.MatchString(st.text) {
		st.text += " localhost:2181"
	}
	switch {
	case d.secured(): // the variables select the host's server
	case d.inImage && st.hosts != "":
		st.text = fmt.Sprintf("docker compose exec zoo%d %s", host, st.text)
	case strings.HasPrefix(st.text, "paddock admin ") && !strings.Contains(st.text, "--admin"):
		st.text += " --admin localhost:8080"
	case strings.HasPrefix(st.text, "paddock undo ") && !strings.Contains(st.text, "--from"):
		st.text += " --from /etc/zookeeper/zoo.cfg --server localhost:2181" // the hosts share one machine
	}
	var answers string
	for _, match := range printedAnswer.FindAllStringSubmatch(st.output, -1) {
		answers += match[1] + `\n`
	}
	if answers != "" {
		st.text = fmt.Sprintf("printf '%s' | %s", answers, st.text)
	}
	st.hosts, st.text, st.output = "", d.onHost(host, st.text), d.onHost(host, st.output)
	if err := d.shell.take(st, mayFail); err != nil || unknown == "" {
		return err
	}
	pattern := printedZxid.ReplaceAllString(asPattern(d.onHost(host, unknown)), `(0x[0-9a-f]+)`)
	d.values[printedZxid.FindString(unknown)] = regexp.MustCompile(pattern).FindStringSubmatch(d.shell.output())[1]
	return nil
}

// onHost gives a text the paths and the address of a host, and the values of this run. All hosts share /var/backups.
func (d *drill) onHost(host int, text string) string {
	dir := filepath.Join(d.shell.dir, fmt.Sprint("zk", host))
	pairs := []string{
		"/etc/zookeeper", dir + "/etc",
		"/var/lib/paddock", dir + "/data",
		"/var/backups", d.shell.dir + "/backups",
		"localhost", fmt.Sprintf("zk%d.example.com", host),
		"systemctl ", fmt.Sprintf("on=%d systemctl ", host),
	}
	if d.inImage {
		pairs = []string{"/etc/zookeeper", "/conf", "/var/lib/paddock", "/data",
			"zk1.example.com", "zoo1", "zk2.example.com", "zoo2", "zk3.example.com", "zoo3"}
	}
	for printed, value := range d.values {
		pairs = append(pairs, printed, value)
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

// address returns the client address of a host.
func (d *drill) address(host int) string {
	if d.inImage {
		return fmt.Sprint("127.0.0.1:218", host) // as deploy/compose/compose.yaml publishes it
	}
	return d.shell.withFreePorts(fmt.Sprintf("zk%d.example.com:2181", host))
}
