// SPDX-License-Identifier: Apache-2.0

package console_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"paddock/internal/ops/probe/words"
	"paddock/internal/test/consoletest"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
)

// The same files are served without and with Keeper's operations. Only the number of requests may differ.
func TestListWithStatSavesRequests(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		const children = 200
		s := servertest.Start(t, servertest.Options{})
		site := consoletest.SiteOf(t, s.Addr(), "", false)
		site.Create("/a", "", "/b", "", "/b/a-secret", "")
		site.Lock("/b/a-secret")
		for i := range children {
			site.Create(fmt.Sprint("/a/n", i), fmt.Sprint(i*i), fmt.Sprint("/b/n", i), "")
		}
		site.Create("/a/n7/deeper", "")
		site.ZK.Close()
		get := func(c *consoletest.Client, target, shows string) (last string, requests int) {
			before := received(t, s)
			body := strings.TrimSpace(c.Get(target).Want(http.StatusOK, shows).Body)
			return body[strings.LastIndexByte(body, '\n')+1:], received(t, s) - before // the lines before it tell of progress
		}
		rows := []struct {
			target, shows string
			saves         bool
			want          string
		}{
			{target: "/api/v1/children?path=/a", shows: `"numChildren":1,"dataLength":2`, saves: true},
			{target: "/children/v1/a?limit=200", shows: `"dataLength":5`, saves: true},
			{target: "/api/v1/space?path=/a", shows: `"done":true`, saves: true},
			{target: "/api/v1/children?path=/b", shows: `"readable":false`}, // one unreadable child fails the list
		}
		for i := range rows {
			row, requests := &rows[i], 0
			if row.want, requests = get(site.Client, row.target, row.shows); requests < children {
				t.Fatalf("%s: %d requests without the key", row.target, requests)
			}
		}
		site.Must(nil, s.Stop())
		s.Settings = map[string]string{"keeper.features": "true"}
		site.Must(nil, s.Start())
		// The console stays, as it does when a server gets the key.
		servertest.Await(t, "the console's session", func() bool { return site.Get("/api/v1/znode?path=/a").Status == http.StatusOK })
		for _, row := range rows {
			got, requests := get(site.Client, row.target, row.shows)
			if got != row.want {
				t.Errorf("%s gives\n%s\nand without the key\n%s", row.target, got, row.want)
			}
			if row.saves && requests > children/10 {
				t.Errorf("%s: %d requests", row.target, requests)
			}
		}
	})
}

// received returns the server's count of requests.
func received(t *testing.T, s *servertest.Server) (n int) {
	t.Helper()
	_, count, _ := strings.Cut(word(t, s.Addr(), "srvr"), "\nReceived: ")
	if _, err := fmt.Sscan(count, &n); err != nil {
		t.Fatal(err)
	}
	return n
}

// word returns the answer to a four-letter word, or "".
func word(t *testing.T, addr, word string) string {
	answer, _ := words.Client{Timeout: servertest.Patience, Dial: testnet.NetDial(t)}.Ask(t.Context(), addr, word)
	return answer
}
