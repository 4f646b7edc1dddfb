// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/servertest/process"
)

// scriptMasks remove what varies, and what belongs to Java or to grep.
var scriptMasks = [][2]string{
	{`(?m)^(grep|mkdir): .*\n`, ""},
	{`process \d+`, "process N"},
	{`(version 3\.9\.5)\S* \d{4}-\d\d-\d\d \d\d:\d\d UTC`, "$1 DATE"},
	{`(?m)^.* >>? .*-server-.*\.out. 2>&1 < /dev/null$`, "COMMAND"},
	{`(?s)--stdout--\n.*abc.*--stderr--(.*Invalid config)`, "LOG $1"},
	{` +(ZooKeeper config file)`, " $1"},
}

func maskScript(text string) string {
	for _, m := range scriptMasks {
		text = regexp.MustCompile(m[0]).ReplaceAllString(text, m[1])
	}
	return text
}

// replay runs the n commands in a recording of the scripts of Apache ZooKeeper 3.9.5.
func (in *installation) replay(file string, n int, before func(command string)) {
	text, err := os.ReadFile("testdata/" + file)
	must(in.t, err)
	steps := regexp.MustCompile(`(?m)^\$ (.*)\n((?s).*?exit status: \d+\n)`).FindAllStringSubmatch(string(text), -1)
	if len(steps) != n {
		in.t.Fatalf("%s has %d commands", file, len(steps))
	}
	for _, step := range steps {
		before(step[1])
		got := in.run(regexp.MustCompile(`(^|[ =])/`).ReplaceAllString(step[1], `$1"$$ROOT"/`))
		want := regexp.MustCompile(`2408[03]`).ReplaceAllString(step[2], fmt.Sprint(in.port))
		if maskScript(got) != maskScript(want) {
			in.t.Errorf("$ %s\n%swant\n%s", step[1], got, want)
		}
	}
}

func TestScriptsAsRecorded(t *testing.T) {
	t.Parallel()
	in := install(t)
	for name, lines := range map[string]string{"zoo": "", "zoo2": "", "zoo3": "", "zoo_noport": "clientPort=",
		"zoo_secure": fmt.Sprint("clientPort=\nsecureClientPort=", in.port), "zoo_nodir2": "tickTime=abc"} {
		in.configure("etc/zookeeper/"+name+".cfg", lines)
	}
	in.replay("zkServer-and-initialize.txt", 25, func(command string) {
		if strings.Contains(command, "zoo2.cfg") {
			must(t, os.RemoveAll(in.path(installedData)))
		}
		if strings.Contains(command, "--force") {
			in.expect("cd "+installedData+"; ls -A; cat myid", 0, "--\ninitialize\nmyid\nversion-2\n7\n--")
		}
	})
}

// installWithFiles returns an installation with the files of the recording of zkCleanup.sh.
func installWithFiles(t *testing.T) *installation {
	in := install(t)
	in.configure(installedConf+"zoo.cfg", "dataLogDir="+in.path(installedData+"log"))
	snapshot, err := os.ReadFile("../../internal/data/storage/testdata/alltypes-standalone/data/version-2/snapshot.0")
	must(t, err)
	for prefix, zxids := range map[string]string{"version-2/snapshot.": "0 11 1e 2f 43", "log/version-2/log.": "1 13 20 31 45"} {
		for zxid := range strings.FieldsSeq(zxids) {
			name := installedData + prefix + zxid
			in.write(name, string(snapshot)) // no log is read
			must(t, os.Chtimes(in.path(name), time.Time{}, time.Date(2026, 11, 21, 3, 21, 24, 0, time.UTC)))
		}
	}
	return in
}

const listData = "cd " + installedData + "; echo $(ls -A log/version-2) $(ls -A version-2)"

func TestScriptCleanupAsRecorded(t *testing.T) {
	t.Parallel()
	in := installWithFiles(t)
	in.replay("zkCleanup.txt", 6, func(string) {})
	in.expect(listData, 0, "\nlog.13 log.20 log.31 log.45 snapshot.1e snapshot.2f snapshot.43\n")
}

