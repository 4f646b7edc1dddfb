// SPDX-License-Identifier: Apache-2.0

package golden

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"
	"testing"
	"time"
)

// The tests of this file cover the advisories at https://zookeeper.apache.org/security.html
// that concern a client's requests. docs/internals/claims.md lists all of them.

const (
	opGetACL   = 6
	opSetACL   = 7
	opAuth     = 100
	opAddWatch = 106

	errNoAuth = -102

	bobHash = "ikIaKsbtGweaHnb/jKn7OHqbunM=" // of bob:pw
)

// bobAnd returns an ACL that gives bob everything and all others perms.
func bobAnd(perms int32) []byte {
	return join(i32(2), i32(31), str("digest"), str("bob:"+bobHash), i32(perms), str("world"), str("anyone"))
}

// bobAndStranger starts a server and returns a client that is bob, and one without an identity.
func bobAndStranger(t *testing.T) (bob, stranger *client) {
	s := start(t, Meta{})
	bob = s.connect(t, 0, nil)
	bob.must(opAuth, i32(0), str("digest"), str("bob:pw"))
	return bob, s.connect(t, 0, nil)
}

// wantEvents compares all events that the server has sent so far.
func (c *client) wantEvents(want ...string) {
	c.t.Helper()
	c.must(opExists, read("/", 0))
	var got []string
	for len(c.events) > 0 {
		got = append(got, c.event())
	}
	if !slices.Equal(got, want) {
		c.t.Errorf("events %q, want %q", got, want)
	}
}

func skipAgainstApache(t *testing.T) {
	if againstApache() {
		t.Skip("3.9.5 has this hole")
	}
}

// CVE-2019-0201: getACL needed no permission, and showed the unsalted hashes of digest ids.
func TestGetACLHidesHashes(t *testing.T) {
	withTarget(t, func(t *testing.T) {
		bob, stranger := bobAndStranger(t)
		for _, tt := range []struct {
			path       string
			perms, err int32
			id         string
		}{
			{"/write-create-delete", 2 | 4 | 8, errNoAuth, ""},
			{"/read", 1, 0, "bob:x"},
			{"/all-but-admin", 1 | 2 | 4 | 8, 0, "bob:x"},
			{"/admin", 16, 0, "bob:" + bobHash},
		} {
			bob.must(opCreate, str(tt.path), buf(nil), bobAnd(tt.perms), i32(0))
			r := stranger.call(opGetACL, str(tt.path))
			if r.err != tt.err || r.err == 0 && !bytes.Contains(r.body, str(tt.id)) || r.err != 0 && len(r.body) > 0 {
				t.Errorf("%s: error %d, %q", tt.path, r.err, r.body)
			}
			if r := bob.must(opGetACL, str(tt.path)); !bytes.HasPrefix(r.body, bobAnd(tt.perms)) {
				t.Errorf("%s: its owner sees %q", tt.path, r.body)
			}
		}
	})
}

// CVE-2024-23944: a persistent watch on a parent reported the paths of znodes that its client could not read.
func TestWatchesHidePaths(t *testing.T) {
	for name, watch := range map[string][]byte{"persistent": join(str("/private"), i32(0)), "recursive": join(str("/"), i32(1))} {
		t.Run(name, func(t *testing.T) {
			withTarget(t, func(t *testing.T) {
				bob, stranger := bobAndStranger(t)
				bob.must(opAddWatch, watch)
				stranger.must(opAddWatch, watch)
				bob.must(opCreate, str("/private"), buf(nil), bobAnd(30), i32(0))
				bob.must(opMulti, multiOne(opSetData, setData("/private", nil)))
				bob.must(opDelete, str("/private"), i32(-1))
				bob.wantEvents("1 /private", "3 /private", "2 /private")
				stranger.wantEvents()
				bob.must(opCreate, create("/private", nil, 0))
				stranger.wantEvents("1 /private")
			})
		})
	}
}

// CVE-2026-59739: the events that setWatches sends after a reconnect had no such check.
func TestRestoredWatchesHidePaths(t *testing.T) {
	withTarget(t, func(t *testing.T) {
		skipAgainstApache(t)
		bob, stranger := bobAndStranger(t)
		bob.must(opCreate, str("/private"), buf(nil), bobAnd(30), i32(0))
		bob.must(opCreate, create("/open", nil, 0))
		paths := join(i32(2), str("/private"), str("/open"))
		bob.must(opSetWatches, i64(0), paths, paths, paths)
		bob.wantEvents("3 /private", "3 /open", "1 /private", "1 /open", "4 /private", "4 /open")
		stranger.must(opSetWatches, i64(0), paths, paths, paths)
		stranger.wantEvents("3 /open", "1 /open", "4 /open")
	})
}

// CVE-2026-100235: a write behind a setACL that was not committed yet was checked against the old ACL.
func TestRevocationAppliesAtOnce(t *testing.T) {
	withTarget(t, func(t *testing.T) {
		skipAgainstApache(t)
		c := start(t, Meta{Server: ServerMeta{Cfg: map[string]Scalar{"flushDelay": "50"}}}).connect(t, 0, nil)
		c.must(opCreate, create("/a", nil, 0))
		c.must(opCreate, create("/a/old", nil, 0))
		c.Send(join(
			frame(i32(3), i32(opSetACL), str("/a"), bobAnd(1), i32(-1)),
			frame(i32(4), i32(opSetData), setData("/a", nil)),
			frame(i32(5), i32(opCreate), create("/a/new", nil, 0)),
			frame(i32(6), i32(opDelete), str("/a/old"), i32(-1)),
			frame(i32(7), i32(opSetACL), str("/a"), bobAnd(31), i32(-1))))
		for _, want := range []int32{0, errNoAuth, errNoAuth, errNoAuth, errNoAuth} {
			if f := c.Frame(time.Now().Add(replyWait)); len(f) < 20 || int32(binary.BigEndian.Uint32(f[16:])) != want {
				t.Errorf("want error %d:\n%s", want, describe(f))
			}
		}
	})
}

// CVE-2026-84501: a line break in the name that a client sent for the scheme ensemble forged a line of the log.
func TestClientsCannotForgeLogLines(t *testing.T) {
	withTarget(t, func(t *testing.T) {
		skipAgainstApache(t)
		const forged = "\nlevel=ERROR msg=forged"
		for _, scheme := range []string{"ensemble", forged} {
			s := start(t, load(t, "07c_ensemble_auth.jsonl").Meta)
			s.connect(t, 0, nil).Send(frame(i32(-4), i32(opAuth), i32(0), str(scheme), str(forged)))
			s.Log.Await(t, "authentication")
			if strings.Contains(s.Log.String(), forged) {
				t.Errorf("the scheme %q forges a line", scheme)
			}
		}
	})
}
