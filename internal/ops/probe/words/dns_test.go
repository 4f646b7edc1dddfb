// SPDX-License-Identifier: Apache-2.0

package words_test

import (
	"net"
	"testing"
	"time"

	"paddock/internal/ops/probe/words"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testdns"
)

func TestLookupDoesNotCountAgainstTheTimeout(t *testing.T) {
	_, port, _ := net.SplitHostPort(servertest.Start(t, servertest.Options{}).Addr())
	defer func(old *net.Resolver) { net.DefaultResolver = old }(net.DefaultResolver)
	net.DefaultResolver = testdns.Slow(testdns.A("127.0.0.1"), 300*time.Millisecond)
	c := words.Client{Timeout: 200 * time.Millisecond}
	servertest.Await(t, "a response", func() bool { // a busy machine can need several attempts
		_, err := c.Srvr(t.Context(), "zk.test.:"+port)
		return err == nil
	})
}
