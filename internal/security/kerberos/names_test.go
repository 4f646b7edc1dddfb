// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"os"
	"strings"
	"testing"
)

func TestIdentitiesAreApaches(t *testing.T) {
	conf := offline(t)
	for line := range strings.Lines(string(must(os.ReadFile("testdata/identities.tsv")))) {
		if line[0] == '#' {
			continue
		}
		row := strings.Split(strings.TrimSpace(line), "\t")
		for i, want := range row[2:] {
			got, err := must(NewNames(row[0], i&1 != 0, i&2 != 0, conf)).Identity(row[1])
			if err != nil {
				got = "refused"
			}
			if got != want {
				t.Errorf("%s, %s, case %d: got %q, want %q", row[0], row[1], i, got, want)
			}
		}
	}
}

func TestWrongRules(t *testing.T) {
	for rules, want := range map[string]string{
		"default": "neither", "RULE:[1:$1]/L": "neither", "RULE:[1:$2]": "$2 is not", "RULE:[1:$]": "$ is not",
		"RULE:[1:$1]([)": "regexp", "RULE:[1:$1]s/(?=a)//": "regexp",
	} {
		_, err := NewNames(rules, false, false, offline(t))
		wantError(t, err, want)
	}
}

func TestReplaceHost(t *testing.T) {
	for principal, want := range map[string]string{
		"zk/_HOST": "zk/a.test", "zk/_HOST@R": "zk/a.test@R", "zk/_HOSTS": "zk/_HOSTS", "_HOST@R": "_HOST@R",
	} {
		if got := ReplaceHost(principal, "A.test"); got != want {
			t.Errorf("%s: got %s, want %s", principal, got, want)
		}
	}
}
