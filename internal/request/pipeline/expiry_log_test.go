// SPDX-License-Identifier: Apache-2.0

package pipeline

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paddock/internal/security/acl"
	"paddock/internal/test/testutil"
	"paddock/proto"
)

// A digest login without a colon has the whole secret as its user name.
func TestExpiryLogNamesUsersButNoSecret(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		log := new(testutil.Log)
		w := newRig(t, func(o *Options) {
			o.MinSessionTimeout = time.Second
			o.Logger = slog.New(slog.NewTextHandler(log, nil))
		}).connect()
		for _, login := range []string{"alice:hunter2", "hunter2"} {
			w.succeed(step{proto.OpAuth, &proto.Auth{Scheme: acl.Digest, Auth: []byte(login)}})
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		w.commitAll()
		if len(log.Lines("session expired", "alice")) != 1 || strings.Contains(log.String(), "hunter2") {
			t.Errorf("want an expiry with the user and without the secret:\n%s", log)
		}
	})
}
