// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestProperties(t *testing.T) {
	const one = "rest.endpoint.1 = /;a:1\n"
	for text, want := range map[string]string{
		one: "&{9998 [{ a:1 [] []}] {    } []}",
		one + "rest.port=80\nrest.http.auth = u:p, v:q:r\nrest.endpoint.2 = /x/y/; b,c/app\n" +
			"rest.endpoint.2.http.auth=w:s\nrest.endpoint.2.zk.digest=d:e": "&{80 [{ a:1 [u:p v:q:r] []} {/x/y b,c/app [w:s u:p v:q:r] [d:e]}]",
		one + "rest.ssl=true\nrest.ssl.jks.pass=123456": "{DIR/keys/rest.jks  123456  }",
		one + "rest.ssl=false\nrest.ssl.jks=/k":         "{    } []}",
		one + "rest.endpoint.3=/c;c":                    "[rest.endpoint.3 is ignored",
		one + "rest.endpoint.1.http.aut=u:hunter2":      "[rest.endpoint.1.http.aut is ignored",
		one + "rest.ssl=yes":                            "rest.ssl must be true or false",
		one + "rest.port=http":                          "rest.port must be a port",
		one + "rest.http.auth=hunter2":                  "rest.http.auth must be user:password",
		"clientPort=2181":                               "rest.endpoint.1 must be /prefix;host:port",
		"rest.endpoint.1=x;a":                           `rest.endpoint.1: the prefix "x"`,
		"rest.endpoint.1=/;":                            "rest.endpoint.1: ",
	} {
		dir := t.TempDir()
		file := filepath.Join(dir, "rest.properties")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		got := filepath.ToSlash(strings.ReplaceAll(fmt.Sprint(ReadProperties(file)), dir, "DIR"))
		if !strings.Contains(got, want) || strings.Contains(got, "hunter2") {
			t.Errorf("%q:\n got %s\nwant %s", text, got, want)
		}
	}
}
