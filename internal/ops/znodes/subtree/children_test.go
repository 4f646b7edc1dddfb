// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"context"
	"fmt"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/proto"
	"paddock/zk"
)

// One server is read without and with the list with Stat. Only the number of requests may differ.
func TestListWithStatChangesNoResult(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, servertest.Options{})
		var calls, lists atomic.Int32
		c, err := zk.Connect(t.Context(), s.Addr(), zk.WithDialer(testnet.Dialer(t)), zk.WithMaxReply(listMaxBytes), zk.WithHooks(zk.Hooks{Call: func(_ context.Context, op proto.OpCode, _ string) func(zk.CallInfo) {
			return func(info zk.CallInfo) {
				if calls.Add(1); op == proto.OpListWithStats && info.Sent > 0 {
					lists.Add(1)
				}
			}
		}}))
		must(t, err)
		defer c.Close()
		create := func(path string, acl []zk.ACL, flags zk.CreateFlags) {
			_, err := c.Create(t.Context(), path, []byte(path[:min(len(path), 20)]), acl, flags)
			must(t, err)
		}
		for dir, name := range map[string]string{"/plain": "n", "/denied": "n", "/huge": strings.Repeat("n", listMaxBytes/100-40)} {
			create(dir, zk.OpenACL, 0)
			for i := range 100 {
				create(fmt.Sprint(dir, "/", name, i), zk.OpenACL, 0)
			}
		}
		create("/plain/n7/deeper", zk.OpenACL, 0)
		create("/plain/ephemeral", zk.OpenACL, zk.Ephemeral)
		create("/denied/secret", []zk.ACL{{Perms: zk.PermWrite, Scheme: "world", ID: "anyone"}}, 0)

		walk := func(root string, levels int) func() ([]Node, error) {
			return func() (nodes []Node, err error) {
				err = Walk(t.Context(), c, root, Reading{Levels: levels}, func(n *Node) error {
					if nodes = append(nodes, *n); len(n.Children) == 0 {
						nodes[len(nodes)-1].Children = nil
					}
					return nil
				})
				return nodes, err
			}
		}
		page := func(parent string, size int) func() ([]Node, error) {
			return func() ([]Node, error) {
				_, nodes, err := Children(t.Context(), c, parent, func(names []string) []string { return names[len(names)-size:] })
				return nodes, err
			}
		}
		rows := []struct {
			name         string
			read         func() ([]Node, error)
			calls, lists int32 // with the list; 0 calls is one or more for each child
			want         []Node
		}{
			{name: "walk", read: walk("/plain", 0), calls: 4, lists: 1},
			{name: "two levels", read: walk("/plain", 2), calls: 2, lists: 1},
			{name: "page", read: page("/plain", 50), calls: 2, lists: 1},
			{name: "small page", read: page("/plain", 5)},
			{name: "walk with an unreadable child", read: walk("/denied", 0), lists: 1},
			{name: "page with an unreadable child", read: page("/denied", 50), lists: 1},
			{name: "walk of a list that fits only without Stat", read: walk("/huge", 0)},
			{name: "page of it", read: page("/huge", 50)},
		}
		for i := range rows {
			rows[i].want, err = rows[i].read()
			must(t, err)
		}
		must(t, s.Stop())
		s.Settings = map[string]string{"keeper.features": "true"}
		must(t, s.Start())
		servertest.Await(t, "the list with Stat", func() bool {
			f, _ := c.Features(t.Context())
			return f.Has(proto.FeatureListWithStats)
		})
		for _, row := range rows {
			calls.Store(0)
			lists.Store(0)
			got, err := row.read()
			if err != nil || !reflect.DeepEqual(got, row.want) {
				t.Errorf("%s: %v; %d znodes that differ from the %d without the list", row.name, err, len(got), len(row.want))
			}
			if lists.Load() != row.lists || row.calls > 0 && calls.Load() != row.calls {
				t.Errorf("%s: %d calls and %d lists, want %d and %d", row.name, calls.Load(), lists.Load(), row.calls, row.lists)
			}
		}
	})
}
