// SPDX-License-Identifier: Apache-2.0

//go:build linux

package manual

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"paddock/internal/test/testutil"
)

const (
	entryPage      = "docs/recovery/README.md"
	recoverPage    = "docs/recovery/cluster.md"
	sitePage       = "docs/recovery/site-failover.md"
	containersPage = "docs/recovery/containers.md"
	productionPage = "docs/operate/production.md"
)

// disasters has a function for each heading of each page. It brings about what has happened, follows
// the page, and marks the writers whose writes the page calls lost.
var disasters = map[string]map[string]func(d *drill, heading string){
	recoverPage:    hostDisasters,
	sitePage:       siteDisasters,
	containersPage: containerDisasters,
}

var hostDisasters = map[string]func(d *drill, heading string){
	"Recover deleted znodes":              deleteZnodes,
	"Revert a wrong ACL":                  openSubtree,
	"Roll back a subtree":                 spoilSubtree,
	"Restore to a point in time":          func(d *drill, _ string) { goBack(d) },
	"Redo a restore":                      goBackTooFar,
	"Wipe or replace a failed server":     damageMember,
	"Rebuild the cluster from one server": loseTwoMembers,
	"Restore the cluster from a backup":   loseAllMembers,
	"Restore from a corrupt backup":       damageBackup,
	"Restore into a replacement cluster":  replaceEnsemble,
}

var siteDisasters = map[string]func(d *drill, heading string){
	"Fail over to another data center":   func(d *drill, _ string) { loseSite(d) },
	"Fail back after a site outage":      bringSiteBack,
	"Keep the data of the survivor":      keepSurvivor,
	"Keep the data of the repaired site": keepRepairedSite,
	"Rehearse or revert a site failover": takeRehearsalBack,
}

var containerDisasters = map[string]func(d *drill, heading string){
	"Wipe a container":                   wipeContainer,
	"Most volumes are lost":              loseTwoVolumes,
	"Fail back containers":               failBackContainers,
	"Revert a container recovery":        recoverByMistake,
	"All volumes are lost":               loseAllVolumes,
	"Create a new cluster from a backup": loseInstallation,
}

// casesOfPage returns the text below each heading. Empty lines before it keep the page's line numbers.
// The text above the first case has the heading "".
func casesOfPage(t *testing.T, page string) map[string]string {
	cases := map[string]string{}
	var heading string
	for i, line := range strings.Split(read(t, page), "\n") {
		if strings.HasPrefix(line, "##") {
			heading = strings.TrimLeft(line, "# ")
			if cases[heading] != "" {
				t.Fatalf("%s has %q twice", page, heading)
			}
			cases[heading] = strings.Repeat("\n", i)
		}
		cases[heading] += line + "\n"
	}
	return cases
}

func TestEveryRecoveryIsPlayed(t *testing.T) {
	for page := range disasters {
		checkRecoveries(t, page)
	}
}

// checkRecoveries checks the cases of a page. The table of entryPage must link to each.
func checkRecoveries(t *testing.T, page string) {
	overview := read(t, entryPage)
	cases := casesOfPage(t, page)
	if strings.Contains(cases[""], "```") {
		t.Errorf("%s has commands outside its cases", page)
	}
	delete(cases, "")
	printed, played := slices.Sorted(maps.Keys(cases)), slices.Sorted(maps.Keys(disasters[page]))
	if !slices.Equal(printed, played) {
		t.Errorf("%s has the cases\n%q\nbut the test plays\n%q", page, printed, played)
	}
	for heading, text := range cases {
		steps, err := parse(text)
		if err != nil || len(steps) == 0 || !strings.Contains(text, "**Lost:**") {
			t.Errorf("%q must have commands, and say what is lost: %v", heading, err)
		}
		anchor := "(" + path.Base(page) + "#" + strings.ReplaceAll(strings.ToLower(heading), " ", "-") + ")"
		if !strings.Contains(overview, anchor) {
			t.Errorf("the table of %s lacks %q", entryPage, heading)
		}
		for _, mark := range regexp.MustCompile(`<!-- (not run|needs): .*`).FindAllString(text, -1) {
			if !strings.Contains(mark, " Test") {
				t.Errorf("%q leaves commands out, and names no other test for them: %s", heading, mark)
			}
		}
	}
}

