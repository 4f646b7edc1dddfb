// SPDX-License-Identifier: Apache-2.0

package control

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"
	"time"

	"paddock/internal/test/testdns"
	"paddock/internal/test/testutil"
)

func TestLookupDoesNotCountAgainstTheTimeout(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, `{"command":"settings"}`)
	}))
	defer server.Close()
	_, port, _ := net.SplitHostPort(server.Listener.Addr().String())
	defer func(old *net.Resolver) { net.DefaultResolver = old }(net.DefaultResolver)
	net.DefaultResolver = testdns.Slow(testdns.A("127.0.0.1"), 300*time.Millisecond)
	ask := func(ctx context.Context, a Admin, u *url.URL, s *Settings) error { return a.get(ctx, u, "settings", s) }
	a := Admin{Servers: []string{"zk.test.:" + port}}
	testutil.Await(t, "a response", func() bool { // a busy machine can need several attempts
		_, err := a.each(t.Context(), 200*time.Millisecond, ask)
		return err == nil
	})
}
