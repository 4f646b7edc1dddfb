// SPDX-License-Identifier: Apache-2.0

package api

import (
	"testing"
	"time"

	"paddock/internal/ops/znodes/dial"
	"paddock/internal/test/testnet"
	"paddock/zktest"
)

func TestOnlyAnUnusedSessionWithCredentialsCloses(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		e, p := &Ensemble{Login: &dial.Login{Servers: zktest.Start(t).Addr()}}, NewPool(DefaultMaxSessions)
		defer p.Close()
		e.Login.Timeout, e.Login.Dialer = time.Minute, testnet.Dialer(t)
		use := func(credentials ...dial.Credential) *Session {
			s, err := p.share(e, credentials, "")
			if err != nil {
				t.Fatal(err)
			}
			if <-s.ready; s.err != nil {
				t.Fatal(s.err)
			}
			return s
		}
		ann, bob := dial.Credential{Scheme: "digest", Data: "ann:a"}, dial.Credential{Scheme: "digest", Data: "bob:b"}
		common, used, unused := use(), use(ann), use(bob)
		use(ann).Release()
		common.Release()
		unused.Release()
		time.Sleep(idleTime - time.Second)
		if unused.Ended() {
			t.Error("the unused session has ended early")
		}
		time.Sleep(2 * time.Second)
		if !unused.Ended() {
			t.Error("the unused session stays")
		}
		if common.Ended() || used.Ended() || use(bob).Ended() {
			t.Error("the others must stay, and bob must get a new session")
		}
	})
}