// TestRecoveries plays each case with the program. Afterwards the ensemble must take writes, and
// each member must have exactly those acknowledged writes that the page does not call lost.
func TestRecoveries(t *testing.T) {
	bin := buildProgram(t)
	for page, cases := range disasters {
		for heading, play := range cases {
			t.Run(heading, func(t *testing.T) {
				t.Parallel()
				d := newDrill(t, bin)
				d.page = page
				d.run(heading, play)
			})
		}
	}
}

var (
	// shopACL excludes the certificate that created a znode, unlike auth::cdrwa.
	shopACL      = "digest:" + closedBy(teams[0])[0].ID + ":cdrwa"
	cli          = "zk1$ paddock cli -server localhost:2181 -auth digest:shop:PASSWORD "
	createConfig = cli + "create /config all " + shopACL + "\n…\n" + cli + "create /config/db right " + shopACL + "\n…"
	checkConfig  = cli + "ls /config\n[db]\n" + cli + "get /config/db\nright"
)

// followWhileWriting is for a case in which unaffected applications keep running.
func (d *drill) followWhileWriting(heading string) {
	w := d.startWriter()
	d.follow(heading)
	d.awaitWrites(w)
}

// failWhileWriting runs a command that ends servers under an application. No backup and no other host has its writes.
func (d *drill) failWhileWriting(command string) *writer {
	w := d.startWriter()
	d.do("$ " + command)
	w.stop()
	w.lost = true
	return w
}

// deleteConfig deletes one znode on purpose, and then all of /config in another session, whose ID it returns.
func (d *drill) deleteConfig() string {
	d.do(createConfig)
	d.write()
	d.do(cli + "create /config/finished-job\n…\n" + cli + "delete /config/finished-job")
	d.do(cli + "deleteall /config")
	deletion := regexp.MustCompile(`op=delete path=/config .*user=.* session=(\w+)`)
	testutil.Await(d.t, "the deletion and its author in the logs", func() bool {
		d.do("zk1$ paddock history /config --from /etc/zookeeper/zoo.cfg\n…")
		return deletion.MatchString(d.shell.output())
	})
	return deletion.FindStringSubmatch(d.shell.output())[1]
}

func deleteZnodes(d *drill, heading string) {
	d.startHosts()
	d.logIn(teams[0], "/config -i")
	d.values["0x100000a3f2c0007"] = d.deleteConfig()
	d.followWhileWriting(heading)
	d.do(checkConfig)
}

func openSubtree(d *drill, heading string) {
	d.startHosts()
	d.logIn(teams[0], "/config -i")
	d.do(createConfig)
	d.do(cli + "setAcl -R /config world:anyone:cdrwa\n" + cli + "set /config/db later")
	d.write()
	d.followWhileWriting(heading)
	d.do(cli + "get /config/db\nlater\n" + cli + "getAcl /config/db\n'digest,'shop:…\n: cdrwa")
}

func spoilSubtree(d *drill, heading string) {
	d.startHosts()
	d.logIn(teams[0], "/config -i")
	d.do(createConfig)
	d.write()
	d.do(cli + "set /config/db wrong\n" + cli + "create /config/extra new auth::cdrwa\n…")
	d.followWhileWriting(heading)
	d.do(checkConfig)
}

// goBack returns the writer between the two times that the page restores.
func goBack(d *drill) *writer {
	d.startHosts()
	d.write()
	d.nowIs("2026-01-31T12:00:00Z")
	between := d.write()
	d.nowIs("2026-01-31T12:30:00Z")
	last := d.write()
	d.do("zk3$ systemctl stop paddock") // a member that is away must get the restored tree too
	d.follow("Restore to a point in time")
	d.do("zk3$ systemctl start paddock")
	between.lost, last.lost = true, true
	return between
}

func goBackTooFar(d *drill, heading string) {
	between := goBack(d)
	since := d.write()
	d.follow(heading)
	between.lost, since.lost = false, true
}

