// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"paddock/internal/sys/vfs"
)

var rewrite = flag.Bool("rewrite", false, "write testdata/slips.golden from the decisions")

// What servers leave in /d and /l. A file's content follows =, and a directory ends in /.
const (
	single  = "/d/version-2/snapshot.0 /l/version-2/log.1"
	visible = "/d/myid=1 /d/version-2/snapshot.0 /l/version-2/log.100000001 /d/version-2/currentEpoch=1\n /d/version-2/acceptedEpoch=1\nid\n"
	hidden  = "/d/version-2/.paddock.lineage={} /d/version-2/.paddock.members={} /l/version-2/"
	member  = visible + " " + hidden
	guarded = member + " /d/myid=1~needs~members.managed:~the~members~are~[1]~[]\n"
	noLogs  = "/d/version-2/snapshot.0 /d/version-2/snapshot.5"
	noted   = ` /d/.paddock.server={"dataDir":"/d","dataLogDir":"/wal"}`
	listed  = ` /d/version-2/.paddock.subtrees=["/*","/shop/public"]`
	beside  = ` /d/.paddock.server={"dataDir":"/d","dataLogDir":"/d"}`
)

// slips has a row for each state that operators, crashes and mounts leave. The words in when change the defaults
// of a standalone server outside a container; see decide.
var slips = []struct{ name, files, when string }{
	{"a first start", "", ""},
	{"a restart", single, ""},
	{"a first start of a member", "/d/myid=1", "member"},
	{"a first start of a managed member", "/d/myid=1", "member managed"},
	{"a restart of a managed member", member, "member managed"},
	{"a restored backup, which has no log", "/d/version-2/snapshot.5 /l/version-2/", "container"},
	{"one directory for both", "/d/version-2/snapshot.0 /d/version-2/log.1", "one-dir"},

	{"copied with *", visible, "member managed"},
	{"copied with *, with the guard in myid", visible + " /d/myid=1~needs~members.managed:~the~members~are~[1]~[]", "member list=3"},
	{"emptied with *", "/d/myid=1 " + hidden, "member managed"},
	{"emptied with *, after the ensemble has served", "/d/myid=1 " + hidden, "member managed founded"},
	{"seeded with a peer's snapshots and logs", single, "member"},
	{"served by Apache since", member + " /d/version-2/currentEpoch=2", "member managed"},
	{"served by Apache since, and not managed", member + " /d/version-2/currentEpoch=2", "member list=3"},
	{"a fixed list after the members have shrunk", guarded, "member list=3"},
	{"a fixed list that has the members", guarded, "member list=1"},

	{"volume lost", "", "member managed founded"},
	{"volume lost, second start", "/d/version-2/snapshot.0 /d/version-2/currentEpoch=0\n /l/version-2/", "member managed founded"},
	{"an ensemble that has served, but has no write", "/d/version-2/snapshot.0 /d/version-2/currentEpoch=1\n /l/version-2/", "member managed founded"},
	{"volume lost, with a fixed list", "", "member founded"},
	{"volume lost, with members.found=false", "", "member managed not-found"},
	{"volume lost, with members.found=false and a fixed list", "", "member not-found"},
	{"volume lost, with db.autocreate=false", "", "member no-autocreate"},
	{"volume lost, with db.autocreate=false and managed members", "", "member managed no-autocreate"},
	{"volume lost, of a standalone server", "", "served"},
	{"volume lost, of a standalone server that has started since", "/d/version-2/snapshot.0 /l/version-2/", "served"},
	{"volume lost, of a standalone server with db.autocreate=false", "", "no-autocreate"},
	{"volume lost, and the standalone server gets a longer list", "", "member managed served"},
	{"a standalone server with its data gets a longer list", single, "member managed served"},
	{"a standalone server is restored after a loss", "/d/version-2/snapshot.5 /l/version-2/", "served"},
	{"the file initialize allows an empty start", "/l/initialize", "no-autocreate"},
	{"the file initialize does not overrule a record", "/l/initialize", "member managed founded"},
	{"the record cannot be written", "", "member managed unrecordable"},

	{"log disk missing", noLogs, ""},
	{"log disk missing, in a container", noLogs + noted, "container"},
	{"log disk missing, beside a foreign file", noLogs + " /d/version-2/log.txt", ""},
	{"log disk missing, and dataLogDir unset", noLogs + noted, "one-dir container"},
	{"log disk missing, and dataLogDir unset, outside a container", noLogs + noted, "one-dir"},
	{"dataLogDir dropped", noLogs + noted + " /wal/version-2/log.1", "one-dir"},
	{"dataLogDir dropped, and the logs moved", noLogs + noted + " /wal/version-2/ /d/version-2/log.1", "one-dir"},
	{"dataLogDir changed, and the logs copied", single + noted + " /wal/version-2/log.1", ""},
	{"dataLogDir changed back to older logs, in a container", single + noted + " /wal/version-2/log.9", "container"},
	{"dataLogDir changed for an emptied server", noted + " /wal/version-2/log.1", ""},
	{"a copy of a server that has logged since", single + ` /d/.paddock.server={"dataDir":"/original","dataLogDir":"/wal"} /wal/version-2/log.9`, ""},
	{"log disk missing, after Apache's server", noLogs, "one-dir container usual-logs"},
	{"a lone snapshot in another image's directory", "/d/version-2/snapshot.5", "one-dir container usual-logs"},
	{"dataLogDir changed before the first write", noLogs + noted + " /wal/version-2/", "one-dir container"},
	{"dataLogDir set, and the logs not moved", "/d/version-2/snapshot.0 /d/version-2/log.1", ""},
	{"a lost log volume has returned", single + " /d/version-2/log.1", "container"},
	{"a lost log volume has returned, with earlier logs", single + " /d/version-2/log.9" + beside, ""},
	{"dataDir and dataLogDir swapped", "/l/version-2/snapshot.0 /d/version-2/log.1", ""},
	{"a directory that cannot be listed", single, "unlisted"},
	{"logs that cannot be listed are not lost", noLogs + noted, "container served logs-unlisted"},

	{"two images' volumes", "", "two-volumes"},
	{"the data volume is mounted elsewhere", "", "other-snapshots"},
	{"the log volume is mounted elsewhere", noLogs + " /l/version-2/", "other-logs"},
	{"a copy of the data lies on another volume", single, "other-snapshots other-logs"},
	{"an unknown image's volume", "", "stray"},
	{"an unknown image's volume beside data", single, "stray"},
	{"an unknown image's volume beside a server that was emptied", noted, "container stray"},
	{"an unknown image's volume at a member", "/d/myid=1", "member managed stray"},
	{"an unknown image's volume at a member that has waited", "/d/myid=1 /d/version-2/snapshot.0 /l/version-2/", "member managed stray"},
	{"an unknown image's volume at a member with a fixed list", "/d/myid=1", "member stray"},
	{"Confluent's anonymous volumes are left behind", "", "mount-points"},
	{"Confluent's variables without a volume", "", "variables"},

	{"acl.subtrees lost", single + listed, ""},
	{"acl.subtrees changed or turned off", single + listed, "subtrees"},
	{"acl.subtrees removed after it was turned off", single + " /d/version-2/.paddock.subtrees=[]", ""},
	{"acl.subtrees removed from a standalone server that was emptied with *", listed, ""},
	{"acl.subtrees lost by a member that was emptied with *", "/d/myid=1 " + hidden + listed, "member"},

	{"myid is mounted", member, "member managed myid-fixed"},
	{"myid is mounted, and clients may reconfigure", member, "member managed myid-fixed reconfig"},
	{"myid is mounted, and clients have reconfigured", member, "member managed myid-fixed reconfig reconfigured"},
	{"myid is mounted, clients may reconfigure, and the volume is lost", "/d/myid=1", "member managed myid-fixed reconfig not-found"},
}

