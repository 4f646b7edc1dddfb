// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"fmt"
	"strings"
	"testing"

	"paddock/internal/request/query"
	"paddock/internal/request/reply"
	"paddock/internal/security/acl"
	"paddock/proto"
)

// An aclRig has the znodes /a, /b and /b/child. Their ACLs name the user's digest identity instead of world:anyone,
// so a code path that loses a request's identities fails too.
type aclRig struct {
	*rig
	user, super *peer
}

type aclSetup struct {
	keeperForm bool // the user gets Keeper's form of multiRead
	eager      bool // Options.EagerACL
	large      bool // the data, the children and the ACL of /a are too large to be read inside a view
}

// grants holds the user's permissions by path.
type grants map[string]int32

func grantEverywhere(perms int32) grants {
	return grants{"/": perms, "/a": perms, "/b": perms, "/b/child": perms, proto.ConfigPath: perms}
}

func newACLRig(t *testing.T, setup aclSetup, granted grants) aclRig {
	authority, err := acl.New(acl.Options{DigestEnabled: true, SuperDigest: digestID("super")})
	if err != nil {
		t.Fatal(err)
	}
	r := aclRig{rig: newRig(t, func(o *Options) {
		o.ACL = authority
		o.Keeper = true
		o.Reconfig = true
		o.EagerACL = setup.eager
	})}
	r.user = r.logIn("user")
	r.super = r.logIn("super")
	if setup.keeperForm {
		r.user.discover()
	}
	r.super.succeed(all(mk("/a", 0), mk("/b", 0), mk("/b/child", 0)))
	for path, perms := range granted {
		r.setACL(path, userACL(perms))
	}
	if setup.large {
		r.enlarge("/a", granted["/a"])
	}
	return r
}

func (r aclRig) logIn(name string) *peer {
	w := r.connect()
	w.succeed(step{proto.OpAuth, &proto.Auth{Scheme: acl.Digest, Auth: []byte(name + ":secret")}})
	return w
}

func (r aclRig) setACL(path string, entries []proto.ACL) {
	r.super.succeed(step{proto.OpSetACL, &proto.SetACL{Path: path, ACL: entries, Version: -1}})
}

func (r aclRig) enlarge(path string, perms int32) {
	writes := steps{set(path, strings.Repeat("x", reply.Small+1), -1)}
	entries := userACL(perms)
	for i := range query.LongList + 1 {
		writes = append(writes, mk(fmt.Sprint(path, "/", i), 0))
		entries = append(entries, proto.ACL{Perms: proto.PermAll, Scheme: acl.Digest, ID: fmt.Sprint(i, ":hash")})
	}
	r.super.succeed(all(writes...))
	r.setACL(path, entries)
}

// Reconfigure accepts any membership, so that a reconfig reaches its permission check.
func (r *rig) Reconfigure(*proto.Reconfig, proto.Zxid) ([]byte, proto.Code) {
	return []byte("members"), proto.OK
}

// succeed sends a request that must not fail.
func (w *peer) succeed(s step) {
	w.Helper()
	code := w.ask(s.op, s.rec).outcome(s.op)
	if code != proto.OK {
		w.Fatalf("%v: %v", s.op, code)
	}
}

// userACL gives perms to the user, and all permissions to someone else.
func userACL(perms int32) []proto.ACL {
	return []proto.ACL{
		{Perms: proto.PermAll, Scheme: acl.Digest, ID: digestID("other")},
		{Perms: perms, Scheme: acl.Digest, ID: digestID("user")},
	}
}

func digestID(name string) string { return name + ":" + acl.DigestHashes([]byte(name + ":secret"))[0] }
