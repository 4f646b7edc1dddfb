// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"regexp"
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/zktest"
)

func TestJSON(t *testing.T) {
	addr := serverWith(t, "create /a <b>\ncreate /a/null\ncreate /bin\nset -b /bin /wA=\ncreate /c1 \u009b")
	varying := regexp.MustCompile(`"(stat|zxid|session|server|version)":(\{.*?\}|".*?")`)
	for _, tc := range []struct{ in, stdout, stderr string }{ // a space stands for a newline in stdout
		{"get /a", `{"data":"<b>","path":"/a",stat}`, ""},
		{"get /a/null", `{"data":null,"path":"/a/null",stat}`, ""},
		{"get /bin", `{"dataBase64":"/wA=","path":"/bin",stat}`, ""},
		{"get /c1", `{"data":"\u009b","path":"/c1",stat}`, ""},
		{"get -b /a", `{"dataBase64":"PGI+","path":"/a",stat}`, ""},
		{"get -b /a/null", `{"dataBase64":null,"path":"/a/null",stat}`, ""},
		{"create /empty ''\nget /empty", `{"path":"/empty"} {"data":"","path":"/empty",stat}`, ""},
		{"get /none", "", `{"code":-101,"error":"Node does not exist: /none","path":"/none"}`},
		{"nosuch", "", `{"error":"Command not found: nosuch"}`},
		{"sync", "", `{"error":"sync path"}`},
		{"ls -s /a\nls /bin", `{"children":["null"],"path":"/a",stat} {"children":[],"path":"/bin",stat}`, ""},
		{"ls -R /a", `{"path":"/a"} {"path":"/a/null"}`, ""},
		{"create -e /e\ngetEphemerals\ndelete /e\nsync /", `{"path":"/e"} {"paths":["/e"]} {"path":"/e"} {"path":"/"}`, ""},
		{"stat -w /a\nset /a 1",
			`{"path":"/a",stat} {"path":"/a",stat} {"event":"NodeDataChanged","path":"/a","state":"SyncConnected",zxid}`, ""},
		{"printwatches off\naddWatch /a\nremovewatches /a", `{"printwatches":false} {"path":"/a"} {"path":"/a"}`, ""},
		{"setAcl /bin world:anyone:r\ngetAcl /bin",
			`{"path":"/bin",stat} {"acl":[{"id":"anyone","perms":"r","scheme":"world"}],"path":"/bin",stat}`, ""},
		{"getAllChildrenNumber /a", `{"count":1,"path":"/a"}`, ""},
		{"setquota -n 1 /a", `{"path":"/a"}`, `{"warning":"the count quota you create is less than the existing count:2"}`},
		{"listquota /a\ndelquota /a", `{"limits":{"byteHardLimit":-1,"bytes":-1,"count":1,"countHardLimit":-1},` +
			`"path":"/a","used":{"bytes":1,"count":2}} {"path":"/a"}`, ""},
		{"whoami\naddauth digest a:b", `{"ids":[{"scheme":"ip","user":"127.0.0.1"}]} {"scheme":"digest"}`, ""},
		{"config\nclose\nconnect", `{"config":"",stat} {"state":"Closed"} {server,session,"state":"SyncConnected"}`, ""},
		{"history\nversion", `{"history":[{"line":"history","number":0}]} {version}`, ""},
		{"help close", `{"commands":[{"name":"close","usage":"close"}]}`, ""},
	} {
		stdout, stderr, _ := lines(t, tc.in, "-server", addr, "--json")
		stdout = varying.ReplaceAllString(strings.TrimSpace(stdout), "$1")
		if stdout != strings.ReplaceAll(tc.stdout, " ", "\n") || strings.TrimSpace(stderr) != tc.stderr {
			t.Errorf("%q: stdout %s, stderr %s", tc.in, stdout, stderr)
		}
	}
	const want = `{"path":"/zookeeper","stat":{"aclVersion":0,"cZxid":"0x0","ctime":0,"cversion":-2,"dataLength":0,"dataVersion":0,` +
		`"ephemeralOwner":"0x0","mZxid":"0x0","mtime":0,"numChildren":2,"pZxid":"0x0"}}` + "\n--json\n"
	if stdout, _, _ := lines(t, "stat --json /zookeeper\nset /a -- --json\nget /a", "-server", addr); stdout != want {
		t.Errorf("--json for one command: %s", stdout)
	}
}

func TestReconfigJSON(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		e := zktest.Ensemble(t, 3, zktest.WithSetting("reconfigEnabled", "true"), zktest.WithSetting("skipACL", "yes"))
		e.Server(3).Kill()
		e.Leader().Restart() // the next leader has never counted server 3
		stdout, stderr, _ := lines(t, "reconfig -remove 1\nreconfig -remove 3", "--json", "-server", e.Leader().Addr())
		if !strings.HasPrefix(stdout, `{"config":"server.1=`) || strings.Contains(stdout, "server.3") ||
			!strings.Contains(stderr, "No quorum of new config is connected") {
			t.Errorf("stdout %s, stderr %s", stdout, stderr)
		}
	})
}
