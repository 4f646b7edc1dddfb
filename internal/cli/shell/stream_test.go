// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"context"
	"regexp"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/servertest"
	"paddock/zktest"
)

func TestWatchPrintsWhatChangedWhileDisconnected(t *testing.T) {
	for name, tc := range map[string]struct{ before, connected, disconnected, want string }{
		"set":             {"create /a 1", "", "set /a 2\nset /a 3", `NodeDataChanged /a "3"`},
		"created":         {"", "", "create /a 1", `NodeCreated /a "1"`},
		"deleted":         {"create /a 1", "", "delete /a", "NodeDeleted /a"},
		"recreated":       {"create /a 1", "delete /a", "create /a 2", `NodeDeleted /a|NodeCreated /a "2"`},
		"unchanged":       {"create /a 1", "", "", ""},
		"already printed": {"create /a 1", "set /a 2", "", `NodeDataChanged /a "2"`},
		"still missing":   {"", "", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Bubble(t, func(t *testing.T) {
				s := zktest.Start(t)
				run := func(script string) {
					lines(t, script, "-server", s.Addr())
					time.Sleep(time.Second)
				}
				run(tc.before)
				route := s.Route()
				ctx, interrupt := context.WithCancel(t.Context())
				defer interrupt()
				b := &background{t: t, status: make(chan int, 1), interrupt: interrupt}
				go func() {
					args := split("-server " + s.Addr() + " watch -f -d /a")
					b.status <- RunWith(ctx, route.Dial, args, nil, &b.log, &b.log)
				}()
				b.await("Watching /a")
				run(tc.connected)
				route.Cut()
				b.await("Disconnected")
				run(tc.disconnected)
				route.Heal()
				b.await("are not shown")
				time.Sleep(time.Second)
				b.interrupt()
				b.ends(exitOK, "")
				events := regexp.MustCompile("Node.*").FindAllString(b.log.String(), -1)
				diff(t, strings.Join(events, "|"), tc.want)
			})
		})
	}
}
