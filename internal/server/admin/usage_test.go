// SPDX-License-Identifier: Apache-2.0

package admin_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"paddock/internal/observe/usage"
	"paddock/internal/test/servertest"
	"paddock/proto"
	"paddock/zk"
)

func TestTopsCountsEveryKindOfRequest(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		ctx, addr := t.Context(), servertest.Start(t, servertest.Options{Settings: slowWrites}).Addr()
		ok := func(_ any, err error) { t.Helper(); must(t, err) }
		ask(t, addr, "tops")
		c := servertest.Connect(t, addr)
		ok(c.Create(ctx, "/a", nil, zk.OpenACL, 0))
		ok(c.Create(ctx, "/a/e", nil, zk.OpenACL, zk.Ephemeral))
		ok(c.AddWatch(ctx, "/a", zk.Persistent))
		ok(c.Multi(ctx, zk.SetOp("/a", make([]byte, 100), -1), zk.CheckOp("/a/e", 0)))
		ok(c.MultiRead(ctx, zk.GetOp("/a"), zk.ChildrenOp("/")))
		for range 3 {
			_, _, err := c.Get(ctx, "/a")
			must(t, err)
		}
		c.Delete(ctx, "/missing", -1)

		var r usage.Report
		must(t, json.Unmarshal([]byte(ask(t, addr, "tops")), &r))
		got, s := map[string]string{}, usage.Value(r.Seconds)
		for _, row := range slices.Concat(r.Operations, r.Paths, r.Clients) {
			if row.Name == "getData" && fmt.Sprintf("%.0f %.0f", row.In*s/3, row.Out*s/3) != "19 192" {
				t.Errorf("the bytes are not those of the frames: %+v in %v s", row, s)
			}
			if row.MeanMs > row.MaxMs || row.MaxMs > 1000*s || row.Name == "create" && row.MeanMs <= 0 {
				t.Errorf("impossible latency: %+v in %v s", row, s)
			}
			text := fmt.Sprintf("%.0f %.0f %v %v", row.Requests*s, row.Events*s, row.Watches, row.Ephemerals)
			got[cmp.Or(row.Session, row.Name)] = strings.TrimSuffix(text, " NaN NaN")
		}
		want := map[string]string{ // requests, events, watches, ephemerals
			"createSession": "1 0", "create": "2 0", "addWatch": "1 0", "multi": "1 0", "multiRead": "1 0", "getData": "3 0",
			"delete": "1 0", "notification": "0 1",
			"/": "1 0 0 0", "/a": "7 1 1 1", "/a/e": "2 0 0 0", "/missing": "1 0 0 0", c.SessionID().String(): "10 1 1 1",
		}
		if !maps.Equal(got, want) || r.Total.Watches != 1 || r.Total.Ephemerals != 1 {
			t.Errorf("got  %q\nwant %q\ntotal %+v", got, want, r.Total)
		}
		var holders []string
		for _, h := range r.Memory {
			holders = append(holders, h.Kind+" "+cmp.Or(h.Session, h.Name))
		}
		if want := []string{"all ", "znodes /", "znodes /zookeeper", "znodes /a", "watches " + c.SessionID().String()}; !slices.Equal(holders, want) {
			t.Errorf("the memory is held by %q, want %q", holders, want)
		}
	})
}

func TestTopsHidesProtectedNames(t *testing.T) {
	const hidden, shown = `"/vault/(hidden)"`, `"/vault/secret"`
	for name, row := range map[string]struct{ whitelist, reader, want, afterDelete string }{
		"not whitelisted":    {"srvr", "127.0.0.1", "not in the whitelist", "not in the whitelist"},
		"a stranger":         {"*,tops", "192.0.2.1", hidden, hidden},
		"a stranger, with *": {"*", "192.0.2.1", hidden, hidden},
		"a reader":           {"*", "127.0.0.1", shown, hidden},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Bubble(t, func(t *testing.T) {
				settings := map[string]string{"4lw.commands.whitelist": row.whitelist}
				addr := servertest.Start(t, servertest.Options{Settings: settings}).Addr()
				ask(t, addr, "tops")
				c := servertest.Connect(t, addr)
				check := func(want string, ops ...zk.Op) {
					_, err := c.Multi(t.Context(), ops...)
					must(t, err)
					got := ask(t, addr, "tops")
					if !strings.Contains(got, want) || strings.Contains(got, "secret") != (want == shown) {
						t.Errorf("want %s in %s", want, got)
					}
				}
				closed := []zk.ACL{
					{Perms: proto.PermCreate | proto.PermDelete, Scheme: "world", ID: "anyone"},
					{Perms: proto.PermRead, Scheme: "ip", ID: row.reader},
				}
				check(row.want, zk.CreateOp("/vault", nil, closed, 0), zk.CreateOp("/vault/secret", nil, zk.OpenACL, 0))
				check(row.afterDelete, zk.DeleteOp("/vault/secret", -1), zk.DeleteOp("/vault", -1))
			})
		})
	}
}