// diskWith returns a disk that has the files, in the notation of slips.
func diskWith(t *testing.T, files string) *vfs.Mem {
	mem := vfs.NewMem()
	for file := range strings.SplitSeq(files, " ") {
		name, text, _ := strings.Cut(file, "=")
		if name == "" {
			continue
		}
		must(t, mem.MkdirAll(filepath.Dir(name), 0o755))
		if !strings.HasSuffix(name, "/") {
			must(t, vfs.WriteFileAtomic(mem, name, []byte(strings.ReplaceAll(text, "~", " "))))
		}
	}
	return mem
}

func decide(t *testing.T, files, when string) Decision {
	mem := diskWith(t, files)
	f := Inspect(mem, "/d", "/l")
	c := Config{Standalone: true, AutocreateDB: true, BootstrapAllowed: true}
	var fixedList string
	changes := map[string]func(){
		"member":          func() { c.Standalone = false },
		"managed":         func() { c.Managed = true },
		"list=1":          func() { fixedList = "[1] []" },
		"list=3":          func() { fixedList = "[1 2 3] []" },
		"not-found":       func() { c.BootstrapAllowed = false },
		"no-autocreate":   func() { c.AutocreateDB = false },
		"reconfig":        func() { c.Reconfig = true },
		"reconfigured":    func() { c.Reconfigured = true },
		"subtrees":        func() { c.SetsSubtrees = true },
		"one-dir":         func() { f = Inspect(mem, "/d", "/d") },
		"unlisted":        func() { f.Data = Place{Dir: "/d", Unlisted: fs.ErrPermission} },
		"logs-unlisted":   func() { f.Logs = Place{Dir: "/l", Unlisted: fs.ErrPermission} },
		"myid-fixed":      func() { f.MyIDFixed = errors.New("myid is busy") },
		"container":       func() { f.Container.LastStart = InspectLastStart(mem, "/d"); f.Container.LastStart.Code = "CODE" },
		"usual-logs":      func() { f.Container.LastStart.UsualLogDir = "/usual" },
		"founded":         func() { f.Container.Bootstrapped = true },
		"served":          func() { f.Container.Served = "/record/served" },
		"unrecordable":    func() { f.Container.Unrecordable = fs.ErrPermission },
		"two-volumes":     func() { f.Container.Candidates = []string{"/data", "/bitnami"} },
		"other-snapshots": func() { f.Container.OtherSnapshots = Elsewhere{Dir: "/other", Setting: "ZOO_DATA_DIR"} },
		"other-logs":      func() { f.Container.OtherLogs = Elsewhere{Dir: "/other", Setting: "dataLogDir"} },
		"stray":           func() { f.Container.Stray = Elsewhere{"/other", "ZOO_DATA_DIR", "ZOO_DATA_DIR=/d"} },
		"mount-points":    func() { f.Container.Anonymous = OnlyMountPoints },
		"variables":       func() { f.Container.Anonymous = OnlyVariables },
	}
	for _, word := range strings.Fields(when) {
		changes[word]()
	}
	d := Decide(f, c)
	if list := CheckFixedList(f.Members, fixedList); list.Err != nil { // the loading of the configuration comes first
		list.Members, list.BootstrapAllowed, list.AutocreateDB = d.Members, d.BootstrapAllowed, d.AutocreateDB
		return list
	}
	return d
}

