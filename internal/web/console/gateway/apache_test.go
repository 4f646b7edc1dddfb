// SPDX-License-Identifier: Apache-2.0

package gateway_test

import (
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"paddock/internal/test/consoletest"
	"paddock/internal/test/testnet"
	"paddock/internal/web/console"
	"paddock/internal/web/console/api"
	"paddock/zk"
	"paddock/zktest"
)

var (
	exchange = regexp.MustCompile(`(?m)^([A-Z]+) (/\S*) +(\{.*\})?(?: body=b'(.*)')?\n-> (\d+) +\[(.*)\]\n(.*)$`)
	pair     = regexp.MustCompile(`'([\w-]+)'[:,] '([^']*)'`)
	uuid     = regexp.MustCompile(`[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}`)
	varying  = regexp.MustCompile(`((?:zxid|time|ephemeralOwner)(?:":|>))[1-9]\d*`)
)

// mended turns the faults in the recording into the console's answers.
var mended = strings.NewReplacer(
	"/app/app/", "/app/", // Location
	"operaton", "operation",
	"-> 500  [('Content-Type', 'text/plain; charset=iso-8859-1')]\n", "-> 201  [('Content-Type', 'application/octet-stream')]\n/app/oct",
	`"oct","seq-0000000002","dflt","e","kid"`, `"dflt","e","kid","oct","seq-0000000002"`,
)

// TestRecording sends what Apache's gateway was sent. Where its container refused a request without a
// body, only the status must be the same.
func TestRecording(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		text, err := os.ReadFile("testdata/apache.txt")
		if err != nil {
			t.Fatal(err)
		}
		s := zktest.Start(t)
		create(t, s.Connect(), "/app", "hello", zk.OpenACL)
		restricted := consoletest.Ensemble(t, "restricted", s.Addr()+"/app")
		restricted.Prefix, restricted.Users = "/restricted", []string{"admin:pass"}
		c := consoletest.Start(t, console.Options{Ensembles: []*api.Ensemble{consoletest.Ensemble(t, "default", s.Addr()), restricted}})

		recorded := strings.ReplaceAll(mended.Replace(string(text)), "http://127.0.0.1:24151", c.URL)
		ids := map[string]string{} // from Apache's to ours
		own := func(s string) string { return uuid.ReplaceAllStringFunc(s, func(id string) string { return ids[id] }) }
		exchanges := exchange.FindAllStringSubmatch(recorded, -1)
		if want := strings.Count(recorded, "\n-> "); len(exchanges) != want {
			t.Fatalf("read %d of %d exchanges", len(exchanges), want)
		}
		for _, x := range exchanges {
			caller := c.With()
			for _, h := range pair.FindAllStringSubmatch(x[3], -1) {
				caller.Header.Set(h[1], h[2])
			}
			if caller.Header.Get("Accept") == "" {
				caller.Header.Set("Accept", "*/*")
			}
			var body any
			if x[4] != "" {
				body = []byte(x[4])
			}
			status, _ := strconv.Atoi(x[5])
			got := caller.Do(x[1], own(x[2]), body).Want(status)
			if id := uuid.FindString(x[7]); id != "" && ids[id] == "" {
				ids[id] = uuid.FindString(got.Body)
			}
			bare := strings.Contains(x[6], "text/plain")
			for _, h := range pair.FindAllStringSubmatch(x[6], -1) {
				if h[1] != "Content-Length" && (!bare || h[1] == "WWW-Authenticate") && got.Header.Get(h[1]) != own(h[2]) {
					t.Errorf("%s %s: %s is %q, want %q", x[1], x[2], h[1], got.Header.Get(h[1]), own(h[2]))
				}
			}
			if got, want := varying.ReplaceAllString(got.Body, "${1}N"), varying.ReplaceAllString(own(x[7]), "${1}N"); got != want && !bare {
				t.Errorf("%s %s %s:\n got %s\nwant %s", x[1], x[2], x[3], got, want)
			}
		}
	})
}

func create(t *testing.T, c *zk.Client, path, data string, acl []zk.ACL) {
	t.Helper()
	if _, err := c.Create(t.Context(), path, []byte(data), acl, 0); err != nil {
		t.Fatal(err)
	}
}
