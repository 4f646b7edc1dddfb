// SPDX-License-Identifier: Apache-2.0

package stream_test

import (
	"net/http"
	"testing"

	"paddock/internal/test/consoletest"
	"paddock/internal/test/testnet"
	"paddock/internal/web/console"
	"paddock/internal/web/console/api"
	"paddock/zktest"
)

func TestUnreadableZnodeIsRefusedBeforeTheStreamStarts(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := ownSite(t, false)
		s.Create("/a", "secret")
		s.Lock("/a")
		for _, method := range []string{"GET", "HEAD"} {
			response := s.Open(method, "/watch/v1/a?recursive=true", nil)
			response.Body.Close()
			if response.StatusCode != http.StatusForbidden {
				t.Errorf("%s: got %s", method, response.Status)
			}
		}
	})
}

// Resuming a stream reads old values from the transaction logs.
func TestResumingNeedsTheTokenForFiles(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		const token = "0123456789abcdef"
		server := zktest.Start(t, zktest.WithTempDir())
		s := &site{consoletest.SiteOf(t, server.Addr(), server.DataDir(), false), t}
		e := consoletest.Ensemble(t, "default", server.Addr())
		e.From = server.DataDir()
		opt := console.Options{Ensembles: []*api.Ensemble{e}, Token: token, TokenOnlyForFiles: true}
		s.Client = consoletest.Start(t, opt)
		created := s.Create("/a", "first")
		s.Set("/a", "old")
		s.Set("/a", "new")
		s.watch("/a", "Last-Event-ID", created, "Authorization", "Bearer "+token).want("set /a old")
		s.watch("/a", "Last-Event-ID", created).want("reset", "state /a new")
	})
}
