// SPDX-License-Identifier: Apache-2.0

package admin_test

import (
	"encoding/json"
	"fmt"
	"math"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"paddock/internal/config/seclibs"
	"paddock/internal/server"
	"paddock/internal/server/admin"
	"paddock/internal/test/servertest"
)

// run returns the JSON of a command, which may have a query.
func run(s *servertest.Server, command string) string {
	name, query, _ := strings.Cut(command, "?")
	params, _ := url.ParseQuery(query)
	return string(s.Local().Admin().Command(name, params, func(string) bool { return true }).JSON())
}

func has(t testing.TB, text string, patterns ...string) {
	t.Helper()
	for _, p := range patterns {
		if !regexp.MustCompile(p).MatchString(text) {
			t.Errorf("no match for %q in\n%s", p, text)
		}
	}
}

// slowWrites are settings under which a write takes some virtual time, and so has a latency.
var slowWrites = map[string]string{"flushDelay": "2", "maxWriteQueuePollTime": "2"}

func TestResetsAreIndependent(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, servertest.Options{Settings: slowWrites})
		c := use(t, s, 20)
		has(t, ask(t, s.Addr(), "crst"), "^Connection stats reset.\n$")
		has(t, ask(t, s.Addr(), "cons"), `recved=0,sent=0,sid=\w+,lop=NA,est=\d+,to=\d+,lzxid=0xf{16},lresp=0,llat=0,minlat=0,avglat=0,maxlat=0`)
		has(t, run(s, "srvr"), `"packets_received" : 2\d,`, `"packets_sent" : 2\d,`, `"max_latency" : [1-9]`,
			`"last_buffer_size" : 16,`, `"min_buffer_size" : 16,`, `"max_buffer_size" : 28\n`)

		_, _, err := c.Get(t.Context(), "/")
		must(t, err)
		has(t, ask(t, s.Addr(), "srst"), "^Server stats reset.\n$")
		has(t, ask(t, s.Addr(), "stat"), "max: 0/0.0/0\nReceived: 1\nSent: 1\n", `recved=1,sent=1\)`)
		has(t, run(s, "srvr"), `"max_buffer_size" : -1`)

		must(t, c.Close()) // the totals do not get its earlier packets back
		servertest.Await(t, "no connections", func() bool { return strings.Contains(run(s, "cons"), `"connections" : [ ]`) })
		has(t, run(s, "srvr"), `"packets_received" : 2,`, `"packets_sent" : 3,`)
	})
}

func TestTraceMask(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, servertest.Options{})
		has(t, ask(t, s.Addr(), "gtmk"), "^306$")
		has(t, ask(t, s.Addr(), "stmk\x00\x00\x00\x00\x00\x00\x00\xfa"), "^250$")
		has(t, run(s, "stmk?traceMask=xyz"), `"setTraceMask requires long traceMask argument, got xyz"`)
		has(t, run(s, "stmk?tracemask=1"), `"setTraceMask requires long traceMask argument"`)
		has(t, run(s, "gtmk"), `"tracemask" : 250,`)
		has(t, run(s, "stmk?traceMask=-1"), `"tracemask" : -1,`)
		has(t, ask(t, s.Addr(), "gtmk"), "^-1$")
	})
}

func TestListsOfWatches(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		addr := loaded(t)
		has(t, ask(t, addr, "wchc"), `^0x\w+\n\t/app\n\t/nope\n0x\w+\n\t/app\n\t/app/eph\n\n$`)
		has(t, ask(t, addr, "wchp"), `^/app\n\t0x\w+\n\t0x\w+\n/app/eph\n\t0x\w+\n/nope\n\t0x\w+\n\n$`)
	})
}

func TestLongAnswerArrivesWhole(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, servertest.Options{})
		c := use(t, s, 0)
		for i := range 5 {
			_, _, _, err := c.ExistsWatch(t.Context(), fmt.Sprint("/", i, strings.Repeat("y", 500_000)))
			must(t, err)
		}
		if n := strings.Count(ask(t, s.Addr(), "wchc"), "y"); n != 2_500_000 {
			t.Errorf("got %d bytes of the paths", n)
		}
	})
}

func TestNoCommandShowsASecret(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		e := servertest.NewEnsemble(t, "pp", servertest.Options{OnDisk: true, JVMFlags: "-Dmy.password=hunter2 -Dvault.passphrase=hunter2 " +
			"-Dzookeeper.my.api.key=hunter2 -Dserver.key=hunter2 -Ddb.url=https://a:hunter2@db -Djute.maxbuffer=77777",
			Hooks: server.Options{Security: seclibs.Libraries{}}})
		e.Extra = "# a note\n#ssl.keyStore.password = hunter2\nsaslUser.bob : hunter2\\\n  hunter2\nsnapCount=777\n" +
			"ldap.bindPass=hunter2\n# old.key=hunter2\nmetricsProvider.key=hunter2\n# see: the manual\nadmin.operators=digest:a:hunter2hunter2hunter2hunter=\n"
		e.Start()
		s := e.Server(e.Leader())
		for _, name := range admin.Commands() {
			if text := run(s, name); strings.Contains(text, "hunter2") || !json.Valid([]byte(text)) {
				t.Errorf("%s answers\n%s", name, text)
			}
		}
		has(t, run(s, "icfg"), regexp.QuoteMeta(`# a note\n#ssl.keyStore.password =****\nsaslUser.bob=****\nsnapCount=777\n`))
		has(t, run(s, "sysp"), `"zookeeper.snapCount" : "777"`, `"my.password" : "\*+"`, `"os.name" : "\w`)
		has(t, run(s, "sysp"), `"vault.passphrase" : "\*+"`, `"jute.maxbuffer" : "77777"`, `"zookeeper.server.1" : "\w`)
		has(t, run(s, "icfg"), `ldap.bindPass=\*+`, "# see: the manual", `server.1=\w`)
		has(t, run(s, "lsnp"), `"zxid" : "[0-9a-f]{1,9}"`, `"timestamp" : \d{9,10},`)
		has(t, run(s, "dirs"), `"datadir_size" : [1-9]`, `"logdir_size" : [1-9]`)
		has(t, run(s, "hand"), `"command" : "hand",\n  "error" : "Unknown command: hand"`)
	})
}

func TestJSONEscapes(t *testing.T) {
	const text = "\"\\\n\t\x00\x1f<ü😀"
	o := parse(t, string(admin.Object{{Key: text, Value: "\xff"}, {Value: math.NaN()}}.JSON()))
	if o[0].Key != text || o[0].Value != "\ufffd" || o[1].Value != "NaN" {
		t.Errorf("got %q", o)
	}
}
