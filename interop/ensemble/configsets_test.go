// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestSolrConfigsets exchanges directories with Solr's own tools in both directions, and has Solr create a collection
// from an imported one.
func TestSolrConfigsets(t *testing.T) {
	if !slices.Contains(selectedApplications(t), solr.name) || sutIsApache() {
		t.Skip("this needs Solr, and paddock's shell")
	}
	app := solr
	app.daemons = solr.daemons[:1]
	s := newSite(t, app, "PPP")
	s.startAll()
	servers := strings.Join(s.addrs(), ",")
	run := func(args ...string) string {
		t.Helper()
		out, err := s.commandOn(s.workload, args...).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", args[0], err, out)
		}
		return string(out)
	}
	cli := func(command string) {
		t.Helper()
		run(append([]string{current.command(t)[0], "cli", "-server", servers}, strings.Fields(command)...)...)
	}
	jars, err := os.ReadFile(filepath.Join(os.Getenv("INTEROP_OUT"), "solr.classpath"))
	must(t, err)
	solrZk := func(command string) { // what "bin/solr zk" runs
		t.Helper()
		java := []string{"java", "@jvm.options", "-Dsolr.install.dir=.", "-cp", string(jars),
			"org.apache.solr.cli.SolrCLI"}
		run(slices.Concat(java, strings.Fields("zk "+command), []string{"-z", servers})...)
	}
	for name, text := range map[string]string{"lang/stop.txt": "a\r\nthe", "lang/zknode.data": "\xff", "empty": ""} {
		file := s.workload.file("ledger/" + name)
		must(t, os.MkdirAll(filepath.Dir(file), 0o700))
		must(t, os.WriteFile(file, []byte(text), 0o600))
	}

	solrZk("upconfig --conf-name uploaded --conf-dir " + s.workload.file("ledger"))
	cli("diff ledger /configs/uploaded")
	cli("import ledger /configs/imported")
	solrZk("cp -r zk:/configs/imported downloaded")
	cli("export /configs/uploaded --dir exported")
	solrZk("cp -r exported zk:/configs/copied")
	cli("diff downloaded /configs/copied")
	for _, dir := range []string{"downloaded", "exported"} {
		out, err := exec.Command("diff", "-r", s.workload.file("ledger"), s.workload.file(dir)).CombinedOutput()
		if err != nil {
			t.Errorf("%s: %v\n%s", dir, err, out)
		}
	}

	s.startHosts(s.hosts...)
	get := func(query string) string {
		return run("curl", "-sS", "--fail-with-body", "--noproxy", "*", "http://solr1:8983/solr/"+query)
	}
	get("admin/collections?action=CREATE&name=shop&numShards=1&collection.configName=imported")
	if got := get("shop/select?q=*:*"); !strings.Contains(got, `"numFound":0`) {
		t.Errorf("the collection responds with %s", got)
	}
}
