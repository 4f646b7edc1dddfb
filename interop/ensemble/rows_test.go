// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A row is what the second table of docs/operate/applications.md tells an application's operator to do.
type row struct {
	znodes     []string // the top-level znodes to create and close
	key, value string   // the setting for the chroot, if there is one
	tls        string   // the text of the column
}

const connectString = "zk1:21810,zk2:21810,zk3:21810"

var (
	codeSpan     = regexp.MustCompile("`([^`]+)`")
	appendChroot = regexp.MustCompile("^Append `(/\\w+)` to `([^`]+)`")
	setChroot    = regexp.MustCompile("^Set `([^`]+)` to `((/\\w+)[^`]*)`")
	classPrefix  = regexp.MustCompile("`([\\w.]+)` before the socket's class name")
	repeatIn     = regexp.MustCompile("Repeat the properties in `([^`]+)`")
)

// readRow returns the first row that begins with the application's name.
func readRow(t *testing.T, name string) row {
	t.Helper()
	_, table := applicationsTables(t)
	cells := regexp.MustCompile(`(?mi)^\| ` + name + `\b[^|]*\| ([^|]+) \| ([^|]+) \|`).FindStringSubmatch(table)
	if cells == nil {
		t.Fatalf("the table has no row for %s", name)
	}
	chroot, tls := cells[1], cells[2]
	if m := appendChroot.FindStringSubmatch(chroot); m != nil {
		return row{znodes: []string{m[1]}, key: m[2], value: connectString + m[1], tls: tls}
	}
	if m := setChroot.FindStringSubmatch(chroot); m != nil {
		return row{znodes: []string{m[3]}, key: m[1], value: m[2], tls: tls}
	}
	if !strings.HasPrefix(chroot, "None: create and close ") {
		t.Fatalf("the test cannot follow %q", chroot)
	}
	return row{znodes: codeSpans(chroot), tls: tls}
}

func codeSpans(text string) (spans []string) {
	for _, m := range codeSpan.FindAllStringSubmatch(text, -1) {
		spans = append(spans, m[1])
	}
	return spans
}

// followRow creates the application's znodes and changes its settings. productionPage has created the first znode.
func (te *tenancy) followRow() {
	te.t.Helper()
	for _, znode := range te.row.znodes[1:] {
		te.runOn("zk1", fmt.Sprintf("paddock cli create %s '' %s", znode, te.ownACL()))
	}
	if te.row.key != "" {
		te.set(te.row.key, te.row.value)
	}
	if strings.HasPrefix(te.row.tls, "Java") {
		te.useJavaTLS()
	}
}

func (te *tenancy) useJavaTLS() {
	te.giveCertificate()
	if m := classPrefix.FindStringSubmatch(te.row.tls); m != nil {
		te.tlsFlags = strings.Replace(te.tlsFlags, "Socket=", "Socket="+m[1], 1)
	}
	if m := repeatIn.FindStringSubmatch(te.row.tls); m != nil {
		te.set(m[1], te.tlsFlags)
	}
}

// tlsSettings formats each key and value of which the row names the key.
func (te *tenancy) tlsSettings(format string) (text string) {
	own, ca := te.workload.file("pki/"+te.app.name+".pem"), te.workload.file("pki/server-ca.pem")
	values := map[string]string{
		"use_ssl": "true", "cacert": ca, "cert": own, "key": own,
		"caConfig": ca, "certificateFile": own, "privateKeyFile": own,
	}
	for _, key := range codeSpans(te.row.tls) {
		if values[key] != "" {
			text += fmt.Sprintf(format, key, values[key])
		}
	}
	return text
}

// set replaces or adds one of the application's settings.
func (te *tenancy) set(key, value string) {
	if te.settings == "" {
		te.t.Setenv(key, value)
		return
	}
	te.unset(key)
	te.edit(func(text string) string {
		switch {
		case filepath.Ext(te.settings) == ".properties":
			return fmt.Sprintf("%s%s=%s\n", text, key, value)
		case filepath.Ext(te.settings) != ".xml":
			return fmt.Sprintf("%s%s: %s\n", text, key, value)
		case strings.HasPrefix(key, "<"): // ClickHouse
			return insertBefore(text, "</zookeeper>", key+value+"</"+key[1:])
		default:
			property := fmt.Sprintf("<property><name>%s</name><value>%s</value></property>\n", key, value)
			return insertBefore(text, "</configuration>", property)
		}
	})
}

// unset removes the line of a setting.
func (te *tenancy) unset(key string) {
	defines := regexp.MustCompile(`(^|<name>)` + regexp.QuoteMeta(key) + `[=:<]`)
	te.edit(func(text string) string {
		return strings.Join(slices.DeleteFunc(strings.SplitAfter(text, "\n"), defines.MatchString), "")
	})
}

// edit changes the file of settings on each host.
func (te *tenancy) edit(change func(text string) string) {
	for _, h := range te.allHosts() {
		must(te.t, os.WriteFile(h.file(te.settings), []byte(change(h.read(te.settings))), 0o600))
	}
}

// insertBefore inserts an addition before each marker.
func insertBefore(text, marker, addition string) string {
	return strings.ReplaceAll(text, marker, addition+marker)
}