func damageMember(d *drill, heading string) {
	d.startHosts()
	d.write()
	d.do("zk3$ systemctl stop paddock\nzk3$ truncate -s 30 /var/lib/paddock/version-2/{log,snapshot}.*")
	d.followWhileWriting(heading)
}

func loseTwoMembers(d *drill, heading string) {
	d.startHosts()
	d.write()
	d.do("zk1$ systemctl stop paddock")
	d.failWhileWriting("lose 2 3")
	d.do("zk1$ systemctl start paddock")
	d.follow(heading)
}

// loseEnsemble leaves only a backup of two runs, and returns the writer of the second run.
func loseEnsemble(d *drill) *writer {
	d.startHosts()
	d.write()
	d.backUp()
	second := d.write()
	d.backUp()
	d.failWhileWriting("lose 1 2 3")
	return second
}

func loseAllMembers(d *drill, heading string) {
	loseEnsemble(d)
	d.follow(heading)
}

func damageBackup(d *drill, heading string) {
	loseEnsemble(d).lost = true
	d.do("$ truncate -s 30 $(ls /var/backups/paddock/*/log.* | tail -n 1)")
	d.follow(heading)
}

func replaceEnsemble(d *drill, heading string) {
	loseEnsemble(d)
	old := d.writers
	d.writers = nil
	d.startHosts()
	d.write().lost = true
	d.backUp()
	d.follow(heading)
	d.writers = append(d.writers, old...)
}

// loseSite is crashSite, followed by the failover.
func loseSite(d *drill) *writer {
	stranded := crashSite(d, 4, 5)
	d.follow("Fail over to another data center")
	d.hosts = []int{4, 5}
	return stranded
}

// crashSite returns the writer whose writes have not left the lost site. The survivors have different data.
func crashSite(d *drill, newer, older int) *writer {
	d.hosts = []int{1, 2, 3, 4, 5}
	d.configure("server.4=zk4.example.com:2888:3888:observer\nserver.5=zk5.example.com:2888:3888:observer", d.hosts...)
	d.do("zk1,zk2,zk3,zk4,zk5$ systemctl start paddock")
	d.closeACLs()
	d.write()
	d.do(fmt.Sprintf("zk%d$ systemctl stop paddock", older))
	d.hosts = []int{1, 2, 3, newer}
	d.write()
	d.do(fmt.Sprintf("zk%d$ systemctl stop paddock", newer))
	stranded := d.failWhileWriting("crash 1 2 3")
	d.do("zk4,zk5$ systemctl start paddock")
	return stranded
}

func bringSiteBack(d *drill, heading string) {
	stranded := loseSite(d).paths()[0]
	d.write()
	d.do("zk1$ mkdir -p /var/lib/paddock/old/of-an-earlier-failback")
	d.followWhileWriting(heading)
	d.do("$ paddock get --from /var/backups/lost-site " + stranded + "\n" + stranded)
	// The first site must vote again.
	d.do("zk4,zk5$ paddock status --wait 1m\n…  ready  observer  …\n$ crash 4 5")
	d.hosts = []int{1, 2, 3}
}

// failBackUnwiped recovers zk3 alone, gives it the full server list again, and starts the others with their old data.
// It returns the writers whose writes only one side has.
func failBackUnwiped(d *drill) (stale, survivor *writer) {
	d.startHosts()
	d.write()
	d.do("zk3$ systemctl stop paddock")
	d.hosts = []int{1, 2}
	stale = d.write()
	d.do(`$ crash 1 2
zk3$ sed -i -e 's/^server\.[12]=/#&/' -e '$a standaloneEnabled=false' /etc/zookeeper/zoo.cfg
zk3$ paddock server recover /etc/zookeeper/zoo.cfg --gone 1,2
…
zk3$ systemctl start paddock`)
	d.hosts = []int{3}
	stale.lost = true
	survivor = d.write()
	d.do(`zk3$ sed -i 's/^#server/server/' /etc/zookeeper/zoo.cfg
zk3$ systemctl restart paddock`)
	for _, host := range []string{"zk1", "zk2"} {
		d.do(host + "$ systemctl start paddock\n" + host + "$ paddock status\n… an operator must choose …\n$ echo $?\n1")
	}
	d.hosts = []int{1, 2, 3}
	return stale, survivor
}

