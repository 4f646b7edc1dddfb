// SPDX-License-Identifier: Apache-2.0

package exporter

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
)

func testdata(name string) []string {
	lines := strings.Split(strings.TrimSpace(string(must(os.ReadFile("testdata/"+name)))), "\n")
	return slices.DeleteFunc(lines, func(line string) bool { return line == "" || line[0] == '#' })
}

func TestLikeApache(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		servers, id := startEnsemble(t, nil)
		alone := servertest.Start(t, options(nil))
		all := series{}
		checkNames(t, "standalone", scrape(t, export(t, alone)), string(alone.Local().Admin().FourLetter("mntr")))
		for role := range id {
			s := servers.Server(id[role])
			e := export(t, s)
			if role == "follower" {
				await(t, e, nil, `read_per_namespace_count{key="app"}`)
			}
			text := scrape(t, e)
			checkNames(t, role, text, string(s.Local().Admin().FourLetter("mntr")))
			maps.Copy(all, parse(text))
		}
		for name := range maps.Clone(all) {
			bare, _, _ := strings.Cut(name, "{")
			all[bare] = 0
		}
		for _, name := range append(testdata("queried.txt"), queriedSeries(t)...) {
			if _, ok := all[name]; !ok {
				t.Errorf("a query asks for %s, which no server has", name)
			}
		}
	})
}

// checkNames compares a server's metrics with those recorded from Apache's server in that role.
func checkNames(t *testing.T, role, text, mntr string) {
	anyKey := regexp.MustCompile(`key="[^"]*"`)
	got, known := parse(anyKey.ReplaceAllString(text, "key")), map[string]bool{}
	for _, line := range testdata("names.tsv")[1:] {
		f := strings.Split(line, "\t")
		name, kind, keyed, quantiles, roles, plain := f[0], f[1], strings.HasPrefix(f[2], "key"), f[3], f[4], f[5]
		known[name] = true
		if (keyed || plain == "(absent)") && !strings.Contains(text, "# TYPE "+name+" ") {
			continue // it has no key yet, or is the JVM's
		}
		want := roles == "all" || strings.Contains(roles, role)
		if has := strings.Contains(text, "# TYPE "+name+" "+kind+"\n"); has != want {
			t.Errorf("%s: has the %s %s: %t", role, kind, name, has)
		}
		for _, q := range []string{"0.5", "0.9", "0.99"} {
			labels := `quantile="` + q + `"`
			if keyed {
				labels = "key," + labels
			}
			if _, has := got[name+"{"+labels+"}"]; has != slices.Contains(strings.Split(quantiles, ","), q) {
				t.Errorf("%s: has %s{%s}: %t", role, name, labels, has)
			}
		}
		if want && plain != "(absent)" {
			checkKeys(t, role, plain, mntr)
		}
	}
	for _, m := range regexp.MustCompile(`# TYPE (([a-z]+)\w*)`).FindAllStringSubmatch(text, -1) {
		if !known[m[1]] && !slices.Contains([]string{"paddock", "go", "process"}, m[2]) {
			t.Errorf("%s: %s is not a metric of Apache's server", role, m[1])
		}
	}
}

// checkKeys looks in mntr for the keys of a pattern such as {avg,min}_<key>_name.
func checkKeys(t *testing.T, role, pattern, mntr string) {
	prefixes, rest, _ := strings.Cut(strings.TrimPrefix(pattern, "{"), "}")
	for prefix := range strings.SplitSeq(prefixes, ",") {
		key := strings.NewReplacer("<key>", `\w+`, "<ns>", `\w+`).Replace(prefix + rest)
		if !regexp.MustCompile("zk_" + key + "\t").MatchString(mntr) {
			t.Errorf("%s: mntr lacks %s", role, key)
		}
	}
}