func TestSlips(t *testing.T) {
	var got strings.Builder
	for _, slip := range slips {
		d := decide(t, slip.files, slip.when)
		fmt.Fprintf(&got, "%s\n\t%s (%s); members %s, may bootstrap %t, autocreate %t\n", slip.name, d.Action, d.Case, d.Members, d.MayBootstrap(), d.AutocreateDB)
		switch {
		case d.LaunchErr() != nil:
			fmt.Fprintf(&got, "\tbefore the server: %v\n", d.Err)
		case d.Err != nil:
			fmt.Fprintf(&got, "\tin the server: %v\n", d.Err)
		case d.Problem != "":
			fmt.Fprintf(&got, "\t%s\n", strings.TrimSpace(d.Problem+". "+d.Remedy+" "+d.File))
		}
		holdsBack := d.Action == Refuse || d.Action == Wait
		if (d.Err != nil) != (d.Action == Refuse) || (holdsBack && (d.Problem == "" || d.Remedy == "")) {
			t.Errorf("%s: incomplete: %+v", slip.name, d)
		}
	}
	const golden = "testdata/slips.golden"
	text := filepath.ToSlash(got.String())
	if *rewrite {
		must(t, os.WriteFile(golden, []byte(text), 0o644))
	}
	want, err := os.ReadFile(golden)
	must(t, err)
	if text != strings.ReplaceAll(string(want), "\r\n", "\n") {
		t.Errorf("the decisions differ from %s. Run the test with -rewrite, and read the diff", golden)
	}
	for _, c := range literals(t, "decision.go", "Case") {
		if !strings.Contains(text, "("+c+");") {
			t.Errorf("no slip leads to the case %q", c)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