func keepSurvivor(d *drill, heading string) {
	stale, _ := failBackUnwiped(d)
	d.follow(heading)
	d.checkInBackup(stale, "/var/backups/lost-site")
}

func keepRepairedSite(d *drill, heading string) {
	stale, survivor := failBackUnwiped(d)
	d.follow(heading)
	stale.lost, survivor.lost = false, true
	d.checkInBackup(survivor, "/var/backups/survivor")
}

// checkInBackup checks that a backup has a writer's last write.
func (d *drill) checkInBackup(w *writer, backup string) {
	paths := w.paths()
	last := paths[len(paths)-1]
	d.do("$ paddock get --from " + backup + " " + last + "\n" + last)
}

// A recovered container keeps its own membership when it gets the full ZOO_SERVERS again. So it continues to
// serve, and the stale containers join it once they are wiped.
func failBackContainers(d *drill, heading string) {
	recoverZoo1(d)
	d.write()
	d.do(`$ docker compose start zoo2
$ docker compose start zoo3
zk2,zk3$ paddock status
… a recovery has replaced … remove this container and its data volumes…
$ echo $?
1
$ list_all_servers`)
	d.hosts = []int{1, 2, 3}
	if !d.inImage {
		for _, host := range d.hosts {
			d.values[fmt.Sprintf("zoo%d:2181", host)] = fmt.Sprintf("zk%d.example.com:2181", host)
		}
	}
	d.follow(heading)
	d.do("$ tar -tf zoo3.tar\n…\n…log.…\n…")
	testutil.Await(d.t, "three members", func() bool {
		d.do("zk1$ paddock cli config\n…")
		return strings.Count(d.shell.output(), ":participant") == 3
	})
}

// takeRehearsalBack lets the voters hear the recovered standby.
func takeRehearsalBack(d *drill, heading string) {
	stranded := loseSite(d)
	rehearsed := d.write()
	d.do("zk1,zk2,zk3$ systemctl start paddock\nzk1,zk2,zk3$ paddock status\n… a recovery has replaced …\nzk3$ echo $?\n1")
	d.follow(heading)
	d.hosts = []int{1, 2, 3}
	stranded.lost, rehearsed.lost = false, true
}

func wipeContainer(d *drill, heading string) {
	d.do("$ docker compose up -d")
	d.write()
	d.followWhileWriting(heading)
}

func loseTwoVolumes(d *drill, heading string) {
	d.do("$ docker compose up -d")
	d.write()
	d.do("$ docker compose stop zoo1")
	d.failWhileWriting("lose 2 3")
	d.follow(heading)
	d.do("$ tar -tf zoo1.tar\n…\n…log.…\n…")
}

// recoverZoo1 lets zoo1 continue alone while the others are only stopped.
func recoverZoo1(d *drill) {
	d.do("$ docker compose up -d")
	d.write()
	d.do(`$ docker compose stop zoo2
$ docker compose stop zoo3
$ shrink_to_zoo1
$ docker compose exec zoo1 paddock container recover --gone 2,3
recovered…`)
	d.hosts = []int{1}
}

func recoverByMistake(d *drill, heading string) {
	recoverZoo1(d)
	d.write().lost = true
	d.do(`$ docker compose start zoo2
$ docker compose start zoo3
zk2,zk3$ paddock status
… a recovery has replaced … "paddock container recover --take-back" …
$ echo $?
1`)
	d.follow(heading)
	d.hosts = []int{2, 3}
}

// loseVolumes leaves a backup in the store, and the containers' record that they have served.
func loseVolumes(d *drill) {
	d.do("$ docker compose up -d")
	d.write()
	d.do("zk1$ paddock backup --from /var/lib/paddock --server localhost:2181 s3://backups/zk --keep-for 7d\nbackup=full …")
	d.failWhileWriting("lose 1 2 3")
}

func loseAllVolumes(d *drill, heading string) {
	loseVolumes(d)
	d.follow(heading)
}

func loseInstallation(d *drill, heading string) {
	loseVolumes(d)
	d.do("$ docker compose down --volumes")
	d.follow(heading)
}