func TestScriptCleanupCountsIntactSnapshots(t *testing.T) {
	t.Parallel()
	in := installWithFiles(t)
	in.expect("zkCleanup.sh opt -n 3", 1, "opt is not the dataDir")
	in.expect("zkCleanup.sh opt "+installedData+" -n 3", 1, "opt is not the dataLogDir")
	in.expect("zkCleanup.sh "+installedData+"log opt -n 3", 1, "opt is not the dataDir")
	in.expect("zkCleanup.sh "+installedData+"log "+installedData+" -n 3 --dry-run", 0, "Would remove file: ")
	in.expect("paddock server cleanup "+installedConf+"zoo.cfg", 1, "-n must be at least 3: pass it")
	in.expect("zkCleanup.sh -n 08", 0, "--stdout--\n--stderr--")
	in.expect("printf x | dd bs=1 seek=100 conv=notrunc of="+installedData+"version-2/snapshot.43", 0)
	in.expect("zkCleanup.sh -n 3 --dry-run", 0, "Would remove file: ", "snapshot.0\n", "would begin at 0x11 (20")
	in.expect(listData, 0, " snapshot.0 ")
	in.expect("zkCleanup.sh "+installedData+" -n 3", 0)
	in.expect(listData, 0, "\nlog.1 log.13 log.20 log.31 log.45 snapshot.11 snapshot.1e snapshot.2f snapshot.43\n")
}

// The server checks its files as it stops, and a repair would leave a marker.
func TestScriptCleanupCausesNoRepair(t *testing.T) {
	t.Parallel()
	in := installWithFiles(t)
	in.configure(installedConf+"zoo.cfg", "autopurge.purgeInterval=0")
	in.expect("zkServer.sh start && zkCli.sh -server $ADDR create /kept && zkCleanup.sh -n 3", 0, "Removing file: ")
	in.expect("zkServer.sh stop && test ! -e "+installedData+"version-2/.paddock.repaired", 0)
	in.expect("zkServer.sh start && rm "+installedData+"version-2/log.*", 0)
	in.expect("zkServer.sh stop && test -e "+installedData+"version-2/.paddock.repaired", 0)
}

// A running server recognizes a disk that was mounted late by the time of its version-2.
func TestToolsKeepTheTimesOfDataDirectories(t *testing.T) {
	t.Parallel()
	in := installWithFiles(t)
	old := time.Unix(1_000_000, 0)
	for _, tool := range []struct{ command, output string }{
		{"zkCleanup.sh -n 3 --dry-run", "Would remove file: "},
		{"zkCleanup.sh -n 3", "Removing file: "},
		{"paddock doctor " + installedConf + "zoo.cfg; true", " warning"},
	} {
		dirs := []string{in.path(installedData + "version-2"), in.path(installedData + "log/version-2")}
		for _, dir := range dirs {
			must(t, os.Chtimes(dir, old, old))
		}
		in.expect(tool.command, 0, tool.output)
		for _, dir := range dirs {
			info, err := os.Stat(dir)
			must(t, err)
			if !info.ModTime().Equal(old) {
				t.Errorf("%s changed the time of %s to %v", tool.command, dir, info.ModTime())
			}
		}
	}
}

func TestScriptInitialize(t *testing.T) {
	t.Parallel()
	in := install(t)
	in.configure(installedConf+"zoo.cfg", "dataLogDir="+in.path("log"), "db.autocreate=false", "datadir.autocreate=false")
	in.expect("zkServer.sh start-foreground", 3, "Unable to access datadir")
	in.expect("zkServer-initialize.sh --myid 2 && zkServer.sh start && zkCli.sh -server $ADDR create /kept", 0)
	in.expect("zkServer-initialize.sh --force", 1, "in use by another paddock server")
	in.expect("zkCleanup.sh -n 3 && zkServer.sh stop", 0)
	in.expect("zkServer-initialize.sh --force --myid=two", 1, "not a server id")
	in.expect("zkServer-initialize.sh --force --configfile", 1, "usage:")
	in.expect("zkServer-initialize.sh --force --dry-run", 0, "Would empty /log/version-2", "the myid 2 ", "All data up to 0x3 (20")
	in.expect("zkServer.sh start && zkCli.sh -server $ADDR ls / && zkServer.sh stop", 0, "[kept, zookeeper]")
	in.expect("rm -r var; zkServer-initialize.sh", 1, "txnlog directory already exists at /log")
	in.expect("zkServer-initialize.sh --force && zkServer.sh start && zkCli.sh -server $ADDR ls /", 0, "[zookeeper]")
}

