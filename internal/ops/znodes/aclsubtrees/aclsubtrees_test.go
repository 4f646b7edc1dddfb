// SPDX-License-Identifier: Apache-2.0

package aclsubtrees

import (
	"errors"
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
	"paddock/zktest"
)

func TestServerTellsItsListButNoName(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		server := zktest.Start(t, zktest.WithSetting("acl.subtrees", "/*,/teams/*,/shop/prices"))
		c := servertest.Connect(t, server.Addr()+"/missing/chroot")
		list := Find(t.Context(), Sources{Session: c, Flag: none})
		for path, want := range map[string]string{
			"/shop/db": "/shop", "/shop/prices/a": "/shop/prices", "/teams/red/a": "/teams/red",
			"/other/prices/a": "/other", "/zookeeper/quota": "",
		} {
			if got := list.Subtrees.ListedAncestor(path); got != want {
				t.Errorf("%s is below %q, want %q", path, got, want)
			}
		}
		// The second entry begins with the first 16 bytes of the SHA-256 of "/teams".
		text, err := c.SealedSubtrees(t.Context())
		if err != nil || !strings.HasPrefix(text, "/*\n/a30fe0346ca8fc9f771938912156e86c/*\n/") || strings.Contains(text, "shop") {
			t.Errorf("the server sends %q: %v", text, err)
		}
	})
}

func TestFindOnAnEarlierServer(t *testing.T) {
	const unknown = "unknown"
	conf := func() ([]string, error) { return []string{"/conf"}, nil }
	refused := func() ([]string, error) { return nil, errors.New("not in the whitelist") }
	for name, tt := range map[string]struct {
		foreign bool
		conf    func() ([]string, error)
		flag    Flag
		want    string
	}{
		"Apache ZooKeeper": {true, refused, "/flag", ""},
		"conf":             {false, conf, "/flag", "/conf"},
		"the flag":         {false, refused, "/a, /b/*", "/a,/b/*"},
		"none":             {false, refused, none, ""},
		"silence":          {false, refused, "", unknown},
	} {
		list := Find(t.Context(), Sources{IsForeign: func() bool { return tt.foreign }, Conf: tt.conf, Flag: tt.flag})
		got := strings.Join(list.Patterns, ",")
		if list.Unknown {
			got = unknown
		}
		if got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func TestFlagRefusesWhatAServerWould(t *testing.T) {
	for _, text := range []string{"", ",", "shop", "None", "/a;/b", "/", "/a/"} {
		if err := new(Flag).Set(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}
