// SPDX-License-Identifier: Apache-2.0

package change

import (
	"reflect"
	"slices"
	"testing"

	"paddock/jute"
	"paddock/proto"
)

func TestAll(t *testing.T) {
	const session = 7
	data, acl := []byte("x"), []proto.ACL{{Perms: proto.PermRead, Scheme: "world", ID: "anyone"}}
	multi := func(last proto.SubTxn) *proto.MultiTxn {
		return &proto.MultiTxn{Ops: []proto.SubTxn{
			{Type: proto.OpCheck, Body: &proto.CheckTxn{Path: "/c"}}, {Type: proto.OpDelete, Body: &proto.DeleteTxn{Path: "/a"}}, last}}
	}
	for _, tt := range []struct {
		name string
		body jute.Record
		want []Change
	}{
		{"create", &proto.CreateTxn{Path: "/a", Data: data, ACL: acl, ParentCversion: 5}, []Change{{Create, "/a", data, acl, 0, 0, 5}}},
		{"ephemeral", &proto.CreateTxn{Path: "/a", Ephemeral: true}, []Change{{Op: Create, Path: "/a", Owner: session}}},
		{"container", &proto.CreateContainerTxn{Path: "/a", Data: data, ACL: acl}, []Change{{Create, "/a", data, acl, 0, proto.ContainerOwner, 0}}},
		{"TTL", &proto.CreateTTLTxn{Path: "/a", Data: data, ACL: acl, TTL: 9}, []Change{{Create, "/a", data, acl, 0, proto.TTLOwner(9), 0}}},
		{"setData", &proto.SetDataTxn{Path: "/a", Data: data, Version: 3}, []Change{{SetData, "/a", data, nil, 3, 0, 0}}},
		{"setACL", &proto.SetACLTxn{Path: "/a", ACL: acl, Version: 3}, []Change{{SetACL, "/a", nil, acl, 3, 0, 0}}},
		{"multi", multi(proto.SubTxn{Type: proto.OpCreate, Body: &proto.CreateTxn{Path: "/b", Ephemeral: true}}),
			[]Change{{Op: Delete, Path: "/a"}, {Op: Create, Path: "/b", Owner: session}}},
		{"failed multi", multi(proto.SubTxn{Type: proto.OpError, Body: &proto.ErrorTxn{Err: proto.ErrNoNode}}), nil},
		{"closeSession", &proto.CloseSessionTxn{Paths: []string{"/a", "/b"}}, []Change{{Op: Delete, Path: "/a"}, {Op: Delete, Path: "/b"}}},
		{"closeSession without paths", nil, nil},
		{"error", &proto.ErrorTxn{Err: proto.ErrNoNode}, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			txn := &proto.Txn{Session: session, Body: tt.body}
			if got := slices.Collect(All(txn)); !reflect.DeepEqual(got, tt.want) {
				t.Errorf("got %+v, want %+v", got, tt.want)
			}
			var first string
			allocs := testing.AllocsPerRun(10, func() {
				for c := range All(txn) {
					first = c.Path
					break
				}
			})
			if allocs > 0 {
				t.Errorf("%v allocations up to %q", allocs, first)
			}
		})
	}
}
