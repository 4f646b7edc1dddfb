// SPDX-License-Identifier: Apache-2.0

//go:build linux

package manual

import (
	"io"
	"net/http"
	"regexp"
	"strings"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testutil"
	"paddock/zk"
)

// asides play the advice that the pages give in a sentence, without a block. The ensemble runs, and zk2 leads.
var asides = map[string]func(d *drill){
	"undo --values":                   undoValues,
	"undo --session":                  undoOneSession,
	"undo --user":                     undoDeployment,
	"restore --keep-new":              keepNewZnodes,
	"restore --to again":              repeatRestore,
	"a leader without the history":    handOverBeforeRestore,
	"the whitelist of the manual":     useWhitelist,
	"restore --path from old":         bringForwardFromWipedServer,
	"restore --dry-run":               dryRunRestore,
	"upgrade":                         upgrade,
	"renewal":                         renewCertificates,
	"a leaked key":                    replaceCAs,
	"a plaintext port":                openPlaintextPort,
	"PKCS#12":                         convertToPKCS12,
	"shrink the log":                  shrinkLog,
	"add and remove with reconfig":    resizeWithReconfig,
	"add and remove without reconfig": resizeWithoutReconfig,
	"move with reconfig":              moveWithReconfig,
	"move without reconfig":           moveWithoutReconfig,
	"a high sequence counter":         undoHighCounter,
}

const onThisHost = " --from /etc/zookeeper/zoo.cfg --server localhost:2181\n"

// spoilConfig changes a value and adds a znode after the time that BEFORE stands for.
func (d *drill) spoilConfig() {
	d.do(createConfig)
	d.nowIs("BEFORE")
	d.do(cli + "set /config/db wrong\n" + cli + "create /config/extra new auth::cdrwa\n…")
}

const takeBack = "To take this back: paddock undo /config …\n"

var checkKeptConfig = cli + "ls /config\n[db, extra]\n" + cli + "get /config/db\nright"

func undoValues(d *drill) {
	d.spoilConfig()
	d.do("zk1$ paddock undo /config --values --since BEFORE" + onThisHost + "…\n" + checkKeptConfig)
}

func undoDeployment(d *drill) {
	d.spoilConfig()
	creation := regexp.MustCompile(`op=create path=/config/extra .*address=([\d.]+):`)
	testutil.Await(d.t, "the creation and its author in the logs", func() bool {
		d.do("zk1$ paddock history /config --user shop --from /etc/zookeeper/zoo.cfg\n…")
		return creation.MatchString(d.shell.output())
	})
	d.values["ADDRESS"] = creation.FindStringSubmatch(d.shell.output())[1]
	d.do("zk1$ paddock undo /config --values --acls --creates --user shop --address ADDRESS --since BEFORE" +
		onThisHost + "0 created, 1 set, 0 ACLs set, 1 deleted, …\n" + takeBack + checkConfig)
}

func undoOneSession(d *drill) {
	d.values["SESSION"] = d.deleteConfig()
	d.do("zk1$ paddock history /config --session SESSION --from /etc/zookeeper/zoo.cfg\n" +
		"… op=delete path=/config/db …\n… op=delete path=/config …")
	d.do("zk1$ paddock undo /config --since 1h --session SESSION" + onThisHost + "2 created, …\n" + takeBack +
		checkConfig)
}

// undoHighCounter checks that the superuser's certificate counts as a login.
func undoHighCounter(d *drill) {
	d.do(createConfig)
	must(d.t, d.addJobs(servertest.Connect(d.t, d.address(1), d.as("admin")...), "/config", 8000))
	d.do("$ paddock cli ls /config | grep -o 'job-[0-9]*' | sed 's,^,delete /config/,' | paddock cli multi -i\n…")
	d.nowIs("BEFORE")
	d.do("$ paddock cli deleteall /config\n$ paddock undo /config --since BEFORE\n…\n" +
		"$ paddock cli create -s /config/job-\nCreated /config/job-00000080…")
}

// upgrade runs the commands in the steps of docs/upgrade.md. The stage upgrade tests the change of binaries.
func upgrade(d *drill) {
	steps := casesOfPage(d.t, "docs/upgrade.md")["Rolling upgrade"]
	command := func(start string) string {
		m := regexp.MustCompile("`(" + start + " [^`]+)`").FindStringSubmatch(steps)
		if m == nil {
			d.t.Fatalf("the upgrade has no %s", start)
		}
		return m[1]
	}
	w := d.startWriter()
	d.do("zk1$ " + command("paddock backup") + "\nbackup=full …")
	d.do("zk1,zk3,zk2$ " + command("systemctl") + " && " + command("paddock status") + "\n…")
	d.awaitWrites(w)
}

// shrinkLog follows docs/operate/storage.md#disk-full.
func shrinkLog(d *drill) {
	d.do(`$ paddock cli create /large; head -c 900000 /dev/urandom > large
Created /large
$ for i in {1..10}; do paddock cli set /large -f large; done; paddock cli delete /large
zk1$ systemctl restart paddock && paddock status --ensemble --wait 1m
…
zk1$ for i in 1 2 3; do paddock cli create -s /write- && sleep 1 && paddock admin snapshot; done
…
zk1$ paddock server cleanup /etc/zookeeper/zoo.cfg -n 3
…
zk1$ test $(du -sk /var/lib/paddock/version-2 | cut -f 1) -lt 1000
zk1$ systemctl restart paddock && paddock status --ensemble --wait 1m
…`)
}