// A shell runs the two files once, in Apache's order, and they need not export anything.
func TestScriptEnvironmentFiles(t *testing.T) {
	t.Parallel()
	in := install(t)
	in.configure("other/my.cfg")
	in.write("other/zookeeper-env.sh", "ZOOCFG=my.cfg; ZOO_LOG_DIR=out; ZOOPIDFILE=run/pid; WORD=$(echo ruok); JMXPORT=1; ZK_SERVER_HEAP=7")
	in.write("other/java.env", "JVMFLAGS=-Dzookeeper.4lw.commands.whitelist=conf\nif true; then JVMFLAGS+=,$WORD; fi\nfalse")
	defer in.expect("ZOOCFGDIR=other zkServer.sh stop my.cfg", 0, "STOPPED")
	in.expect(`ln -s "$ROOT"/`+installedBin+"zkServer.sh link; ./link --config other restart", 0, "Using config: other/my.cfg", "STARTED")
	if got := process.Word(in.addr(), "ruok"); got != "imok" {
		t.Errorf("ruok: %q", got)
	}
	in.expect("test -s run/pid && ./link --config other restart && ./link --config other stop", 0)
	in.expect("cat out/zookeeper-me-server-here.out", 0, "ignored JVM flags", "plannedMemory=7340032", "jmxremote.port", "msg=stopped")
	in.expect("./link --config other start", 0)
}

func TestScriptNamesTheLogFiles(t *testing.T) {
	t.Parallel()
	in := install(t)
	in.configure(installedConf+"zoo.cfg", "log.toFile=true", "audit.enable=true", "auditlog.file=audit.log")
	in.expect("zkServer.sh start && ZOO_LOG_FILE=my.log zkServer.sh restart && zkServer.sh stop", 0)
	in.expect("cd opt/zookeeper/logs && grep -c msg=stopped *", 0, "my.log:1", "zookeeper-me-server-here.log:1", "audit.log:0")
	in.expect("grep -h JVMFLAGS opt/zookeeper/logs/*", 1)
}

func TestScriptKeepsTheAuditLog(t *testing.T) {
	t.Parallel()
	in := install(t)
	in.configure(installedConf+"zoo.cfg", "audit.enable=true")
	in.expect("zkServer.sh start && zkCli.sh -server $ADDR create /payroll && zkServer.sh restart", 0)
	in.expect("cat opt/zookeeper/logs/*.out", 0, "znode=/payroll")
}

func TestScriptsCreateNoMangledDirectory(t *testing.T) {
	t.Parallel()
	in := install(t)
	in.configure(installedConf+"zoo.cfg", `dataDir=.\data`)
	in.expect("zkServer.sh start", 1, "write dataDir=./data")
	in.expect("zkServer-initialize.sh", 1, "write dataDir=./data")
	in.expect("test -e .data", 1)
}

func TestScriptsPassArgumentsAndStatus(t *testing.T) {
	t.Parallel()
	in := install(t)
	in.expect(`echo 'printf "[%s]" "$@"; exit 7' > fake; chmod +x fake`, 0)
	for script, args := range map[string]string{"zkCli": "[cli][-server][localhost:2181][-client-configuration=]", "zkTxnLogToolkit": "[toolkit][txnlog]",
		"zkSnapShotToolkit": "[toolkit][snapshot]", "zkSnapshotComparer": "[toolkit][compare]",
		"zkSnapshotRecursiveSummaryToolkit": "[toolkit][summary]"} {
		in.expect("PADDOCK=./fake "+script+".sh --config . -d 'a b' '*' ''", 7, "\n"+args+"[-d][a b][*][]--")
	}
	in.expect("PADDOCK=./fake ZOO_NOEXEC=1 zkServer.sh start-foreground ./z", 7, "[server][start-foreground][./z]")
}
