// SPDX-License-Identifier: Apache-2.0

package api

import (
	"testing"
	"time"

	"paddock/internal/ops/znodes/dial"
	"paddock/internal/security/acl"
	"paddock/internal/test/testnet"
	"paddock/zk"
	"paddock/zktest"
)

func TestRightsOnOldServer(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c, e := zktest.Start(t).Connect(), &Ensemble{Login: new(dial.Login)}
		e.Login.Dialer = testnet.Dialer(t)
		if e.Before(c, 9) || !e.Before(c, 100) {
			t.Errorf("the versions are %v", e.releases.byAddr)
		}
		// The session has not logged in, so only a console that does not ask the server believes in ann.
		ann := []zk.ACL{{Perms: zk.PermRead, Scheme: "digest", ID: "ann:" + acl.DigestHashes([]byte("ann:secret"))[0]}}
		for minor, want := range map[int]bool{6: true, 7: false} {
			e.releases.byAddr[c.Server()], e.releases.since = release{minor: minor}, time.Now()
			if rights, err := e.Rights(t.Context(), c, []string{"ann:secret"}); err != nil || rights.Allow(ann, zk.PermRead) != want {
				t.Errorf("3.%d: got %+v, %v", minor, rights, err)
			}
		}
	})
}