func keepNewZnodes(d *drill) {
	d.spoilConfig()
	d.do("zk1$ paddock restore --path /config --keep-new --at BEFORE" + onThisHost + "…\n" + checkKeptConfig)
}

func dryRunRestore(d *drill) {
	d.nowIs("BEFORE")
	d.write()
	d.do("zk2$ paddock restore --from /etc/zookeeper/zoo.cfg --at BEFORE --admin localhost:8080 --dry-run\n…")
}

func repeatRestore(d *drill) {
	d.nowIs("EARLY")
	d.write()
	d.backUp()
	d.do(`$ lose 1 2 3
zk1$ paddock restore --from /var/backups/paddock --at EARLY --to /etc/zookeeper/zoo.cfg
restored=…
zk1$ systemctl start paddock
zk1$ systemctl stop paddock
zk1$ paddock restore --from /var/backups/paddock --to /etc/zookeeper/zoo.cfg
paddock: warning: replacing the data of an earlier restore…
restored=…
zk1,zk2$ systemctl start paddock
zk1$ paddock status --wait 1m
…  ready  leader  …
zk3$ systemctl start paddock`)
}

// bringForwardFromWipedServer recovers znodes that are newer than the restored backup.
func bringForwardFromWipedServer(d *drill) {
	d.backUp()
	d.do(createConfig)
	d.do("zk1,zk2,zk3$ systemctl stop paddock\n" +
		"zk1,zk2,zk3$ mv -T /var/lib/paddock/version-2 /var/lib/paddock/old")
	d.follow("Restore the cluster from a backup")
	d.do("zk1$ paddock restore --path /config --from /var/lib/paddock/old --server localhost:2181\n" +
		"…\n2 created, …\n" + takeBack + checkConfig)
}

// handOverBeforeRestore relies on the election: of two members with the same data, the higher id wins.
func handOverBeforeRestore(d *drill) {
	d.nowIs("BEFORE")
	d.write().lost = true
	d.follow("Wipe or replace a failed server")
	d.do(`zk2$ systemctl stop paddock
zk3$ paddock status --wait 1m
…  ready  leader  …
zk2$ systemctl start paddock
zk2$ paddock status --wait 1m
…  ready  follower  …
zk3$ paddock handover localhost:2181
handed over: …
zk2$ paddock status --wait 1m
…  ready  leader  …
zk2$ paddock restore --from /etc/zookeeper/zoo.cfg --at BEFORE --admin localhost:8080
…
restored=…`)
}

var whitelistLine = regexp.MustCompile(`(?m)^4lw\.commands\.whitelist=.*`)

// useWhitelist checks that the examples of all pages and the packages have one whitelist, and that no tool
// asks for another word.
func useWhitelist(d *drill) {
	want := whitelistLine.FindString(read(d.t, productionPage))
	for _, page := range append(pagesWithExamples(d.t), "release/files/zoo.cfg", "release/files/zoo_sample.cfg") {
		if got := whitelistLine.FindString(read(d.t, page)); got != "" && got != want {
			d.t.Errorf("%s has %s, but %s has %s", page, got, productionPage, want)
		}
	}
	const servers = "zk1.example.com:2181,zk2.example.com:2181,zk3.example.com:2181"
	holder := servertest.Connect(d.t, d.address(3), d.as("admin")...)
	_, err := holder.Create(d.t.Context(), "/job", nil, zk.OpenACL, 0)
	must(d.t, err)
	_, err = holder.Create(d.t.Context(), "/job/lock-", nil, zk.OpenACL, zk.Ephemeral|zk.Sequential)
	must(d.t, err)
	d.do("$ paddock cli sync /\n…\n$ paddock console --server " + servers + " --listen 127.0.0.1:9998 &\n…\n…?token=…\n…")
	token := regexp.MustCompile(`token=([\w-]+)`).FindStringSubmatch(d.shell.output())[1]
	answers := map[string]string{}
	for _, route := range []string{"locks?path=/job", "ensemble", "load", "doctor"} {
		answers[route] = d.askConsole(route, token)
	}
	// The doctor's status does not matter, because a busy machine gives it findings.
	d.shell.run(d.onHost(1, "paddock doctor /etc/zookeeper/zoo.cfg"))
	answers["paddock doctor"] = d.shell.output()
	for name, text := range answers {
		if strings.Contains(text, "4lw.commands.whitelist") {
			d.t.Errorf("%s needs another word:\n%s", name, text)
		}
	}
	if !strings.Contains(answers["locks?path=/job"], `"client":"127.0.0.`) ||
		!strings.Contains(answers["paddock doctor"], "examined") {
		d.t.Errorf("Locks shows no host, or the doctor has not examined the server: %q", answers)
	}
}

// askConsole returns an answer of the console's API. The route load is paddock top without the owner's rights.
func (d *drill) askConsole(route, token string) (body string) {
	req, err := http.NewRequest("GET", d.shell.withFreePorts("http://127.0.0.1:9998/api/v1/")+route, nil)
	must(d.t, err)
	req.Header.Set("Authorization", "Bearer "+token)
	testutil.Await(d.t, "the console's "+route, func() bool {
		res, err := http.DefaultClient.Do(req)
		if err != nil {
			return false
		}
		defer res.Body.Close()
		text, err := io.ReadAll(res.Body)
		body = string(text)
		return err == nil && res.StatusCode == http.StatusOK
	})
	return body
}
