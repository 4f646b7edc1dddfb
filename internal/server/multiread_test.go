// SPDX-License-Identifier: Apache-2.0

package server_test

import (
	"errors"
	"slices"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/zk"
)

func TestMultiReadSettings(t *testing.T) {
	data, children := zk.GetOp("/a"), zk.ChildrenOp("/a")
	for name, tc := range map[string]struct {
		key, value string
		op         zk.Op
		count      int
		want       error
	}{
		"no limit by default":      {"maxOps", "", data, 1001, nil},
		"at the operation limit":   {"maxOps", "3", data, 3, nil},
		"over the operation limit": {"maxOps", "3", data, 4, zk.ErrBadArguments},
		"data at the limit":        {"maxResponseBytes", "20", data, 2, nil},
		"data over the limit":      {"maxResponseBytes", "19", data, 2, zk.ErrBadArguments},
		"children at the limit":    {"maxResponseBytes", "18", children, 2, nil},
		"children over the limit":  {"maxResponseBytes", "17", children, 2, zk.ErrBadArguments},
		"the largest limit":        {"maxResponseBytes", "9223372036854775807", data, 2, nil},
	} {
		runInBubble(t, name, func(t *testing.T) {
			s := servertest.Start(t, servertest.Options{Settings: map[string]string{"multiRead." + tc.key: tc.value}})
			c := servertest.Connect(t, s.Addr())
			for _, path := range []string{"/a", "/a/child"} {
				if _, err := c.Create(t.Context(), path, make([]byte, 10), zk.OpenACL, 0); err != nil {
					t.Fatal(err)
				}
			}
			_, err := c.MultiRead(t.Context(), slices.Repeat([]zk.Op{tc.op}, tc.count)...)
			if !errors.Is(err, tc.want) {
				t.Errorf("got %v, want %v", err, tc.want)
			}
		})
	}
}
