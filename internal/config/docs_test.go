// SPDX-License-Identifier: Apache-2.0

package config

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "write docs/reference/configuration.md from the table of keys")

const docFile = "../../docs/reference/configuration.md"

// TestDocumentIsUpToDate compares docs/reference/configuration.md with the table. After a change of the table run
//
//	go test ./internal/config -run TestDocumentIsUpToDate -rewrite
func TestDocumentIsUpToDate(t *testing.T) {
	want := document(t)
	if *rewrite {
		if err := os.WriteFile(docFile, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(docFile)
	if err != nil {
		t.Fatal(err)
	}
	if string(got) != want {
		t.Errorf("%s differs from the table of keys; run this test with -rewrite", docFile)
	}
}

// commonKeys come first on the page, and not again in their sections.
var commonKeys = strings.Fields(`dataDir dataLogDir clientPort clientPortAddress maxClientCnxns 4lw.commands.whitelist
	tickTime minSessionTimeout maxSessionTimeout server.N initLimit syncLimit reconfigEnabled quorumListenOnAllIPs
	snapCount autopurge.snapRetainCount autopurge.purgeInterval jute.maxbuffer extendedTypesEnabled
	DigestAuthenticationProvider.superDigest`)

// chapters group the sections by what the server does with their keys.
var chapters = []struct {
	title, text    string
	warnUnhonoured []fate
}{
	{"More keys for every server", "These keys work on a standalone server and in an ensemble.", []fate{honoured}},
	{"More keys for ensembles", "A standalone server ignores the keys for ensembles and lists those that you set in one warning.\n" +
		"A *learner* is a follower or an observer.", []fate{ensemble}},
}

// document renders the introduction and the table.
func document(t *testing.T) string {
	intro, err := os.ReadFile("testdata/configuration-intro.md")
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	b.Write(intro)
	b.WriteString("\n## Common keys\n\n" + tableHead)
	for _, key := range commonKeys {
		writeRow(&b, *rowsByKey()[key])
	}
	for _, c := range chapters {
		fmt.Fprintf(&b, "\n## %s\n\n%s\n", c.title, c.text)
		for _, s := range table() {
			if slices.Contains(c.warnUnhonoured, s.fate) {
				writeSection(&b, s)
			}
		}
	}
	writeIgnoredKeys(&b)
	b.WriteString("\n### Names from Apache's guide\n\n" +
		"Apache's administrator's guide lists some keys under names that have no effect on either server.\n\n" +
		"| name in the guide | real name |\n|---|---|\n")
	for _, r := range allRows() {
		if !strings.Contains(b.String(), code(r.key)) {
			t.Errorf("%s is in no chapter", r.key)
		}
		if r.guide != "" {
			fmt.Fprintf(&b, "| `%s` | `%s` |\n", r.guide, r.key)
		}
	}
	return b.String()
}

func writeIgnoredKeys(b *strings.Builder) {
	b.WriteString("\n## Keys without effect\n\n" +
		"If one of these keys asks for behaviour that paddock lacks, the server logs a warning.\n" +
		"It cannot read TTLs in the encoding of ZooKeeper 3.5.3 (`emulate353TTLNodes`).\n" +
		"Use `paddock top` instead of `pathStats.enabled`.\n\n")
	for _, s := range table() {
		if s.fate != notYet && s.fate != noEffect {
			continue
		}
		var keys []string
		for _, r := range s.rows {
			key := code(r.key)
			if r.pattern() {
				key = "Any other " + key
			}
			keys = append(keys, key)
		}
		fmt.Fprintf(b, "- %s\n", strings.Join(keys, ", "))
	}
}

const tableHead = "| key | values | default | meaning |\n|---|---|---|---|\n"

func writeSection(b *strings.Builder, s section) {
	if !slices.ContainsFunc(s.rows, func(r row) bool { return !slices.Contains(commonKeys, r.key) }) {
		return // its table would be empty
	}
	fmt.Fprintf(b, "\n### %s\n\n", s.title)
	b.WriteString(tableHead)
	var twins []string
	for _, r := range s.rows {
		if likeClientKey(r) {
			twins = append(twins, code(r.key))
		} else if !slices.Contains(commonKeys, r.key) {
			writeRow(b, r)
		}
	}
	if twins != nil {
		fmt.Fprintf(b, "\nThese are like the [keys for clients](#tls-stores-for-clients): %s.\n", strings.Join(twins, ", "))
	}
}

// likeClientKey reports whether r is a key of ssl.quorum. whose row would repeat that of ssl.
func likeClientKey(r row) bool {
	name, ok := strings.CutPrefix(r.key, "ssl.quorum.")
	twin := rowsByKey()["ssl."+name]
	return ok && twin != nil && twin.def == r.def && twin.doc == r.doc
}

// effectiveDefaults describe what the server does if a key is not set, where that differs from the row's default.
var effectiveDefaults = map[string]string{
	"snapCount":                     "about 400,000",
	"admin.rateLimiterIntervalInMS": "300 for snapshots, 0 for restores",
}

func writeRow(b *strings.Builder, r row) {
	def, ok := effectiveDefaults[r.key]
	if !ok {
		def = code(r.def)
	}
	meaning := strings.ReplaceAll(r.doc, "|", `\|`)
	fmt.Fprintf(b, "| `%s`%s | %s | %s | %s |\n", r.key, spellingNote(r), valueNote(r), def, meaning)
}

func spellingNote(r row) string {
	switch r.spell {
	case fileOnly:
		return " (file only)"
	case bare:
		return " (-D without prefix)"
	case bareAlso:
		return " (-D with or without prefix)"
	}
	return ""
}

func valueNote(r row) string {
	if len(r.oneOf) > 0 {
		quoted := make([]string, len(r.oneOf))
		for i, v := range r.oneOf {
			quoted[i] = code(v)
			if v == "" {
				quoted[i] = "empty"
			}
		}
		return strings.Join(quoted, ", ")
	}
	switch r.kind {
	case number, size, span, port:
		least := fmt.Sprintf("%d", r.lo)
		if r.floor || r.lo == any32 {
			least = "any number"
		} else if r.upper() == largest || r.upper() == largestK {
			least = "≥ " + least
		} else {
			least += fmt.Sprintf(" to %d", r.upper())
		}
		if r.raise {
			least += " (smaller is raised)"
		}
		return least
	case decimal:
		return "number"
	case ratio:
		return "0 to 1"
	case boolean:
		return "true, false"
	case yesNo:
		return "yes, no"
	case list, words:
		return "comma list"
	case hours:
		return "hours"
	case path:
		return "path"
	}
	return "text"
}

func code(s string) string {
	if s == "" {
		return ""
	}
	return "`" + s + "`"
}

// TestTable checks what the table promises of itself.
func TestTable(t *testing.T) {
	for _, r := range allRows() {
		if r.fate == noEffect && r.why == "" {
			t.Errorf("%s: no reason", r.key)
		}
		if r.fate == notYet && r.why == "" {
			t.Errorf("%s: no reason", r.key)
		}
		if r.kind == span && r.unit == ms && r.doc != "" && !strings.Contains(r.doc, " ms") && !strings.HasSuffix(r.key, "Ms") {
			t.Errorf("%s: the text lacks the unit", r.key)
		}
		if r.def != "" {
			if reason, note := r.store(&Config{}, r.def); reason != "" || note != "" {
				t.Errorf("%s: default %s: %s %s", r.key, r.def, reason, note)
			}
		}
		if r.guide != "" && find(r.guide) != nil {
			t.Errorf("%s: the guide's name %s is a key", r.key, r.guide)
		}
	}
}
