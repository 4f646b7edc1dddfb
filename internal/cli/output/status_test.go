// SPDX-License-Identifier: Apache-2.0

package output

import (
	"strings"
	"testing"

	"paddock/internal/ops/probe/words"
)

func TestStatusEscapesControlCharacters(t *testing.T) {
	var out strings.Builder
	err := Status(&out, []words.Status{{Addr: "a:1", State: words.NotReady, Mode: "x\ay", Reason: "a\x1b[2J\rb"}}, false)
	if want := `a:1  not-ready  x\ay  -  a\x1b[2J\rb` + "\n"; err != nil || out.String() != want {
		t.Errorf("got %q, %v; want %q", &out, err, want)
	}
}

func TestStatusForTerminal(t *testing.T) {
	notReady := func(reason, warning string) []words.Status {
		return []words.Status{{Addr: "a:1", State: words.NotReady, Reason: reason, Warning: warning}}
	}
	for _, tt := range []struct {
		name string
		all  []words.Status
		want string
	}{
		{"short rows", []words.Status{
			{Addr: "a:1", State: words.Ready, Mode: "leader", Zxid: "0x1", ID: "1", Product: "paddock", Version: "0.10.0"},
			{Addr: "b:1", State: words.Down, Reason: "refused"},
		}, `
ADDRESS  STATE  MODE    ZXID  ID  PRODUCT  VERSION
a:1      ready  leader  0x1   1   paddock  0.10.0
b:1      down   -       -     -   -        -
  refused
`},
		{"lost quorum", notReady("too few voters answer (no quorum); server 2: it refuses connections (a; b); "+
			`server 3: timeout. Start them; otherwise run "paddock server recover /etc/zookeeper/zoo.cfg --gone 2,3"`,
			""), `
ADDRESS  STATE      MODE  ZXID  ID  PRODUCT  VERSION
a:1      not-ready  -     -     -   -        -
  too few voters answer (no quorum)

a:1:
  - server 2: it refuses connections (a; b)
  - server 3: timeout
  Start them; otherwise run
    paddock server recover /etc/zookeeper/zoo.cfg --gone 2,3
`},
		{"commands within sentences", notReady(`replaced. Save it with "paddock backup dir". `+
			`If the recovery was a rehearsal or a mistake, run "paddock container recover --take-back" here`, ""), `
ADDRESS  STATE      MODE  ZXID  ID  PRODUCT  VERSION
a:1      not-ready  -     -     -   -        -
  replaced

a:1:
  Save it with
    paddock backup dir
  If the recovery was a rehearsal or a mistake,
  run
    paddock container recover --take-back
  here
`},
		{"semicolon in a server line", notReady("b:2888:3888;2181 differs", ""), `
ADDRESS  STATE      MODE  ZXID  ID  PRODUCT  VERSION
a:1      not-ready  -     -     -   -        -
  b:2888:3888;2181 differs
`},
		{"warning and control characters", notReady("a\x1b[2J. b\rc", "disk\afull"), `
ADDRESS  STATE      MODE  ZXID  ID  PRODUCT  VERSION
a:1      not-ready  -     -     -   -        -
  a\x1b[2J

a:1:
  b\rc
  Warning: disk\afull
`},
		{"long address with a warning", []words.Status{
			{Addr: "zk-0.zk.default.svc:2181", State: words.Ready, Warning: "the repair failed. Free some space"},
		}, `
ADDRESS                   STATE  MODE  ZXID  ID  PRODUCT  VERSION
zk-0.zk.default.svc:2181  ready  -     -     -   -        -
  the repair failed

zk-0.zk.default.svc:2181:
  Free some space
`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := "\n" + statusForTerminal(tt.all, 50); got != tt.want {
				t.Errorf("got:%s\nwant:%s", got, tt.want)
			}
		})
	}
}

func TestWideTerminalHasTheCauseInItsRow(t *testing.T) {
	all := []words.Status{{Addr: "a:1", State: words.Down, Reason: "the server is stalled, or this is not its port"}}
	const want = `
ADDRESS  STATE  MODE  ZXID  ID  PRODUCT  VERSION
a:1      down   -     -     -   -        -        the server is stalled, or this
                                                  is not its port
`
	if got := "\n" + statusForTerminal(all, 80); got != want {
		t.Errorf("got:%s", got)
	}
}
